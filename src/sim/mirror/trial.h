// Two whole cells and a mirror between them, under faults from a seed, and the promises of
// services/mirror/core/mirror.h held against what the replicas apply. In half of the seeds the source has five voters
// in five regions.
//
//   order   The copy is the state that the source had after the transaction that the record names, and that never goes
//           back. While the record says `partial`, each node has a value that it had at the source (M1).
//   prompt  Without faults a change is in the copy within two round trips (M2).
//   writer  Only the session that took the lock last changes the copy (M3), and it changes nothing beside it.
//   kept    The top of the copy is never deleted, and nothing that a restored source has lost is given up before an
//           operator accepts that (M4).
//   equal   After the faults the copy becomes equal to the source. The mirror does not end, and is held only for a
//   reason.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "consensus/factory/engine_kind.h"
#include "sim/check/history/history.h"

namespace conclave::sim::mirror {

inline constexpr std::array kRules = {"order", "prompt", "writer", "kept", "equal"};

// Of a source in five regions, after the faults.
struct WideAreaTimes {
  std::vector<Duration> writes;  // from the request of a client in one of the regions to its answer
  std::vector<Duration> delays;  // from the first replica that applies a change to the copy
  Duration fail_over;            // from killing the master until the copy has a write that came after it
};

struct Trial {
  check::Violations violations;
  Duration simulated;
  uint64_t faults = 0;
  uint64_t states = 0;                 // that the copy has shown
  uint64_t holds = 0;                  // that the operator has accepted
  std::optional<WideAreaTimes> times;  // with the opcode `follow`
  uint64_t digest = 0;                 // equal for equal seeds
  std::string trace;                   // a line for each fault, and each record of the mirror
};

// `faults`: how long they go on. `without`: rules that are not looked at.
Trial run_trial(uint64_t seed, consensus::EngineKind engine, Duration faults,
                const std::set<std::string>& without = {});

}  // namespace conclave::sim::mirror
