#include "replica/log/snapshot_keeper.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "state/keys/keyspace.h"

namespace conclave::replica {

namespace {
constexpr Duration kRetryAfterFailure = Duration::seconds(30);
constexpr uint64_t kReleasedAtOnce = 2048;  // entries of the log: to free half a million takes 6 ms at best
constexpr uint64_t kNodeBytes = 128;        // a node in a snapshot and in memory, beside its path and data
// No other work for so long: there is none. What is shorter may be a master that waits for its turn on a processor, and
// would wait longer if the others were busy with their snapshots meanwhile.
constexpr Duration kIdleAfter = Duration::millis(100);
// While other work is done, writing a snapshot takes one part in so many of the time at least.
constexpr int kShareWhenBusy = 20;
constexpr int kShareForPeers = 2;  // when one waits for it
// While memory is short, the state can grow by no more than this fraction of a snapshot before that is complete.
constexpr uint64_t kWrittenPerAppliedByte = 16;

Index covered_by(Index snapshot, const Options& options) {
  return Index(snapshot.value - std::min(snapshot.value, options.entries_kept_in_memory));
}
}  // namespace

Result<> check_snapshot_size(const Options& options, uint64_t bytes) {
  if (options.disk_bytes == 0 || bytes <= options.disk_bytes / 2) return {};
  return fail(ErrorKind::no_space, "the snapshot takes more than half of storage.disk_bytes");
}

struct SnapshotKeeper::Job {
  explicit Job(env::Executor& loop) : executor(loop) {}
  ~Job() { executor.cancel(pause); }

  env::Executor& executor;
  env::TimerId pause = 0;
  storage::SnapshotMeta meta;
  std::unique_ptr<state::SnapshotCursor> cursor;
  std::unique_ptr<storage::SnapshotWriter> writer;
  std::vector<std::move_only_function<void()>> waiting;
  Instant began;
  uint64_t state_bytes = 0;
  uint64_t file_bytes = 0;
  uint64_t applied_bytes = 0;                 // when it began
  Index applied;                              // after the last slice
  Instant applied_at;                         // about when that changed last
  std::optional<storage::SnapshotFile> base;  // where nodes are still to be taken over from
  uint64_t written = 0;                       // bytes: of state, and as stored of what was taken over
  uint64_t taken_over = 0;                    // of those
  Pieces earlier;
  Pieces pieces;
  uint64_t reused = 0;      // of the written bytes, for pieces of the earlier file
  bool is_reusing = false;  // such a piece is being copied
  uint64_t owed = 0;        // bytes that it has to write for what was applied while memory was short
  uint64_t slice = 0;       // written since the last pause
  Duration worked;          // for it
};

SnapshotKeeper::SnapshotKeeper(env::World& world, const Options& options, state::Service& service,
                               storage::SnapshotStore& store, Driver& driver)
    : world_(world),
      options_(options),
      service_(service),
      store_(store),
      driver_(driver),
      tail_(options.log_bytes_in_memory) {}

SnapshotKeeper::~SnapshotKeeper() = default;

void SnapshotKeeper::on_applied(Index index, size_t payload_bytes, size_t transactions) {
  if (job_ && is_short_of_memory()) job_->owed += kWrittenPerAppliedByte * (payload_bytes + transactions * kNodeBytes);
  on_replayed(transactions, payload_bytes);
  tail_.add(index, payload_bytes);
}

void SnapshotKeeper::on_replayed(uint64_t transactions, uint64_t payload_bytes) {
  transactions_since_ += transactions;
  bytes_since_ += payload_bytes;
  applied_bytes_ += payload_bytes;
}

bool SnapshotKeeper::due() const {
  if (abandoned_) return false;
  if (is_due_for_space_ || needs_retry() || is_due_for_format()) return true;
  if (transactions_since_ < options_.snapshot_entries && bytes_since_ < options_.snapshot_bytes) return false;
  // Replicas apply the same log: they take their turns, so that a cell is never slowed by all of them at once.
  const uint64_t turn = 8 + options_.consensus.self.value % 4;
  return log_since() * 100 * 8 >= state_bytes_ * options_.snapshot_share_percent * turn && !lags();
}

// After a cell is finalized, a start should no longer need the memory for plain values. The disk budget also compares
// the size of the state with that of the newest file.
bool SnapshotKeeper::is_due_for_format() const {
  return measure_ != service_.measure() && newest_state_bytes_ > 0 && service_.keyspace().is_open();
}

// Only a snapshot shows that the error has ended. One that lacks space waits for the budget instead.
bool SnapshotKeeper::needs_retry() const {
  return disk_error_ && disk_error_->kind != ErrorKind::no_space && !options_.consensus.witness && !lags();
}

// Whatever changed once is written again each time. When that has come to as much as the whole state, the next snapshot
// begins anew: what changed and is still now is written a last time.
bool SnapshotKeeper::continues() const {
  return base_ && !budget_.is_tight && service_.knows_changes() && repeated_ < state_bytes_ &&
         state_bytes_ > options_.snapshot_slice_bytes;
}

// Then what we have is old: there will soon be more to write, or a peer sends its own.
bool SnapshotKeeper::lags() const {
  const consensus::EngineStatus engine = driver_.status();
  return engine.master == ReplicaId() || engine.cell_committed > driver_.applied() + options_.entries_kept_in_memory;
}

uint64_t SnapshotKeeper::expected_bytes() const {
  const uint64_t state = service_.counted_bytes();
  const uint64_t newest = store_.list().empty() ? UINT64_MAX : store_.list().front().size;
  // What the state has gained since is assumed to be incompressible.
  return newest >= newest_state_bytes_ ? state : std::min(state, newest + state - std::min(state, newest_state_bytes_));
}

void SnapshotKeeper::account() {
  log_memory_.set(tail_.bytes());
  snapshot_memory_.set(service_.snapshot_memory_bytes());
}

size_t SnapshotKeeper::held_bytes() const {
  return job_->cursor == nullptr ? 0 : job_->cursor->held_bytes();
}

void SnapshotKeeper::begin_interval() {
  is_due_for_space_ = has_failed_ = false;
  began_at_ = world_.clock.now();
  appended_before_ = driver_.journal().usage().bytes_appended;
  transactions_since_ = 0;
  bytes_since_ = 0;
  state_bytes_ = service_.approximate_data_bytes() + service_.node_count() * kNodeBytes +
                 service_.keyspace().sizes(service_.measure()).total;
  measure_ = service_.measure();
}

uint64_t SnapshotKeeper::log_since() const {
  return bytes_since_ + transactions_since_ * LogTail::kEntryBytes;
}

bool SnapshotKeeper::is_paid() const {
  return log_since() >= job_->written;
}

// Compacted keys cannot be freed before the snapshot has written them, and they must not fill the memory meanwhile.
bool SnapshotKeeper::is_urgent() const {
  const uint64_t held = service_.keyspace().bytes_held_by_snapshot();
  return budget_.is_tight || held_bytes() > held_bytes_max() / 2 ||
         held > std::max<uint64_t>(held_bytes_max(), state_bytes_ / 64) ||
         (held > 0 && service_.memory_bytes() + 8 * held > options_.evaluator.state_limit());
}

bool SnapshotKeeper::is_short_of_memory() const {
  const uint64_t held = service_.keyspace().bytes_held_by_snapshot();
  return held > 0 && service_.memory_bytes() + held > options_.evaluator.state_limit();
}

// Applying waits for a few slices at a time. Writers are slowed by that, but do not wait for the whole snapshot.
bool SnapshotKeeper::owes_progress() const {
  return job_->owed > options_.snapshot_slice_bytes && is_short_of_memory();
}

void SnapshotKeeper::maintain() {
  give_back();
  if (job_ && job_->pause != 0 && (is_paid() || is_urgent())) step();
  if (!abandoned_) hand_out();
  if (driver_.is_within_entry()) return;
  if (auto waiting = std::exchange(postponed_, std::nullopt)) {
    begin_now({});
    for (auto& done : *waiting) begin_now(std::move(done));
  }
  if (job_) return;
  if (!wanted_.empty() || (due() && world_.clock.now() >= retry_at_)) begin_now({});
}

void SnapshotKeeper::give_back() {
  Index upto = std::max(covered_, tail_.surplus());
  if (upto <= released_) return;
  if (upto - released_ > kReleasedAtOnce) {
    released_ = std::max(released_, driver_.status().first_in_memory.prev());
    upto = std::min(upto, released_ + kReleasedAtOnce);
  }
  released_ = upto;
  tail_.forget(upto);
  driver_.feed(consensus::Release{upto});
}

void SnapshotKeeper::begin_now(std::move_only_function<void()> done) {
  if (job_) {
    if (done) job_->waiting.push_back(std::move(done));
    return;
  }
  if (abandoned_)
    return failed({ErrorKind::unavailable, "the state of this replica is being replaced with a snapshot from a peer"});
  if (driver_.is_within_entry()) {
    if (!postponed_) postponed_.emplace();
    if (done) postponed_->push_back(std::move(done));
    return;
  }
  auto job = std::make_unique<Job>(world_.executor);
  job->meta = {.cell = options_.cell,
               .index = driver_.applied(),
               .ballot = driver_.applied_ballot(),
               .zxid = service_.last_zxid(),
               .taken_ms = world_.clock.wall_ms()};
  job->began = world_.clock.now();
  job->state_bytes = service_.counted_bytes();
  job->applied_bytes = applied_bytes_;
  auto writer = store_.begin(job->meta, storage::SnapshotVersion{service_.snapshot_version()});
  if (!writer) {
    log::error("replica", "cannot begin a snapshot", {{"reason", writer.error().message}});
    return failed(writer.error());
  }
  job->writer = std::move(*writer);
  if (continues()) {
    CONCLAVE_PROBE("replica.snapshot-takes-over");
    job->base = base_;
  } else {
    repeated_ = 0;
  }
  job->cursor = service_.begin_snapshot(job->base ? state::SnapshotScope::changed : state::SnapshotScope::whole);
  base_.reset();  // until this one is there
  job->earlier = std::exchange(pieces_, {});
  job->cursor->leave_out([&places = job->earlier.places](uint64_t piece) { return places.contains(piece); });
  if (done) job->waiting.push_back(std::move(done));
  job_ = std::move(job);
  ++job_number_;
  begin_interval();
  step();
}

void SnapshotKeeper::step() {
  if (job_->pause != 0) world_.executor.cancel(std::exchange(job_->pause, 0));
  if (job_->base && !job_->cursor->is_in_head()) return take_over();
  const Instant began = world_.clock.now();
  const env::Activity activity(world_.executor, "writing a snapshot");
  Bytes chunk;
  chunk.reserve(std::min<uint64_t>(options_.snapshot_slice_bytes, state_bytes_) / 4 * 5);
  const bool more = job_->cursor->next(options_.snapshot_slice_bytes, &chunk);
  const bool lasting = job_->cursor->part() == state::SnapshotPart::nodes;
  const uint64_t bytes = chunk.size();
  world_.executor.jobs().charge(bytes * 2 * cost::kByte);
  driver_.resume_applying();
  const uint64_t piece = job_->cursor->piece();
  if (bytes == 0 && piece != 0) return reuse(piece, began);
  if (piece != 0) job_->pieces.places[piece].begin = job_->writer->size();
  if (bytes == 0 && more) {  // it has only passed over what is not due
    job_->pause = world_.executor.schedule(Duration{0}, [this] {
      job_->pause = 0;
      step();
    });
    return;
  }
  job_->writer->append(std::move(chunk), lasting ? storage::ChunkLife::lasting : storage::ChunkLife::once,
                       [this, number = job_number_, more, bytes, began, piece](Result<> written) {
                         if (!job_ || number != job_number_) return;
                         if (written) written = check_snapshot_size(options_, job_->writer->size());
                         if (!written) return committed(std::unexpected(written.error()));
                         if (piece != 0) job_->pieces.places[piece].end = job_->writer->size();
                         if (more) return this->written(bytes, world_.clock.now() - began);
                         if (!job_->cursor->intact() && !CONCLAVE_PLANT(damaged_snapshot_kept)) {
                           return committed(fail(ErrorKind::corrupt, "the state in memory does not match its digest"));
                         }
                         job_->cursor.reset();
                         job_->writer->commit([this, number](Result<storage::SnapshotFile> file) {
                           if (job_ && number == job_number_) committed(std::move(file));
                         });
                       });
}

void SnapshotKeeper::take_over() {
  job_->writer->take_over(*job_->base,
                          [this, number = job_number_, began = world_.clock.now()](Result<storage::TakenOver> taken) {
                            if (!job_ || number != job_number_) return;
                            if (!taken) return committed(std::unexpected(taken.error()));
                            if (!taken->more) job_->base.reset();
                            job_->taken_over += taken->bytes;
                            written(taken->bytes, world_.clock.now() - began);
                          });
}

void SnapshotKeeper::reuse(uint64_t piece, Instant began) {
  CONCLAVE_PROBE("replica.snapshot-reuses-keys");
  world_.executor.jobs().charge(options_.snapshot_slice_bytes / 4);  // for finding its versions
  const storage::ChunkRange range = job_->earlier.places.at(piece);
  const uint64_t bytes = range.end - range.begin;
  job_->pieces.places[piece] = {job_->writer->size(), job_->writer->size() + bytes};
  job_->is_reusing = true;
  job_->writer->copy(job_->earlier.file, range, [this, number = job_number_, bytes, began](Result<> copied) {
    if (!job_ || number != job_number_) return;
    if (!copied) return committed(std::unexpected(copied.error()));
    job_->is_reusing = false;
    job_->reused += bytes;
    written(bytes, world_.clock.now() - began);
  });
}

// Goes on at once when nobody else has work to do. Otherwise each byte of log pays for one written, so that what a
// snapshot costs is spread over all writes until the next one is due.
void SnapshotKeeper::written(uint64_t bytes, Duration worked) {
  job_->file_bytes = job_->writer->size();
  job_->written += bytes;
  job_->owed -= std::min(job_->owed, bytes);
  driver_.resume_applying();
  job_->slice += bytes;
  job_->worked = job_->worked + worked;
  if (job_->slice < options_.snapshot_slice_bytes) return step();
  job_->slice = 0;
  worked = std::exchange(job_->worked, {});
  const Instant now = world_.clock.now();
  if (std::exchange(job_->applied, driver_.applied()) != driver_.applied()) job_->applied_at = now;
  if (now - job_->applied_at >= kIdleAfter || is_paid() || is_urgent()) return step();
  const int share = job_->waiting.empty() ? kShareWhenBusy : kShareForPeers;
  // The measured time may include a pause of the process or of the disk.
  job_->pause = world_.executor.schedule(std::min(worked * (share - 1), Duration::seconds(1)), [this] {
    job_->pause = 0;
    step();
  });
}

void SnapshotKeeper::committed(Result<storage::SnapshotFile> file) {
  const std::unique_ptr<Job> job = std::move(job_);
  driver_.resume_applying();
  if (!file && (job->base || job->is_reusing)) {
    log::warning("replica", "cannot reuse the previous snapshot: writing a full snapshot",
                 {{"reason", file.error().message}});
    job->cursor.reset();
    begin_now({});
    if (job_ || postponed_) {
      for (auto& done : job->waiting) begin_now(std::move(done));
      return;
    }
  }
  if (!file) {
    log::error("replica", "snapshot failed", {{"reason", file.error().message}});
    failed(file.error());
  } else {
    const Instant now = world_.clock.now();
    times_.add(now - job->began, now);
    log::info("replica", "snapshot taken",
              {{"index", to_string(file->meta.index)},
               {"bytes", file->size},
               {"taken_over", job->taken_over + job->reused},
               {"ms", (now - job->began).ms()}});
    disk_error_.reset();
    completed_job_ = job_number_;
    newest_ = file->meta.index;
    newest_state_bytes_ = job->state_bytes;
    applied_bytes_at_newest_ = job->applied_bytes;
    base_ = *file;
    pieces_ = {*file, std::move(job->pieces.places)};
    if (job->taken_over > 0) repeated_ += job->written - job->taken_over - job->reused;
    if (options_.engine_observer != nullptr) options_.engine_observer->on_snapshot(newest_);
    covered_ = covered_by(newest_, options_);
    trim();
  }
  for (auto& done : job->waiting) done();
  give_back();
}

void SnapshotKeeper::failed(const Error& error) {
  has_failed_ = true;
  note_disk_error(error);
  if (error.kind == ErrorKind::no_space) newest_state_bytes_ = 0;  // The data may be less compressible than it was.
  retry_at_ = world_.clock.now() + kRetryAfterFailure;
  for (Wanted& wanted : std::exchange(wanted_, {})) wanted.done(std::unexpected(error));
}

void SnapshotKeeper::note_disk_error(const Error& error) {
  const bool is_of_disk = error.kind == ErrorKind::io || error.kind == ErrorKind::no_space ||
                          error.kind == ErrorKind::limit || error.kind == ErrorKind::not_found;
  if (!is_of_disk || CONCLAVE_PLANT(snapshot_error_unreported)) return;
  disk_error_ = error;
  retry_at_ = world_.clock.now() + kRetryAfterFailure;
  if (error.kind == ErrorKind::no_space) ++space_errors_;
}

void SnapshotKeeper::take(std::move_only_function<void(Result<storage::SnapshotFile>)> done, Age age) {
  const Index begun =
      driver_.is_within_entry() ? std::min(driver_.applied().next(), driver_.committed()) : driver_.applied();
  wanted_.push_back({.at_least = begun, .first_job = age == Age::any ? 0 : job_number_ + 1, .done = std::move(done)});
}

void SnapshotKeeper::hand_out() {
  if (wanted_.empty() || store_.list().empty()) return;
  const storage::SnapshotFile newest = store_.list().front();
  for (Wanted& wanted : std::exchange(wanted_, {})) {
    if (wanted.at_least <= newest.meta.index && wanted.first_job <= completed_job_) {
      wanted.done(newest);
    } else {
      wanted_.push_back(std::move(wanted));
    }
  }
}

void SnapshotKeeper::keep_journal_from(Index index) {
  if (std::exchange(needed_by_peers_, index) < index) release_journal();
}

void SnapshotKeeper::release_journal() {
  const auto& files = store_.list();
  if (files.size() < 2) return;
  const bool has_room = !budget_.is_tight && !budget_.is_full && !CONCLAVE_PLANT(log_behind_snapshot_dropped);
  const Index needless = has_room ? std::max(needed_by_peers_, Index(1)).prev() : Index(UINT64_MAX);
  driver_.journal().release(std::min(files[1].meta.index, needless));
}

void SnapshotKeeper::trim() {
  release_journal();
  if (store_.list().size() <= options_.snapshots_kept) return;
  store_.purge(options_.snapshots_kept, [this](const Result<size_t>& removed) {
    if (removed) return;
    log::warning("replica", "cannot purge snapshots", {{"reason", removed.error().message}});
    note_disk_error(removed.error());
  });
}

void SnapshotKeeper::set_budget(const SnapshotBudget& budget) {
  const bool was_full = std::exchange(budget_, budget).is_full;
  if (keeps_journal_for_peers()) release_journal();
  const storage::JournalUsage journal = driver_.journal().usage();
  const bool may_help = budget.is_full && world_.clock.now() - began_at_ >= Duration::seconds(2);
  if ((was_full && !budget.is_full) || (may_help && budget.has_room)) retry_at_ = Instant{0};
  const bool is_outdated = transactions_since_ > 0 || has_failed_;
  is_due_for_space_ =
      is_outdated && (journal.bytes_appended - appended_before_ >= budget.log_bytes_max || journal.is_held || may_help);
  if (is_purging_) return;
  if (budget.is_tight && store_.list().size() > 2) {
    is_purging_ = true;
    store_.purge(store_.list().size() - 1, [this](const Result<size_t>& /*removed*/) { is_purging_ = false; });
  } else if ((budget.is_full || journal.is_held) && !busy() && (!is_outdated || waits_after_failure())) {
    keep_only_newest();
  }
}

// This is the last resort, when no further snapshot can free space. The store first checks that the file is intact.
void SnapshotKeeper::keep_only_newest() {
  const auto is_first = [this](Index index) {
    return !store_.list().empty() && store_.list().front().meta.index == index;
  };
  if (abandoned_ || options_.consensus.witness || newest_ == kept_alone_ || !is_first(newest_)) return;
  is_purging_ = true;
  kept_alone_ = newest_;
  store_.purge(1, [this, is_first](const Result<size_t>& removed) {
    is_purging_ = false;
    if (removed && !abandoned_ && is_first(kept_alone_)) driver_.journal().release(kept_alone_);
  });
}

SnapshotUsage SnapshotKeeper::usage() const {
  SnapshotUsage usage{.bytes = job_ == nullptr ? 0 : job_->file_bytes,
                      .newest_state_bytes = newest_state_bytes_,
                      .space_errors = space_errors_};
  const std::vector<storage::SnapshotFile>& files = store_.list();
  for (size_t i = 0; i < files.size(); ++i) {
    usage.bytes += files[i].size;
    if (i < 2) usage.essential_bytes += files[i].size;
  }
  if (!files.empty()) usage.newest_bytes = files.front().size;
  return usage;
}

void SnapshotKeeper::abandon() {
  abandoned_ = true;
  postponed_.reset();  // the engine asks again
  if (!job_) return;
  ++job_number_;
  const std::unique_ptr<Job> job = std::move(job_);
  for (auto& done : job->waiting) done();
}

void SnapshotKeeper::adopted(const storage::SnapshotFile& file, uint64_t state_bytes) {
  newest_state_bytes_ = state_bytes;
  applied_bytes_at_newest_ = applied_bytes_;
  disk_error_.reset();
  newest_ = file.meta.index;
  base_ = file;
  pieces_ = {};
  if (std::exchange(abandoned_, false)) {
    retry_at_ = Instant{0};
    // The log is still there after healing, or if the engine has caught up while the snapshot was being loaded.
    if (newest_ <= driver_.committed()) covered_ = covered_by(newest_, options_);
  }
  begin_interval();
  trim();  // who keeps getting them takes none of its own, and a life that ended may not have come to it
}

}  // namespace conclave::replica
