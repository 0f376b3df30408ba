// Reads a replica's disk when it starts: the state of the newest valid snapshot, and the journal after it. Runs before
// the loop; blocking.
#pragma once

#include <memory>

#include "consensus/api/engine.h"
#include "env/world.h"
#include "replica/options.h"
#include "state/service/service.h"
#include "storage/identity.h"
#include "storage/journal/journal.h"
#include "storage/snapshots/snapshot_store.h"

namespace conclave::replica {

struct ReplicaOnDisk {
  std::unique_ptr<state::Service> service;  // as of log.snapshot_index
  std::unique_ptr<storage::SnapshotStore> snapshots;
  std::unique_ptr<storage::Journal> journal;
  consensus::Recovered log;  // to the engine, what was applied from the journal is part of the snapshot
  Index snapshot;            // the one on the disk: what is behind it, up to log.snapshot_index, was applied
  uint64_t applied_bytes = 0;
  uint64_t applied_transactions = 0;
  uint64_t snapshot_state_bytes = 0;  // the memory of the state before the journal was replayed
  storage::Identity identity;
};

// The state with which a cell begins, if it is in memory and no snapshot holds it yet. The owner of the replica must be
// able to supply it again at every start until there is one.
struct FirstState {
  std::unique_ptr<state::Service> service;  // null: there is none
  Index index;
  consensus::Ballot ballot;
};

// Errors: what the journal and the snapshot store report, and `corrupt` when so many snapshots are damaged that the
// journal no longer reaches back to the next good one. A damaged snapshot that is not needed is put aside and named.
Result<ReplicaOnDisk> recover(const env::World& world, const Options& options, FirstState first = {});

// Loads one snapshot file into the service, replacing its state.
Result<> load_snapshot(storage::SnapshotStore& snapshots, const storage::SnapshotFile& file, state::Service& service);

// Its last step: checks the membership, and names the file in an error.
Result<> check_loaded(const storage::SnapshotFile& file, const state::Service& service, Result<> loaded);

// What a witness writes in place of a state: the payload of the membership in force.
Bytes witness_state(BytesView membership);

uint64_t journal_segment_bytes(const Options& options);

}  // namespace conclave::replica
