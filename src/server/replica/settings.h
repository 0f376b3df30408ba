// The cell, and this replica of it: sections cell, replica, tree, storage, digests and consensus of a configuration.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "replica/options.h"
#include "server/places.h"
#include "settings/member.h"
#include "settings/report.h"
#include "settings/setting.h"

namespace conclave::server {

struct CellSettings {
  std::string name = "conclave";                 // peers of a cell of another name are refused
  std::string incarnation;                       // 16 hexadecimal digits; empty: the first one
  bool reconfig = false;                         // may clients change the membership?
  std::vector<settings::MemberSetting> members;  // sorted by id once checked; empty: a cell of this replica alone

  // That of its incarnation, or derived from the cell's name alone, since addresses change over a cell's life.
  CellId id() const;
};

struct ReplicaSettings {
  static constexpr int64_t kNoId = -1;
  int64_t id = kNoId;  // as MemberSetting::id; kNoId: the only member of the cell
  std::string data_directory;
  std::string journal_directory;  // empty: the data directory
  std::string zone;
  bool listen_on_all_addresses = false;
  std::string peer_listen_address;  // empty: the peer address in the member list
  bool ignore_zookeeper_data = false;
  bool core_files = false;
  Duration join_warning = Duration::seconds(20);
  replica::Options options;  // as far as files say

  const std::string& journal() const { return journal_directory.empty() ? data_directory : journal_directory; }
};

std::vector<settings::Setting> cell_section(CellSettings& s);
std::vector<settings::Setting> replica_section(ReplicaSettings& s);
std::vector<settings::Setting> tree_section(ReplicaSettings& s);
std::vector<settings::Setting> storage_section(ReplicaSettings& s);
std::vector<settings::Setting> digests_section(ReplicaSettings& s);
std::vector<settings::Setting> consensus_section(ReplicaSettings& s);

Places places_of(const ReplicaSettings& replica);

// Keys of zoo.cfg that check() reads by itself.
inline constexpr std::string_view kCellZooKeys[] = {"peerType"};

// Sorts the members, and finds this replica among them.
void check(CellSettings& cell, ReplicaSettings& replica, settings::Report& report);

// Of `cell.incarnation`.
std::optional<CellId> parse_incarnation(std::string_view text);

}  // namespace conclave::server
