// A new incarnation of a cell, from a former state.
//
// Nothing that belonged to the old incarnation is accepted by the new one:
//   I1  The cell has another identity. Journals, snapshots and replicas of former incarnations are refused.
//   I2  Every session is closed, its ephemeral nodes are deleted, and its locks are lost: their lock-delay begins. A
//       client that reconnects is told that its session has expired, and drops its cache.
//   I3  The epoch is higher than any that the cell has had since, so zxids and generations of locks keep rising:
//       clients that have seen later ones are not refused, and former sequencers are older than new ones.
#pragma once

#include <functional>
#include <vector>

#include "base/engine_number.h"
#include "base/result.h"
#include "consensus/api/ballot.h"
#include "consensus/api/membership.h"
#include "env/clock.h"
#include "env/entropy.h"
#include "env/files.h"
#include "state/service/service.h"
#include "storage/snapshots/snapshot_store.h"

namespace conclave::backup {

// Nodes written, of so many.
using Progress = std::function<void(uint64_t done, uint64_t total)>;

// By how many rounds a new incarnation is ahead. Multi-Paxos uses up 256 of them at each election.
inline constexpr uint64_t kRoundsAhead = 1 << 22;

struct NewCell {
  storage::SnapshotMeta at;  // of the state with which it begins
  EngineNumber engine = kFirstEngine;
  std::vector<consensus::Member> founders;  // sorted by id, with their disks
};

// Ends in `service` what belongs to the former incarnation. `at`: which state it is; `promised`: the highest ballot
// known. Error: limit, when the cell has no epochs left.
Result<NewCell> begin_incarnation(state::Service& service, const storage::SnapshotMeta& at, consensus::Ballot promised,
                                  EngineNumber engine, const std::vector<ReplicaId>& founders, const env::Clock& clock,
                                  env::Entropy& entropy);

// Writes what the founder `self` begins with into an empty data directory. Durable on return, names in it included.
Result<> make_data_directory(env::Files& files, const NewCell& cell, ReplicaId self, state::Service& service,
                             const env::Clock& clock, const Progress& progress);

// Writes only the identity and the journal, into the folder `directory`, which is made. Durable on return.
Result<> make_journal(env::Files& files, const std::string& directory, const NewCell& cell, ReplicaId self,
                      const env::Clock& clock);

// Writes the state as a file of the directory `directory`, which is made. Durable on return.
Result<storage::SnapshotFile> write_state(env::Files& files, const std::string& directory,
                                          const storage::SnapshotMeta& at, state::Service& service,
                                          const Progress& progress);

}  // namespace conclave::backup
