// One tenant at one replica: its definition, and what its clients use there. Loop thread only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "security/tenants/pace.h"
#include "state/txn/acl.h"

namespace conclave::tenants {

inline constexpr std::string_view kEtcdScheme = "etcd";  // of the users of the etcd API

// 0: no limit.
struct Limits {
  uint64_t operations_per_second = 0;
  uint64_t bytes_per_second = 0;  // of requests and answers
  uint64_t sessions = 0;
  uint64_t watches = 0;  // and handles of the lock service
  uint64_t bytes = 0;    // stored, as state::SubtreeLimit counts them
  friend bool operator==(const Limits&, const Limits&) = default;
};

struct Definition {
  std::string name;
  state::Identities users = {};  // as in lists of rights
  std::vector<std::string> subtrees = {};
  Limits limits = {};
  std::vector<std::string> key_prefixes = {};  // of the etcd API
  friend bool operator==(const Definition&, const Definition&) = default;
};

struct Usage {
  uint64_t sessions = 0;
  uint64_t watches = 0;
  // Since the start.
  uint64_t operations = 0;  // that had their turn
  uint64_t traffic_bytes = 0;
  uint64_t delayed = 0;  // requests
  uint64_t refused = 0;  // requests, for the limit of sessions or of watches
};

struct Tenant {
  uint32_t number = 0;    // from 1, in the order in which names first appeared
  Definition definition;  // of one that was removed: its name alone
  Usage usage = {};
  Pace operations = Pace();
  Pace traffic = Pace();
  uint32_t waiting = 0;  // sessions that wait for their turn
  Instant event_share_used_until{0};

  // Bytes went to a client, so the next turns are later.
  void count_sent(uint64_t bytes, Instant now) {
    usage.traffic_bytes += bytes;
    traffic.use(bytes, now);
  }
  // Watch events of the etcd API use what requests leave of the byte rate. Requests can book it for seconds ahead, so
  // events may always take half of it.
  bool events_must_wait(Instant now) const {
    return traffic.used_until() > now + Duration::seconds(1) && event_share_used_until > now;
  }
  void count_events(uint64_t bytes, Instant now) {
    count_sent(bytes, now);
    event_share_used_until =
        std::clamp(event_share_used_until, now - Duration::seconds(1), now) + traffic.time_for(bytes) * 2;
  }
  bool has_room_for_watch() const {
    return definition.limits.watches == 0 || usage.watches < definition.limits.watches;
  }
};

}  // namespace conclave::tenants
