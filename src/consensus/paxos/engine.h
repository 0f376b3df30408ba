// Multi-Paxos as a consensus::Engine: "Paxos Made Simple" (Lamport 2001) section 3, with a distinguished proposer
// (PX-12), its three stages (PX-13), pipelined slots, a master lease and quorum read barriers.
// docs/internals/protocols/paxos.md gives messages and invariants.
//
// Pure: event in, output out; no clock, thread or device. Used from one thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "consensus/api/engine.h"

namespace conclave::paxos {

// REQUIRES: config.members sorted by id, config.self among them, at most 64 voters, heartbeat < promise <=
// election_timeout_min <= election_timeout_max. A replica that restarts must be given everything it ever persisted.
std::unique_ptr<consensus::Engine> make_engine(consensus::Config config, consensus::Recovered recovered);

// "Accept ballot=257.1 committed=0 stamp=10us [1: 257.1 transaction "value"]", for people; and "Accept".
std::string describe(const consensus::Message& message);
std::string_view type_name(uint8_t type);

// It keeps nothing of its own on the disk, nor the epochs of histories.
inline std::string describe(const consensus::HardState&) {
  return {};
}
inline uint64_t current_epoch(const consensus::HardState&) {
  return 0;
}

}  // namespace conclave::paxos
