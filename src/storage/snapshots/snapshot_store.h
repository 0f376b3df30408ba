// Snapshots: checksummed files, each the exact state at one index, written in chunks while the replica serves. A file
// gets its final name only when it is complete and durable. docs/internals/formats/snapshot.md describes every byte.
//
// Used from the loop thread; blocking work runs on the given worker, except in open(), load() and quarantine(), which
// run before the loop serves.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "consensus/api/ballot.h"
#include "env/executor.h"
#include "env/faults.h"
#include "env/files.h"

namespace conclave::storage {

struct SnapshotMeta {
  CellId cell;
  Index index;               // state after applying the log up to here
  consensus::Ballot ballot;  // of the entry at `index`
  Zxid zxid;
  int64_t taken_ms = 0;  // wall clock
  friend bool operator==(const SnapshotMeta&, const SnapshotMeta&) = default;
};

// Of the file's format. Earlier releases take chunks that they cannot read for damage, and put the file aside; a
// version that they do not know stops them before they change anything.
enum class SnapshotVersion : uint8_t {
  plain = 1,
  with_keyspace = 2,
  data_format_2 = 3,
  data_format_3 = 4,
  data_format_4 = 5,
};

struct SnapshotFile {
  SnapshotMeta meta;
  std::string name;
  uint64_t size = 0;
  // A receiver returns the state of a small file too, so that it can be loaded at once without a disk call.
  std::shared_ptr<const Bytes> state = nullptr;
};

// Does a chunk hold for this snapshot alone, or may later ones take it over?
enum class ChunkLife : uint8_t { once = 0, lasting = 1 };

struct TakenOver {
  uint64_t bytes = 0;  // in the file
  bool more = false;
};

// Some consecutive chunks of a file, by their offsets.
struct ChunkRange {
  uint64_t begin = 0;
  uint64_t end = 0;
};

// Writes one snapshot from chunks of state. Destroying it unfinished removes the partial file.
class SnapshotWriter {
 public:
  virtual ~SnapshotWriter() = default;
  // One chunk at a time: the next after `done`.
  virtual void append(Bytes chunk, ChunkLife life, std::move_only_function<void(Result<>)> done) = 0;
  // Goes on to take over the lasting chunks of `from`, some at a time: again after `done` until there are no more. They
  // are verified; `corrupt` says that one is damaged, or that there is none.
  virtual void take_over(const SnapshotFile& from, std::move_only_function<void(Result<TakenOver>)> done) = 0;
  // Appends these chunks of `from`, which is the same file in every call. They are verified, and are not lasting.
  virtual void copy(const SnapshotFile& from, ChunkRange range, std::move_only_function<void(Result<>)> done) = 0;
  // The offset behind the last chunk. REQUIRES: a chunk has been written, and no call is in progress.
  virtual uint64_t size() const = 0;
  // Seals, syncs, renames, syncs the directory.
  virtual void commit(std::move_only_function<void(Result<SnapshotFile>)> done) = 0;
};

// Receives the file of a peer, byte by byte as it is there. Destroying it unfinished keeps the partial file, so that a
// later receiver for the same meta and size resumes; after an error it is removed (B36).
class SnapshotReceiver {
 public:
  virtual ~SnapshotReceiver() = default;
  virtual uint64_t have() const = 0;  // bytes already here: where to go on
  virtual void append(uint64_t offset, Bytes bytes, std::move_only_function<void(Result<>)> done) = 0;
  // Verifies every checksum, then makes it a snapshot like our own. On `corrupt` the partial file is removed.
  virtual void commit(std::move_only_function<void(Result<SnapshotFile>)> done) = 0;
};

class SnapshotStore {
 public:
  // Opens `directory` ("snapshots" under the data directory), removes leftovers of unfinished writes (but for
  // resumable receptions) and lists what is there.
  static Result<std::unique_ptr<SnapshotStore>> open(env::Files& files, env::Worker& worker, env::Faults& faults,
                                                     std::string directory, CellId cell);
  virtual ~SnapshotStore() = default;

  // Complete files, newest first; not yet verified.
  virtual const std::vector<SnapshotFile>& list() const = 0;
  // Streams the chunks of state in a file through `feed`, verifying each. Blocking: at start and in tools.
  virtual Result<> load(const SnapshotFile& file, const std::function<Result<>(BytesView chunk)>& feed) = 0;
  // The same on the worker, for a file that was verified. Each call of the result reads one chunk, and gives `done`
  // nothing after the last one. One call at a time.
  using NextChunk = std::function<void(std::move_only_function<void(Result<std::optional<Bytes>>)> done)>;
  virtual NextChunk read_chunks(const SnapshotFile& file) = 0;
  // A file found corrupt: renamed aside, so that it is kept for the operator and never chosen again. Blocking.
  virtual Result<> quarantine(const SnapshotFile& file) = 0;
  // The same on the worker. The file leaves list() at once, and an error is only logged.
  virtual void quarantine_later(const SnapshotFile& file, Task done) = 0;

  virtual Result<std::unique_ptr<SnapshotWriter>> begin(const SnapshotMeta& meta, SnapshotVersion version) = 0;
  Result<std::unique_ptr<SnapshotWriter>> begin(const SnapshotMeta& meta) {
    return begin(meta, SnapshotVersion::plain);
  }
  // Partial files that have no receiver, but the one that this one resumes, are removed. The first append fails with
  // no_space if the file would not fit.
  virtual Result<std::unique_ptr<SnapshotReceiver>> receive(const SnapshotMeta& meta, uint64_t size) = 0;
  // Raw bytes of a file, for sending to a peer.
  virtual void read(const SnapshotFile& file, uint64_t offset, size_t size,
                    std::move_only_function<void(Result<Bytes>)> done) = 0;
  // While the result lives `purge` leaves the file: somebody reads it who may take long. The next one after that takes
  // it. REQUIRES: it is the newest.
  virtual std::shared_ptr<const SnapshotFile> hold(const SnapshotFile& file) = 0;
  // Removes all but the newest `keep` files that were written, received or loaded whole by this process or verify now;
  // never removes the last valid one (B34).
  virtual void purge(size_t keep, std::move_only_function<void(Result<size_t>)> done) = 0;
};

}  // namespace conclave::storage
