// The faults that make the state of a replica wrong. They change a node that no client reads, so that the checkers of
// what clients saw stay as strict as they are.
#pragma once

#include <cstdint>
#include <string_view>

#include "state/service/scrub/tampering.h"
#include "state/service/service.h"

namespace conclave::sim {

constexpr std::string_view kVictimNode = "/zookeeper/quota";  // all of its numbers are 0

inline void flip_bit(const state::Service& state, uint64_t bit) {
  state::Tampering(state).flip(kVictimNode, state::Tampering::Field::mtime, bit);
}
inline bool has_flipped_bit(const state::Service& state) {
  return state.stat(kVictimNode, {}).value_or(state::Stat{}).mtime_ms != 0;
}

// Its digest follows, so a snapshot takes it to the next life or to another replica.
inline void misapply(const state::Service& state, uint64_t bit) {
  state::Tampering(state).misapply(kVictimNode, state::Tampering::Field::aversion, bit);
}
inline bool is_misapplied(const state::Service& state) {
  return state.stat(kVictimNode, {}).value_or(state::Stat{}).aversion != 0;
}

}  // namespace conclave::sim
