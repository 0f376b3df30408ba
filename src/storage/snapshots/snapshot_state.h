// State that a snapshot store shares with its writers and receivers: the environment and the list of files. Loop thread
// only, except for the const members, which tasks on the worker use too.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "env/executor.h"
#include "env/faults.h"
#include "env/files.h"
#include "storage/snapshots/snapshot_store.h"

namespace conclave::storage {

struct SnapshotState {
  env::Files& files;
  env::Worker& worker;
  env::Faults& faults;
  const std::string directory;
  const CellId cell;

  std::vector<SnapshotFile> list;   // newest first
  std::set<std::string> valid;      // names of files known to be whole: written, received, loaded or verified here
  std::set<std::string> receiving;  // names of partial files with a receiver
  std::map<std::string, uint64_t> received;  // the bytes in each partial file, with or without a receiver
  std::multiset<std::string> held;           // names of files that purge leaves, once for each that reads them

  std::string path(const std::string& name) const { return directory + "/" + name; }
  // Puts a whole file on the list, in its place.
  void add(const SnapshotFile& file);
  void remove(const std::string& name);
};

// Reads the whole file and compares it with what its name says. Blocking.
Result<> verify_snapshot(const SnapshotState& state, const std::string& path, const SnapshotMeta& meta,
                         const std::function<Result<>(BytesView)>& feed = {});

// How many bytes of a snapshot may be written before they are synced: a big sync would delay those of the journal.
inline constexpr uint64_t kSnapshotSyncBytes = 8 << 20;

std::unique_ptr<SnapshotWriter> make_snapshot_writer(std::shared_ptr<SnapshotState> state, const SnapshotMeta& meta,
                                                     SnapshotVersion version);
// REQUIRES: the partial file of `have` bytes is there if have > 0.
std::unique_ptr<SnapshotReceiver> make_snapshot_receiver(std::shared_ptr<SnapshotState> state, const SnapshotMeta& meta,
                                                         uint64_t size, uint64_t have);

}  // namespace conclave::storage
