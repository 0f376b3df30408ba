// May this replica's site go on alone, and from this replica's log? Pure.
#pragma once

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/network.h"
#include "wire/admin/conditions.h"

namespace conclave::cli {

// How far a log goes. One that has seen a later master is the longer one: what the other has beyond it was replaced.
struct LogEnd {
  uint64_t epoch = 0;
  uint64_t index = 0;
  friend auto operator<=>(const LogEnd&, const LogEnd&) = default;
};

struct SiteMember {
  int64_t number = 0;
  bool voter = true;
  bool outgoing = false;  // a voter of the membership that a change under way leaves
  bool witness = false;
  bool local = false;      // the replica whose data directory is read
  bool lost_disk = false;  // it runs on another disk than the cell lists, so it has no vote
  std::string identity;    // of the cell whose data it has; empty: it does not tell
  env::Address client;
  env::Address peer;

  std::string silence;  // why it does not answer; empty: it does
  bool serves = false;
  std::optional<LogEnd> end;     // nothing: it does not tell
  uint64_t committed = 0;        // the index up to which it knows its log to be committed
  uint64_t log_start = 0;        // of a witness: it has discarded the entries up to this index
  wire::admin::Waiting waiting;  // why it takes no part in elections or cannot win one
  bool copies_log = false;       // its engine continues from the end of its log, and not from `committed`
};

// Takes the member's answer to health::status_request(). The end of the local log stays that of its disk.
void take_answer(const Result<std::string>& cell, SiteMember* member);

// `lost`: the numbers of the members that the operator gives up. The error says what to do instead.
Result<> may_go_on(const std::vector<SiteMember>& members, const std::vector<int64_t>& lost);

// Were the lost voters and the lost disks a majority, which could acknowledge writes that no other replica has?
bool lost_could_decide(const std::vector<SiteMember>& members, const std::vector<int64_t>& lost);

}  // namespace conclave::cli
