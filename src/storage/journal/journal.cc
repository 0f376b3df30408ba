#include "storage/journal/journal.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "base/recent_times.h"
#include "storage/journal/journal_disk.h"
#include "storage/journal/journal_start.h"
#include "storage/segments/batch.h"

namespace conclave::storage {
namespace {

// What is written in one go: others write to the same disk, and wait behind it.
constexpr uint64_t kBatchBytesMax = 4 << 20;
constexpr size_t kIdleJobsMax = 2;
constexpr size_t kIdleBytesMax = 8 << 20;

// What the worker saw of the pool, told to the loop with every completion.
struct PoolFigures {
  uint64_t spare_bytes = 0;
  size_t spares = 0;

  void note(JournalDisk& disk) {
    spare_bytes = disk.pool().spare_bytes();
    spares = disk.pool().spares();
  }
};

template <class T = void>
struct PoolWork : PoolFigures {
  Result<T> result;
};

// A batch on its way: filled on the loop, written by the worker, completed on the loop.
struct Job : PoolFigures {
  Batch batch;
  std::vector<Task> done;
  std::function<Result<>()> other_write;  // It runs before the batch is written.
  Batch::Place place;
  JournalDisk::Write write;
  bool writes = false;
  bool has_used_place = false;  // A write to it was attempted.
  Result<Duration> result = Duration{0};

  Result<Duration> run(JournalDisk& disk) {
    if (other_write) {
      if (auto written = disk.run(other_write); !written) return std::unexpected(written.error());
      other_write = nullptr;
    }
    if (!writes) return Duration{0};
    if (auto reserved = write.new_segment ? disk.reserve(write.segment_bytes) : Result<>(); !reserved) {
      return std::unexpected(reserved.error());
    }
    has_used_place = true;
    return disk.write(write);
  }
};

class JournalImpl final : public Journal {
 public:
  JournalImpl(env::Worker& worker, const env::Clock& clock, env::Faults& faults, JournalOptions options,
              std::shared_ptr<JournalDisk> disk, Position position, uint64_t records)
      : worker_(worker),
        clock_(clock),
        faults_(faults),
        options_(std::move(options)),
        disk_(std::move(disk)),
        position_(std::move(position)),
        self_(std::make_shared<JournalImpl*>(this)),
        records_(records),
        spare_bytes_(disk_->pool().spare_bytes()),
        spares_(disk_->pool().spares()) {}

  ~JournalImpl() override { *self_ = nullptr; }

  void append(const consensus::Persist& persist, Task done) override {
    if (failure_) return;
    Job& job = job_for(persist);
    job.batch.add(persist);
    job.done.push_back(std::move(done));
    if (!in_flight_) start_next();
  }

  void write_in_order(std::function<Result<>()> write, Task done) override {
    if (failure_) return;
    Job& job = *waiting_.emplace_back(take_idle());
    job.other_write = std::move(write);
    job.done.push_back(std::move(done));
    if (!in_flight_) start_next();
  }

  void begin_new_segment() override {
    if (is_rolling_) return;
    needs_new_segment_ = true;
    append({}, [] {});
  }

  void release(Index index) override {
    if (failure_) return;
    released_ = std::max(released_, index);
    if (CONCLAVE_PLANT(finished_segment_kept)) index = index.prev();
    // Until a new segment exists on the disk, the previous one has the only copy of the hard state.
    while (position_.segments.size() > (is_rolling_ ? 2U : 1U) && position_.segments.front().last <= index) {
      to_recycle_.push_back(position_.segments.front());
      position_.segments.pop_front();
    }
    recycle_next();
  }

  void adapt(const JournalBudget& budget) override {
    if (failure_) return;
    segment_bytes_ = segment_size(std::min(options_.segment_bytes, budget.segment_bytes_max));
    bytes_max_ = budget.bytes_max;
    quota_ = budget.quota;
    recycle_next();
    if (budget.is_tight && spare_bytes_ > 2 * segment_bytes_ && !std::exchange(is_shrinking_, true)) {
      change_pool([bytes = segment_bytes_](JournalDisk& disk) { return disk.shrink_spares(bytes); },
                  [](JournalImpl& journal, bool /*is_done*/) { journal.is_shrinking_ = false; });
    }
    if (blocked_ == nullptr) return;
    JournalDisk::Write& write = blocked_->write;
    if (write.new_segment) {
      write.segment_bytes = segment_size(segment_bytes_, write.batch.size());
      position_.segments.back().size = write.new_segment->segment_bytes = write.segment_bytes;
    }
    is_held_ = is_held_ && !budget.admits_held_batch && exceeds_budget();
    if (!is_held_) submit(std::exchange(blocked_, nullptr));
  }

  void on_failure(std::move_only_function<void(Error)> handler) override {
    if (failure_) return handler(*failure_);
    handler_ = std::move(handler);
  }

  JournalFigures figures() const override {
    JournalFigures out;
    out.segments = position_.segments.size();
    out.bytes_on_disk = usage().bytes_on_disk;
    out.records = records_;
    out.bytes_appended = bytes_appended_;
    out.syncs = syncs_.summary(clock_.now());
    return out;
  }

  JournalHoldings holdings() const override {
    JournalHoldings out{.segments = position_.segments.size(), .oldest_last = position_.segments.front().last};
    for (const auto& job : waiting_) out.bytes_waiting += job->batch.sectors() * kSectorBytes;
    return out;
  }

  JournalUsage usage() const override {
    JournalUsage out{.bytes_on_disk = spare_bytes_,
                     .spare_bytes = spare_bytes_,
                     .bytes_appended = bytes_appended_,
                     .syncs = syncs_done_,
                     .is_writing = in_flight_,
                     .obstacle = obstacle_,
                     .is_held = is_held_,
                     .space_errors = space_errors_};
    for (const auto* segments : {&position_.segments, &to_recycle_}) {
      for (const LiveSegment& segment : *segments) out.bytes_on_disk += segment.size;
    }
    if (is_rolling_) out.bytes_on_disk -= position_.segments.back().size;
    return out;
  }

  JournalExtent extent() const override {
    JournalExtent out{.segments = {position_.segments.begin(), position_.segments.end()}, .end_sequence = durable_end_};
    out.segments.back().size = position_.offset;
    return out;
  }

 private:
  // One at a time, the oldest first: appends go between.
  void recycle_next() {
    if (recycling_ || to_recycle_.empty() || failure_) return;
    recycling_ = true;
    change_pool([number = to_recycle_.front().number](JournalDisk& disk) { return disk.recycle(number); },
                [](JournalImpl& journal, bool is_done) {
                  journal.recycling_ = false;
                  if (!is_done) return;  // adapt() tries again.
                  journal.to_recycle_.pop_front();
                  journal.recycle_next();
                });
  }

  template <class Work, class Then>
  void change_pool(Work work, Then then) {
    auto done = std::make_shared<PoolWork<>>();
    worker_.submit(
        [disk = disk_, work, done] {
          done->result = work(*disk);
          done->note(*disk);
        },
        [self = self_, then, done] {
          if (!*self) return;
          JournalImpl& journal = **self;
          journal.note(*done);
          if (done->result || journal.survives(done->result.error())) then(journal, done->result.has_value());
        });
  }

  // The batch that takes `persist`: the last one waiting, unless it would outgrow a segment or a write.
  Job& job_for(const consensus::Persist& persist) {
    const uint64_t room = std::min(segment_bytes_ - kSegmentHeaderBytes, kBatchBytesMax);
    const bool shares = !waiting_.empty() &&
                        waiting_.back()->batch.sectors() * kSectorBytes + Batch::bytes_bound(persist) <= room &&
                        !faults_.fires("journal.batch.alone");
    if (!shares) {
      waiting_.push_back(take_idle());
    }
    return *waiting_.back();
  }

  std::shared_ptr<Job> take_idle() {
    if (idle_.empty()) return std::make_shared<Job>();
    std::shared_ptr<Job> job = std::move(idle_.back());
    idle_.pop_back();
    return job;
  }

  void keep_idle(const std::shared_ptr<Job>& job) {
    job->batch.clear();
    if (idle_.size() < kIdleJobsMax && job->batch.capacity() <= kIdleBytesMax) idle_.push_back(job);
  }

  void start_next() {
    if (waiting_.empty()) return;
    in_flight_ = true;
    auto job = std::move(waiting_.front());
    waiting_.pop_front();
    job->writes = !job->batch.empty() || needs_new_segment_;
    job->has_used_place = false;
    job->write = {};
    if (job->writes) place(*job);
    is_held_ = is_rolling_ && exceeds_budget();
    if (!is_held_) return submit(job);
    blocked_ = std::move(job);
  }

  bool exceeds_budget() const {
    uint64_t bytes = 0;
    for (const LiveSegment& segment : position_.segments) bytes += segment.size;
    return bytes > bytes_max_;
  }

  uint64_t quota_left() const { return quota_ - std::min(quota_, usage().bytes_on_disk); }

  void submit(const std::shared_ptr<Job>& job) {
    worker_.submit(
        [disk = disk_, job, free = is_rolling_ ? quota_left() : quota_] {
          disk->pool().limit_free_bytes(free);
          job->result = job->run(*disk);
          job->note(*disk);
        },
        [self = self_, job] {
          if (JournalImpl* const journal = *self) journal->finish(job);
        });
  }

  // Gives the batch its place, in the current segment or at the start of a new one, and seals it.
  void place(Job& job) {
    const Batch& batch = job.batch;
    if (batch.hard_state()) position_.hard_state = *batch.hard_state();
    job.place = {.sequence = position_.next_sequence++,
                 .hard_state = position_.hard_state,
                 .recent_batches = position_.recent.count(),
                 .recent = position_.recent.touched()};
    position_.recent.push(batch.touched());
    const bool fits = position_.offset + batch.sectors() * kSectorBytes <= position_.segments.back().size;
    if (!fits || needs_new_segment_ || faults_.fires("journal.roll.early")) {
      add_segment(job, position_.segments.back().number + 1);
    }
    seal(job);
  }

  // The failed write may have reached the disk, in whole or in part. A segment with the same first sequence number
  // supersedes it.
  void place_again(Job& job) {
    CONCLAVE_PROBE("journal.batch-moved");
    const uint64_t number = position_.segments.back().number + 1;
    if (is_rolling_) position_.segments.pop_back();
    job.batch.unseal();
    add_segment(job, number);
    seal(job);
  }

  void add_segment(Job& job, uint64_t number) {
    const uint64_t size = segment_size(segment_bytes_, job.batch.sectors() * kSectorBytes);
    is_rolling_ = true;
    needs_new_segment_ = false;
    job.write.new_segment = SegmentHeader{.cell = options_.cell,
                                          .replica = options_.replica,
                                          .engine = options_.engine,
                                          .number = number,
                                          .previous = position_.segments.back().number,
                                          .first_sequence = job.place.sequence,
                                          .segment_bytes = size,
                                          .last_before = position_.last()};
    job.write.segment_bytes = size;
    position_.segments.push_back({.number = number, .size = size, .last = {}, .first_sequence = job.place.sequence});
    position_.offset = kSegmentHeaderBytes;
  }

  void seal(Job& job) {
    LiveSegment& segment = position_.segments.back();
    job.place.segment = segment.number;
    job.write.offset = job.place.start = position_.offset;
    job.batch.seal(job.place);
    job.write.batch = job.batch.bytes();
    segment.last = std::max(segment.last, job.batch.touched().last);
    position_.offset += job.write.batch.size();
  }

  // Stops the journal and returns false, unless the error is temporary.
  bool survives(const Error& error) {
    if (error.kind == ErrorKind::no_space) ++space_errors_;
    const bool is_temporary = options_.waits_for_space && JournalDisk::is_shortage(error);
    if (!is_temporary) stop(error);
    return is_temporary;
  }

  void finish(const std::shared_ptr<Job>& job) {
    if (failure_) return;
    note(*job);
    if (!job->result) {
      if (!survives(job->result.error())) return;
      CONCLAVE_PROBE("journal.waits-for-space");
      if (!obstacle_) log::warning("journal", "cannot write; retrying", {{"reason", job->result.error().message}});
      obstacle_ = job->result.error();
      if (std::exchange(job->has_used_place, false)) place_again(*job);
      blocked_ = job;
      return;
    }
    obstacle_.reset();
    in_flight_ = is_rolling_ = false;
    durable_end_ = position_.next_sequence;
    if (job->write.new_segment) {
      release(released_);  // the one before was in use when it was asked for
      change_pool([in_use = position_.segments.size()](JournalDisk& disk) { return disk.remove_surplus(in_use); },
                  [](JournalImpl&, bool /*is_done*/) {});
    }
    if (job->writes) {
      position_.segments.back().written_to = position_.offset;
      position_.segments.back().last_sequence = job->place.sequence;
      ++syncs_done_;
      records_ += job->batch.records();
      bytes_appended_ += job->batch.bytes().size();
      syncs_.add(*job->result, clock_.now());
      if (options_.on_sync) options_.on_sync(*job->result);
      if (*job->result >= options_.slow_sync) {
        CONCLAVE_PROBE("journal.slow-sync");
        log::warning("journal", "slow sync", {{"ms", job->result->ms()}, {"bytes", job->batch.bytes().size()}});
      }
    }
    std::vector<Task> done = std::exchange(job->done, {});
    keep_idle(job);
    start_next();
    prepare_spare();
    const std::shared_ptr<JournalImpl*> self = self_;
    for (Task& task : done) {
      task();
      if (!*self) return;  // the completion destroyed the journal
    }
  }

  // Has a spare made while the second half of the current segment fills.
  void prepare_spare() {
    if (preparing_ || spares_ > 0 || prepare_failed_for_ == position_.segments.back().number) return;
    if (position_.offset < position_.segments.back().size / 2) return;
    preparing_ = true;
    auto done = std::make_shared<PoolWork<bool>>();
    worker_.submit(
        [disk = disk_, done, bytes = segment_bytes_, free = quota_left()] {
          disk->pool().limit_free_bytes(free);
          done->result = disk->prepare_step(bytes);
          done->note(*disk);
        },
        [self = self_, done] {
          if (!*self) return;
          JournalImpl& j = **self;
          j.preparing_ = false;
          j.note(*done);
          if (j.failure_) return;
          if (done->result) return j.prepare_spare();
          // Not a failure yet: no record was at stake, and old segments may become free in time.
          if (done->result.error().kind == ErrorKind::no_space) ++j.space_errors_;
          j.prepare_failed_for_ = j.position_.segments.back().number;
          CONCLAVE_PROBE("journal.no-spare-segment");
          log::warning("journal", "cannot prepare the next segment file: " + done->result.error().message);
        });
  }

  void note(const PoolFigures& pool) {
    spares_ = pool.spares;
    spare_bytes_ = pool.spare_bytes;
  }

  void stop(Error error) {
    if (failure_) return;
    failure_ = error;
    waiting_.clear();
    idle_.clear();
    log::error("journal", "stopped: " + error.message);
    auto handler = std::exchange(handler_, nullptr);  // it may destroy the journal
    if (handler) handler(std::move(error));
  }

  env::Worker& worker_;
  const env::Clock& clock_;
  env::Faults& faults_;
  const JournalOptions options_;
  const std::shared_ptr<JournalDisk> disk_;
  Position position_;
  uint64_t durable_end_ = position_.next_sequence;
  const std::shared_ptr<JournalImpl*> self_;  // null once *this is gone: completions check it
  std::deque<std::shared_ptr<Job>> waiting_;
  std::vector<std::shared_ptr<Job>> idle_;  // empty ones, kept for their memory: one fills while another is written
  bool in_flight_ = false;
  bool is_rolling_ = false;        // The batch in flight begins a new segment.
  bool is_held_ = false;           // That segment would exceed the budget.
  std::optional<Error> obstacle_;  // The last attempt to write the batch in flight has failed.
  std::shared_ptr<Job> blocked_;   // This is that batch, between two attempts.
  bool needs_new_segment_ = false;
  uint64_t space_errors_ = 0;
  uint64_t quota_ = INT64_MAX;
  bool is_shrinking_ = false;
  uint64_t segment_bytes_ = options_.segment_bytes;
  uint64_t bytes_max_ = UINT64_MAX;
  uint64_t syncs_done_ = 0;
  std::deque<LiveSegment> to_recycle_;  // the first one is under way if `recycling_`
  bool recycling_ = false;
  bool preparing_ = false;
  uint64_t prepare_failed_for_ = 0;
  Index released_;
  std::optional<Error> failure_;
  std::move_only_function<void(Error)> handler_;
  RecentTimes syncs_;
  uint64_t records_;
  uint64_t bytes_appended_ = 0;
  uint64_t spare_bytes_;
  size_t spares_;
};

}  // namespace

Result<Journal::Opened> Journal::open(env::Files& files, env::Worker& worker, const env::Clock& clock,
                                      env::Faults& faults, std::string directory, JournalOptions options,
                                      Index snapshot_index, Replay replay) {
  options.segment_bytes = segment_size(options.segment_bytes);
  auto disk = std::make_shared<JournalDisk>(files, clock, faults, directory, options.spare_segments_max);
  if (auto ok = files.make_directory(directory); !ok) return std::unexpected(ok.error());
  if (auto ok = files.sync_directory(""); !ok) return std::unexpected(ok.error());
  auto recovered = recover_journal(files, directory, snapshot_index, std::move(replay));
  if (!recovered) return std::unexpected(recovered.error());
  if (auto ok = check_owner(*recovered, directory, options); !ok) return std::unexpected(ok.error());
  if (auto ok = disk->pool().open(); !ok) return std::unexpected(ok.error());
  if (recovered->segments.empty()) {
    if (auto ok = disk->pool().discard_spares(); !ok) return std::unexpected(ok.error());
  }
  if (options.waits_for_space) disk->tolerate_shortages();
  auto position = begin_segment(files, *disk, *recovered, options);
  if (!position) return std::unexpected(position.error());
  if (options.waits_for_space) disk->pool().leave_space_to_reopen();

  Opened out;
  out.journal = std::make_unique<JournalImpl>(worker, clock, faults, options, std::move(disk), std::move(*position),
                                              recovered->records);
  out.recovered.hard_state = recovered->hard_state;
  out.recovered.at_snapshot = recovered->at_snapshot;
  out.recovered.doubtful = std::move(recovered->doubtful);
  out.recovered.entries = std::move(recovered->entries);
  out.recovered.damaged = std::move(recovered->damaged);
  return out;
}

}  // namespace conclave::storage
