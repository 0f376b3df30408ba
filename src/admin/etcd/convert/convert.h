// Turns the configuration of one etcd member into that of a replica, for `conclave etcd convert` and `conclave etcd
// server`. docs/migrate/from-etcd.md is the manual. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "admin/etcd/convert/sources.h"
#include "wire/etcd/url.h"

namespace conclave::cli::etcd_convert {

// What `conclave etcd server` knows about the member from its data directory, or from the other members.
struct Placement {
  struct Member {
    int64_t replica = 0;
    wire::etcd::Url peer;
    bool is_voter = true;
  };
  std::vector<Member> members;
  int64_t self = 0;
  uint64_t cluster_id = 0;
  std::string journal_directory;
  int64_t admin_port = 0;
};

struct Options {
  Sources sources;
  std::string members = {};
  std::string data_directory = {};  // If empty, it is that of the Debian package.
  std::vector<std::string> ignored = {};
  bool starts_empty = false;  // No import will follow.
  std::optional<Placement> placement = {};
};

struct Converted {
  std::string toml;                // It is empty if there is an error.
  std::vector<std::string> lines;  // The errors, or else the warnings, as printable text.
};

Converted convert(const Options& options, const settings::FileReader& read);

// The settings that decide the placement, with etcd's defaults.
struct MemberSettings {
  std::string name;
  std::string data_dir;
  std::string wal_dir;  // empty: the usual place
  std::string client_urls;
  bool forces_new_cluster = false;
  uint64_t quota_bytes = 0;  // of etcd's database
  // These count only while the data directory is empty.
  std::map<std::string, std::vector<std::string>> initial_cluster;  // The peer URLs by name; empty with discovery.
  std::string token;
  bool is_joining = false;
};

// The error has one line for each problem.
Result<MemberSettings> read_member_settings(const Sources& sources, const settings::FileReader& read);

}  // namespace conclave::cli::etcd_convert
