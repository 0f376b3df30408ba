// Reads the state from a replica's disk without changing anything, and how much of it is known to be committed.
// Blocking; the replica may be running, but may then delete files while they are read, and the caller has to try again.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/engine_number.h"
#include "base/result.h"
#include "consensus/api/ballot.h"
#include "env/files.h"
#include "state/service/service.h"
#include "state/service/summary/summary.h"
#include "storage/identity.h"
#include "storage/snapshots/snapshot_store.h"

namespace conclave::backup {

inline constexpr const char* kSnapshotDirectory = "snapshots";  // under the data directory

// How far to go in the log. By default as far as the replica had written down that it was committed: the cell's
// history, and nothing else.
struct Extent {
  bool undecided = false;  // also what follows: perhaps acknowledged, perhaps never decided
  // Stops at the last transaction that is not later than these.
  Zxid zxid_max{UINT64_MAX};
  int64_t time_ms_max = INT64_MAX;
  // No later snapshot is used, so `before_each` sees all transactions after this one, with the state before each.
  Zxid snapshot_max{UINT64_MAX};
  std::function<void(const state::Service&, const state::Transaction&)> before_each = nullptr;

  bool holds(Zxid zxid, int64_t time_ms) const { return zxid <= zxid_max && time_ms <= time_ms_max; }
};

struct HeldState {
  std::unique_ptr<state::Service> service;
  storage::SnapshotMeta at;  // which state that is; not when it was taken
  ReplicaId replica;
  EngineNumber engine = kFirstEngine;
  consensus::Ballot promised;
  Index committed;        // up to here the replica knew what was decided
  bool whole = true;      // false: the position after `at` is damaged or not there, and there should be one
  uint64_t left_out = 0;  // entries behind it, which cannot be applied
};

// `journal`: where the directory `journal` is. Errors: not_found, corrupt, unsupported, io.
Result<HeldState> read_held_state(env::Files& files, env::Files& journal, const Extent& extent);

// Reads a snapshot, or a backup, which is one, from end to end into `service`.
Result<storage::SnapshotMeta> load_state(env::Files& files, const std::string& path, state::Service& service);

struct VerifiedState {
  storage::SnapshotMeta meta;
  uint64_t file_bytes = 0;
  state::Summary summary;
};
// Checks such a file as thoroughly, but in a fixed amount of memory.
Result<VerifiedState> verify_state(env::Files& files, const std::string& path);
// Returns whether read_held_state would need at most about as much memory as verify_state.
bool has_small_state(env::Files& files, env::Files& journal);

// Returns whether the file has a valid footer that matches its header and size. The body is not read.
bool has_its_end(env::Files& files, const std::string& path);

// Returns the error for an entry with a valid checksum that this release cannot decode.
Error written_by_newer_release(Index index);

// The finished files in the snapshot directory, oldest first. They are not read, so their cell is not set.
Result<std::vector<storage::SnapshotFile>> complete_snapshots(env::Files& files);
std::string snapshot_path(const storage::SnapshotFile& file);

// The primary-order rule (S2 of state/service): does the transaction `zxid` apply after the transaction `last`?
bool takes_effect(Zxid zxid, Zxid last);

// Tells a replica's data from an archive, which has no file `identity`.
bool is_data_directory(env::Files& journal);

// Reads the identity file of a data directory.
Result<storage::Identity> read_identity(env::Files& journal);

// Error: unsupported, if the directory with the journal is that of a witness. read_held_state checks it too.
Result<> refuse_witness(env::Files& journal);

}  // namespace conclave::backup
