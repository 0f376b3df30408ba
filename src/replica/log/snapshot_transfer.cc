#include "replica/log/snapshot_transfer.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "base/server_number.h"
#include "replica/peer_words.h"

namespace conclave::replica {

namespace {
// If nothing at all arrives from the sender, the receiver first repeats its pulls, and then gives up.
constexpr Duration kRepeatPullsAfter = Duration::seconds(1);
constexpr Duration kDownloadTimeout = Duration::seconds(3);
// The data that arrives may belong to other messages. A whole chunk arrives within this time on any usable link.
constexpr Duration kChunkTimeout = Duration::seconds(60);
constexpr Duration kRetryAfterDiskError = Duration::millis(500);
constexpr uint64_t kRangesAheadMin = 2;
constexpr uint64_t kRangeBytesMin = 8 << 10;
}  // namespace

// Destroying it cancels the calls of its `receiver`.
struct SnapshotTransfer::Incoming {
  ReplicaId from;
  storage::SnapshotMeta meta;
  uint64_t size = 0;
  std::unique_ptr<storage::SnapshotReceiver> receiver;
  // receiver->have() <= arrived <= pulled
  uint64_t arrived = 0;
  uint64_t pulled = 0;
  bool is_committing = false;
  Instant heard_at, chunk_at, pulled_again_at, second_began;
  uint64_t this_second = 0, last_second = 0;  // bytes that have arrived

  bool waits_for_disk() const { return is_committing || receiver->have() < arrived; }
};

SnapshotTransfer::SnapshotTransfer(env::World& world, const Options& options, storage::SnapshotStore& store,
                                   SnapshotKeeper& keeper, Laggards& laggards, const Driver& driver, Turns& turns,
                                   Install install)
    : world_(world),
      options_(options),
      store_(store),
      keeper_(keeper),
      driver_(driver),
      turns_(turns),
      install_(std::move(install)),
      uploads_(world, store, keeper, laggards, driver) {}

SnapshotTransfer::~SnapshotTransfer() = default;

void SnapshotTransfer::on_peer_frame(ReplicaId from, BytesView frame) {
  if (!driver_.may_learn()) return;
  auto message = heard(from, wire::peer::decode_snapshot_message(frame));
  if (!message) return;
  std::visit([&](auto& body) { on(from, body); }, *message);
  turns_.end_soon();
}

void SnapshotTransfer::on_peer_up(ReplicaId peer) {
  if (incoming_ && incoming_->from == peer) pull_again();
}

void SnapshotTransfer::on_peer_activity(ReplicaId peer, env::LinkActivity activity) {
  if (incoming_ && incoming_->from == peer && activity != env::LinkActivity::delivering) {
    incoming_->heard_at = world_.clock.now();
  }
}

void SnapshotTransfer::want_from(std::optional<Index> index) {
  wanted_from_ = index;
  uploads_.pause(index.has_value());
}

void SnapshotTransfer::on(ReplicaId from, const wire::peer::SnapshotPull& pull) {
  uploads_.on_pull(from, {.index = pull.index, .offset = pull.offset, .size = wire::peer::kSnapshotChunkBytesMax});
}

void SnapshotTransfer::on(ReplicaId from, const wire::peer::SnapshotOffer& offered) {
  if (offered.cell != options_.cell || world_.clock.now() < retry_at_) return;
  if (!incoming_ && is_of_use(offered.index)) return begin(from, offered);
  const bool has_progress = incoming_ && incoming_->this_second + incoming_->last_second > 0;
  const bool is_busy = incoming_ ? has_progress || incoming_->waits_for_disk() : is_closed();
  if (is_busy && pulls_ranges(from)) {
    world_.peers.send(from, encode(wire::peer::SnapshotBusy{last_download_}), env::PeerLane::urgent);
  }
}

void SnapshotTransfer::begin(ReplicaId from, const wire::peer::SnapshotOffer& offered) {
  const storage::SnapshotMeta meta{.cell = offered.cell,
                                   .index = offered.index,
                                   .ballot = offered.ballot,
                                   .zxid = offered.zxid,
                                   .taken_ms = offered.taken_ms};
  const Result<> fits = check_snapshot_size(options_, offered.size);
  auto receiver = fits ? store_.receive(meta, offered.size) : std::unexpected(fits.error());
  if (!receiver) {
    log::error("replica", "cannot receive a snapshot", {{"reason", receiver.error().message}});
    return;
  }
  const uint64_t have = (*receiver)->have();
  log::info("replica", "receiving a snapshot",
            {{"from", name_of(from)}, {"index", to_string(offered.index)}, {"bytes", offered.size}, {"have", have}});
  driver_.log_begins();
  const Instant now = world_.clock.now();
  last_download_ = offered.index;
  incoming_ = std::make_unique<Incoming>(Incoming{.from = from,
                                                  .meta = meta,
                                                  .size = offered.size,
                                                  .receiver = *std::move(receiver),
                                                  .arrived = have,
                                                  .pulled = have,
                                                  .heard_at = now,
                                                  .chunk_at = now,
                                                  .pulled_again_at = now,
                                                  .second_began = now});
  if (have == offered.size) return finish();
  pull();
}

void SnapshotTransfer::pull() {
  Incoming& in = *incoming_;
  const auto send = [&](const auto& message) { world_.peers.send(in.from, encode(message), env::PeerLane::urgent); };
  if (!pulls_ranges(in.from)) {
    // An earlier release sends its heartbeats behind the chunks, so it is asked for one at a time.
    if (in.pulled > in.receiver->have() || in.pulled == in.size) return;
    send(wire::peer::SnapshotPull{.index = in.meta.index, .offset = in.pulled});
    in.pulled = std::min(in.size, in.pulled + wire::peer::kSnapshotChunkBytesMax);
    return;
  }
  const uint64_t range =
      std::clamp<uint64_t>(options_.snapshot_slice_bytes / 2, kRangeBytesMin, wire::peer::kSnapshotChunkBytesMax);
  const uint64_t recent = std::min(2 * std::max(in.this_second, in.last_second), options_.log_bytes_in_memory / 2);
  const uint64_t ahead = CONCLAVE_PLANT(one_chunk_per_round_trip) ? range : std::max(recent, kRangesAheadMin * range);
  while (in.pulled < in.size && in.pulled + range <= in.receiver->have() + ahead) {
    send(wire::peer::SnapshotRange{.index = in.meta.index, .offset = in.pulled, .size = range});
    in.pulled = std::min(in.size, in.pulled + range);
  }
}

void SnapshotTransfer::pull_again() {
  incoming_->pulled = incoming_->arrived;
  incoming_->pulled_again_at = world_.clock.now();
  pull();
}

void SnapshotTransfer::on(ReplicaId from, wire::peer::SnapshotChunk& chunk) {
  if (!incoming_ || incoming_->from != from || incoming_->meta.index != chunk.index) return;
  Incoming& in = *incoming_;
  if (chunk.offset != in.arrived || chunk.bytes.empty() || in.is_committing) return;
  in.heard_at = in.chunk_at = world_.clock.now();
  in.this_second += chunk.bytes.size();
  in.arrived += chunk.bytes.size();
  in.pulled = std::max(in.pulled, in.arrived);
  in.receiver->append(chunk.offset, std::move(chunk.bytes), [this](const Result<>& written) { on_written(written); });
}

void SnapshotTransfer::on_written(const Result<>& written) {
  if (!written) {
    log::error("replica", "cannot store a snapshot from a peer", {{"reason", written.error().message}});
    keeper_.note_disk_error(written.error());
    retry_at_ = world_.clock.now() + kRetryAfterDiskError;
    incoming_.reset();
    return;
  }
  incoming_->heard_at = incoming_->chunk_at = world_.clock.now();
  if (incoming_->receiver->have() < incoming_->size) return pull();
  finish();
}

void SnapshotTransfer::finish() {
  incoming_->is_committing = true;
  incoming_->receiver->commit([this](Result<storage::SnapshotFile> file) {
    const std::unique_ptr<Incoming> finished = std::move(incoming_);
    if (!file) {
      log::error("replica", "a snapshot from a peer is not usable",
                 {{"from", to_string(finished->from)}, {"reason", file.error().message}});
      return keeper_.note_disk_error(file.error());
    }
    const Index applied = driver_.applied();
    const bool ahead =
        is_of_use(file->meta.index) || (file->meta.index == applied && CONCLAVE_PLANT(overtaken_snapshot_installed));
    if (ahead) return install_(*file);
    keeper_.trim();  // we got there without it
  });
}

void SnapshotTransfer::on_tick() {
  uploads_.on_tick();
  if (!incoming_) return;
  Incoming& in = *incoming_;
  const Instant now = world_.clock.now();
  if (now - in.second_began >= Duration::seconds(1)) {
    in.second_began = now;
    in.last_second = std::exchange(in.this_second, 0);
    if (in.last_second > 0) log::info("replica", "receiving a snapshot", {{"bytes", in.arrived}, {"of", in.size}});
  }
  if (in.waits_for_disk()) return;
  if (now - in.heard_at > kDownloadTimeout || now - in.chunk_at > kChunkTimeout) {
    CONCLAVE_PROBE("replica.snapshot-transfer-stops");
    log::warning("replica", "the snapshot transfer from a peer has stalled; keeping the partial file to resume later",
                 {{"from", name_of(in.from)}, {"bytes", in.arrived}});
    incoming_.reset();
  } else if (now - std::max(in.heard_at, in.pulled_again_at) > kRepeatPullsAfter) {
    pull_again();
  }
}

}  // namespace conclave::replica
