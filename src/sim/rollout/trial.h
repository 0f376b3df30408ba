// A fleet that gets one release after the other, good and bad ones, by a seed. Followers, controller, trackers and cell
// are the shipped code. When the faults have ended, a good release follows, and then a bad one. The rules:
//
//   verified  R1: a content is whole and durable when the link moves to it, and when the command runs for it.
//   whole     R2: the linked content stays whole. At rest every service runs the version that the cell names.
//   staged    R3: a roll-out takes one write for each stage, and a higher stage takes no machine back. Without faults
//             no piece is fetched after the first machine was told to switch, and the first stage spares a machine.
//   stops     R4: no stage ends early, or while a machine that was healthy is ill of the release. Without faults a good
//             release reaches all machines, and a bad one only those of its first stage.
//   reported  R5: when the controller says that a roll-out is done or rolled back, at least as many machines use the
//             version as it says, and it names every other machine that it can know of.
//   peers     K1 and K2, in every answer of a tracker.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>

#include "base/time.h"
#include "consensus/factory/engine_kind.h"
#include "sim/check/history/history.h"

namespace conclave::sim::rollout {

inline constexpr std::array kRules = {"verified", "whole", "staged", "stops", "reported", "peers"};

struct Trial {
  check::Violations violations;  // the first of each rule
  Duration simulated;
  uint64_t faults = 0;
  uint64_t switches = 0;
  uint64_t done = 0;  // roll-outs
  uint64_t gone_back = 0;
  uint64_t digest = 0;  // of all that happened: equal for equal seeds
  std::string trace;    // a line for each fault, each write and each message
};

// `faults`: how long they go on. `without`: rules that are not looked at.
Trial run_trial(uint64_t seed, Duration faults, consensus::EngineKind engine,
                const std::set<std::string>& without = {});

}  // namespace conclave::sim::rollout
