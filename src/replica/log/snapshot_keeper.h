// Takes snapshots of our own state while the replica serves: a chunk at a time, each on its own turn of the loop, as
// fast as the log grows while there is other work. Nodes and pieces of the keyspace that did not change since the last
// one are reused from its file. Afterwards it deletes older snapshots and the journal and log in memory that are no
// longer needed. Loop thread only.
//
// The journal is kept back to the oldest snapshot but one, so that a damaged newest snapshot costs nothing but time.
// Only a full disk makes the replica give that up. For a peer that is catching up it is kept longer, unless the disk
// is tight.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/recent_times.h"
#include "env/memory.h"
#include "env/world.h"
#include "replica/log/driver.h"
#include "replica/log/log_tail.h"
#include "replica/options.h"
#include "state/service/service.h"
#include "storage/snapshots/snapshot_store.h"

namespace conclave::replica {

struct SnapshotUsage {
  uint64_t bytes = 0;            // of all files, including the one that is being written
  uint64_t essential_bytes = 0;  // of the two newest, which are deleted only if the disk is full
  uint64_t newest_bytes = 0;
  uint64_t newest_state_bytes = 0;  // the memory of the state in the newest file, or 0 to assume no compression
  uint64_t space_errors = 0;        // since the start
};

struct SnapshotBudget {
  uint64_t log_bytes_max = UINT64_MAX;  // A snapshot is due when the journal has grown by this much.
  bool is_tight = false;  // Snapshots are written whole and at full speed, and older ones are deleted early.
  bool is_full = false;   // Any change is worth a snapshot, because that lets older files go.
  bool has_room = true;   // The next snapshot is expected to fit.
};

// Fails with no_space if one snapshot would take more than half of Options::disk_bytes. That happens only if the
// cell's other replicas have more room.
Result<> check_snapshot_size(const Options& options, uint64_t bytes);

class SnapshotKeeper {
 public:
  SnapshotKeeper(env::World& world, const Options& options, state::Service& service, storage::SnapshotStore& store,
                 Driver& driver);
  ~SnapshotKeeper();

  // After each applied entry.
  void on_applied(Index index, size_t payload_bytes, size_t transactions);
  // Transactions behind the newest snapshot that were applied before the replica began to serve, and are not in memory.
  void on_replayed(uint64_t transactions, uint64_t payload_bytes);
  // Starts a snapshot when one is due, and gives back memory. Call it at the end of a turn.
  void maintain();
  // The snapshot in progress holds so many old copies of what has changed that nothing more may be applied for now.
  bool holds_up_applying() const { return job_ != nullptr && (held_bytes() > held_bytes_max() || owes_progress()); }
  // Updates the memory account. Call it regularly.
  void account();
  // Some peer still needs the journal from this entry on. The highest Index: none does.
  void keep_journal_from(Index index);
  bool keeps_journal_for_peers() const { return needed_by_peers_ != Index(UINT64_MAX); }
  // Starts one now unless one is being taken; `done` (may be empty) is called when a snapshot that covers what is
  // applied now is durable or has failed.
  void begin_now(std::move_only_function<void()> done);
  // Calls `done`, in a later turn, with a snapshot that has everything applied by now: if one is being taken, with the
  // next. Writes do not wait for it, so it may take long. With Age::new_file, no existing file will do.
  enum class Age : uint8_t { any, new_file };
  void take(std::move_only_function<void(Result<storage::SnapshotFile>)> done, Age age = Age::any);
  // The state is about to be replaced: gives up a snapshot under way, and takes none until adopted().
  void abandon();
  // The state is that of a snapshot from elsewhere (start, peer), which took `state_bytes` of memory when it was
  // loaded.
  void adopted(const storage::SnapshotFile& file, uint64_t state_bytes);
  // Gives back what the snapshots that are there make needless: older ones, and the journal behind them.
  void trim();
  void set_budget(const SnapshotBudget& budget);
  SnapshotUsage usage() const;
  // Returns whether work is in progress, or about to begin, after which more of the journal can be released.
  bool is_freeing_space() const { return busy() || is_purging_ || (due() && !waits_after_failure()); }

  // Records why a snapshot could not be written, received or deleted. The next success clears it.
  void note_disk_error(const Error& error);
  const std::optional<Error>& disk_error() const { return disk_error_; }

  Index newest() const { return newest_; }
  uint64_t log_bytes_since_newest() const { return applied_bytes_ - applied_bytes_at_newest_; }
  // Returns an estimate of the size of a snapshot that is taken now.
  uint64_t expected_bytes() const;
  TimeSummary times() const { return times_.summary(world_.clock.now()); }
  bool busy() const { return job_ != nullptr; }
  // Applied since the newest one was begun, if that is enough to take another one.
  uint64_t entries_due() const { return due() ? transactions_since_ : 0; }
  // The last attempt failed, and the next one has to wait.
  bool waits_after_failure() const { return world_.clock.now() < retry_at_; }

 private:
  struct Job;
  // Where a file has the pieces of the keyspace, by their names (state::SnapshotCursor::piece).
  struct Pieces {
    storage::SnapshotFile file;
    std::map<uint64_t, storage::ChunkRange> places;
  };
  struct Wanted {
    Index at_least;
    uint64_t first_job = 0;
    std::move_only_function<void(Result<storage::SnapshotFile>)> done;
  };

  bool due() const;
  bool is_due_for_format() const;
  bool needs_retry() const;
  bool lags() const;
  uint64_t log_since() const;
  bool is_paid() const;
  bool is_urgent() const;
  bool is_short_of_memory() const;
  bool owes_progress() const;
  size_t held_bytes() const;
  size_t held_bytes_max() const {
    return std::max<size_t>(options_.log_bytes_in_memory / 4, options_.snapshot_slice_bytes * 8);
  }
  bool continues() const;
  void begin_interval();
  void keep_only_newest();
  void give_back();
  void release_journal();
  void step();
  void take_over();
  void reuse(uint64_t piece, Instant began);
  void written(uint64_t bytes, Duration worked);
  void committed(Result<storage::SnapshotFile> file);
  void failed(const Error& error);
  void hand_out();

  env::World& world_;
  const Options& options_;
  state::Service& service_;
  storage::SnapshotStore& store_;
  Driver& driver_;

  SnapshotBudget budget_;
  bool is_due_for_space_ = false;
  bool is_purging_ = false;
  std::optional<Error> disk_error_;
  uint64_t space_errors_ = 0;
  bool has_failed_ = false;       // the last attempt
  Index kept_alone_;              // Everything before this snapshot was deleted to free space.
  Instant began_at_{0};           // of the last snapshot
  uint64_t appended_before_ = 0;  // to the journal, at that time
  uint64_t newest_state_bytes_ = 0;
  uint64_t transactions_since_ = 0;
  uint64_t bytes_since_ = 0;
  uint64_t applied_bytes_ = 0;
  uint64_t applied_bytes_at_newest_ = 0;
  uint64_t state_bytes_ = 0;                      // about what it was when the newest one was begun
  keys::Measure measure_ = keys::Measure::plain;  // at that time
  // Holds all nodes but those that changed since, as the service knows. Nothing: the next snapshot writes all.
  std::optional<storage::SnapshotFile> base_;
  uint64_t repeated_ = 0;  // bytes written of what changed, by all that took over the same nodes
  Pieces pieces_;          // of the last snapshot that this process has written
  LogTail tail_;
  Index covered_;   // by a snapshot, and far enough behind it to be forgotten
  Index released_;  // by the engine
  Index needed_by_peers_{UINT64_MAX};
  Index newest_;
  Instant retry_at_{0};  // after a failure
  bool abandoned_ = false;
  RecentTimes times_;  // of those taken
  std::vector<Wanted> wanted_;
  // A snapshot is to begin when the entry that is being applied in slices is complete; these wait for it.
  std::optional<std::vector<std::move_only_function<void()>>> postponed_;
  env::Reservation log_memory_{world_.executor.memory(), env::Use::log};
  env::Reservation snapshot_memory_{world_.executor.memory(), env::Use::snapshots};
  std::unique_ptr<Job> job_;
  uint64_t completed_job_ = 0;
  uint64_t job_number_ = 0;  // completions of an abandoned job find another number and do nothing
};

}  // namespace conclave::replica
