// Zab, the protocol of Apache ZooKeeper, as a consensus::Engine. What every engine here does comes with it: leases,
// check-quorum, transfer of the lead, changes of members. docs/internals/protocols/zab.md gives source, messages and
// invariants.
//
// Pure: event in, output out; no clock, thread or device. Used from one thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "consensus/api/engine.h"

namespace conclave::zab {

// REQUIRES: config.members sorted by id, config.self among them, heartbeat < promise <= election_timeout_min
// <= election_timeout_max. A replica that restarts must be given everything it ever persisted. Config::learning, a
// choice of Paxos, has no meaning here.
std::unique_ptr<consensus::Engine> make_engine(consensus::Config config, consensus::Recovered recovered);

// "Proposals ballot=5.1 prev_index=0 ... [1: 5.1 transaction "value"]", for people; and "Proposals".
std::string describe(const consensus::Message& message);
std::string_view type_name(uint8_t type);

// The last epoch whose history this state holds (ZooKeeper's currentEpoch).
uint64_t current_epoch(const consensus::HardState& state);
// What Zab keeps of its own on the disk, for people; empty: nothing.
std::string describe(const consensus::HardState& state);

}  // namespace conclave::zab
