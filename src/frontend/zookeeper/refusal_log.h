// Limits log lines that clients can cause at will: at most one a second of each kind, with the number of lines left out
// before it. Loop thread only.
//
//   if (const auto left_out = hub_->refusals.admit(Refusal::opcode, now)) log::info(..., {{"left_out", *left_out}});
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include "base/work/log_limit.h"

namespace conclave::frontend::zookeeper {

enum class Refusal : uint8_t {
  opcode,
  reconfig,
  authentication,
  client_ahead,
  session,
  connection,
  too_many,
  too_long,
  tenant,
  kinds
};

class RefusalLog {
 public:
  std::optional<uint64_t> admit(Refusal kind, Instant now) { return kinds_[static_cast<size_t>(kind)].admit(now); }

 private:
  std::array<log::Limit, static_cast<size_t>(Refusal::kinds)> kinds_{};
};

}  // namespace conclave::frontend::zookeeper
