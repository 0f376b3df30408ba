#include "replica/witness/witness_log.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/log.h"
#include "base/probe.h"
#include "base/server_number.h"
#include "replica/cell_members.h"
#include "replica/log/log_tail.h"
#include "replica/log/recovery.h"
#include "replica/peer_words.h"

namespace conclave::replica {
namespace {

constexpr uint64_t kBlocksOfLog = 4;
constexpr Duration kReportValid = Duration::seconds(2);  // a full replica that is silent for longer is not waited for
constexpr Duration kRetryOfLogStart = Duration::seconds(5);

}  // namespace

WitnessLog::WitnessLog(env::World& world, const Options& options, state::Service& service,
                       storage::SnapshotStore& store, SnapshotKeeper& keeper, Driver& driver, Turns& turns,
                       std::function<void(const storage::SnapshotFile&)> jump)
    : world_(world),
      options_(options),
      service_(service),
      store_(store),
      keeper_(keeper),
      driver_(driver),
      turns_(turns),
      jump_(std::move(jump)),
      start_(driver.applied()) {}

void WitnessLog::on_applied(const consensus::Entry& entry) {
  open_bytes_ += entry.payload.size() + LogTail::kEntryBytes;
  if (open_bytes_ < options_.witness_log_bytes / kBlocksOfLog) return;
  closed_bytes_ += open_bytes_;
  blocks_.push_back({.end = {.index = entry.index, .ballot = entry.ballot, .membership = Bytes(service_.membership())},
                     .bytes = std::exchange(open_bytes_, 0)});
}

void WitnessLog::on_peer_frame(ReplicaId from, BytesView frame) {
  if (!driver_.may_learn()) return;
  auto message = heard(from, wire::peer::decode_witness_message(frame));
  if (!message) return;
  std::visit([&](auto& body) { on(from, std::move(body)); }, *message);
  turns_.end_soon();
}

void WitnessLog::on(ReplicaId from, const wire::peer::CommittedOnDisk& report) {
  reports_[from] = {.committed = report.index, .at = world_.clock.now()};
  kept_elsewhere_ = std::max(kept_elsewhere_, report.index);
}

void WitnessLog::on(ReplicaId from, wire::peer::LogStart start) {
  if (start.index <= driver_.applied()) return;
  if (!start.membership.empty() && !heard(from, decode_members(start.membership))) return;
  driver_.log_begins();
  want(std::move(start));
}

void WitnessLog::maintain() {
  while (!blocks_.empty() && may_forget(blocks_.front())) {
    CONCLAVE_PROBE("witness.forgets");
    const Index end = blocks_.front().end.index;
    want(blocks_.front().end);
    forget(end);
  }
  if (wanted_ && writer_ == nullptr && world_.clock.now() >= retry_at_) write();
}

bool WitnessLog::may_forget(const Block& block) const {
  if (bytes() - block.bytes < options_.witness_log_bytes || block.end.index > kept_elsewhere_) return false;
  if (bytes() > options_.witness_log_bytes * kTimesForLaggards) return true;
  if (options_.disk_bytes != 0 && bytes() > options_.disk_bytes / 4) return true;
  return std::ranges::none_of(reports_, [&](const auto& known) {
    const Report& report = known.second;
    const bool runs = world_.clock.now() - report.at <= kReportValid;
    return runs && report.committed >= start_ && report.committed < block.end.index;
  });
}

void WitnessLog::forget(Index upto) {
  if (upto <= start_) return;
  start_ = upto;
  for (; !blocks_.empty() && blocks_.front().end.index <= upto; blocks_.pop_front()) {
    closed_bytes_ -= blocks_.front().bytes;
  }
  if (upto >= driver_.applied()) open_bytes_ = 0;
  driver_.feed(consensus::Release{upto});
}

void WitnessLog::want(wire::peer::LogStart start) {
  if (!wanted_ || start.index > wanted_->index) wanted_ = std::move(start);
}

void WitnessLog::write() {
  wire::peer::LogStart start = *std::exchange(wanted_, std::nullopt);
  if (start.index <= keeper_.newest()) return;
  auto writer = store_.begin({.cell = options_.cell,
                              .index = start.index,
                              .ballot = start.ballot,
                              .zxid = {},
                              .taken_ms = world_.clock.wall_ms()});
  if (!writer) return written(std::move(start), std::unexpected(writer.error()));
  writer_ = *std::move(writer);
  writer_->append(witness_state(start.membership), storage::ChunkLife::once, [this, start](Result<> appended) {
    if (!appended) return written(start, std::unexpected(appended.error()));
    writer_->commit([this, start](Result<storage::SnapshotFile> file) { written(start, std::move(file)); });
  });
}

void WitnessLog::written(wire::peer::LogStart start, Result<storage::SnapshotFile> file) {
  const std::unique_ptr<storage::SnapshotWriter> finished = std::move(writer_);
  if (!file) {
    log::error("replica", "this witness cannot save the file that records where its log starts",
               {{"reason", file.error().message}});
    keeper_.note_disk_error(file.error());
    retry_at_ = world_.clock.now() + kRetryOfLogStart;
    return want(std::move(start));
  }
  if (start.index > driver_.applied()) {
    CONCLAVE_PROBE("witness.log-starts-anew");
    log::info("replica",
              "this witness was too far behind the master: it skips the missing entries and restarts its log at a "
              "later index",
              {{"behind", to_string(start.index)}});
    service_.set_membership(start.membership);
    jump_(*file);
  } else if (options_.engine_observer != nullptr) {
    options_.engine_observer->on_snapshot(start.index);
  }
  keeper_.adopted(*file, service_.counted_bytes());
  forget(start.index);
  turns_.end_soon();
}

}  // namespace conclave::replica
