// What a replica tells of itself to the page of another one, and what that makes of it. Pure but for view_of.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

#include "base/recent_times.h"
#include "server/http/figures.h"

namespace conclave::server {

// Of one kind of work; negative: there was none of late.
struct Quantiles {
  double p50_ms = -1, p99_ms = -1;
};

struct ReplicaView {
  // What a master knows of another member.
  struct Follower {
    std::string id;
    bool in_step = false;  // it follows, and has answered of late
    uint64_t match = 0;    // durable there
    int64_t heard_ms = -1;
  };

  std::string id;
  std::string part;  // as Replica in src/page/console/api.ts has it
  std::string ballot;
  std::string master;  // empty: none is known
  std::string waits_for;
  uint64_t applied = 0, last = 0;
  Quantiles sync, read, write;
  uint64_t connections = 0;  // of ZooKeeper clients
  std::string build;
  uint64_t reads = 0;  // since its start
  bool lease_valid = false;
  std::vector<Follower> followers;  // of a master
  std::string memory_warning = {};  // empty: its tree has room
  uint64_t lock_connections = 0, etcd_connections = 0;
};

// `role`: as the engine reports it.
ReplicaView view_of(const Figures& figures, std::string_view role);

nlohmann::ordered_json to_json(const ReplicaView& view);
// What another build leaves out, or writes otherwise, is as in a new ReplicaView.
ReplicaView read_view(const nlohmann::ordered_json& json);

// Null: there was none.
nlohmann::ordered_json to_json(const Quantiles& times);

}  // namespace conclave::server
