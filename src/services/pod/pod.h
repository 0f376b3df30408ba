// One pod of a StatefulSet whose pods are the replicas of a cell. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "wire/zookeeper/server_line.h"

namespace conclave::cli {

inline constexpr int64_t kPodsMax = 255;  // as many as there are server numbers that never collide
inline constexpr uint16_t kPodPeerPort = 2888;

struct Pod {
  int64_t ordinal = 0;
  std::string hosts;              // the host of every pod, with {} in the place of its ordinal
  int64_t voters = 0;             // so many pods vote, from the first on; 0: all
  bool own_address_only = false;  // otherwise it listens on every interface
  uint16_t client_port = 2181;
  std::string every_interface = "0.0.0.0";  // "::" in a cluster of IPv6

  int64_t id() const { return ordinal + 1; }
  std::string host_of(int64_t other) const;
  bool votes(int64_t other) const { return voters == 0 || other < voters; }
  // The pod with this ordinal as a member, in the role that it is to have.
  wire::zookeeper::ServerLine member(int64_t other) const;
  // Nothing: this member is not a pod of the StatefulSet.
  std::optional<int64_t> ordinal_of(const wire::zookeeper::ServerLine& member) const;
};

// 2 of "conclave-2", which may be followed by a domain.
Result<int64_t> ordinal_in(std::string_view pod_name);
// Error: `hosts` lacks {}, or is no host name with it.
Result<> check_hosts(std::string_view hosts);

}  // namespace conclave::cli
