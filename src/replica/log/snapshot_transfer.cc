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
constexpr size_t kPullBytes = 1 << 20;
constexpr Duration kPatience = Duration::seconds(3);  // without a chunk for this long either side gives up
}  // namespace

struct SnapshotTransfer::Incoming {
  ReplicaId from;
  storage::SnapshotMeta meta;
  uint64_t size = 0;
  std::unique_ptr<storage::SnapshotReceiver> receiver;
  bool writing = false;
  Instant last_progress;
  Instant last_report;
};

SnapshotTransfer::SnapshotTransfer(env::World& world, const Options& options, storage::SnapshotStore& store,
                                   SnapshotKeeper& keeper, Laggards& laggards, const Driver& driver, Turns& turns,
                                   Install install)
    : world_(world),
      options_(options),
      store_(store),
      keeper_(keeper),
      laggards_(laggards),
      driver_(driver),
      turns_(turns),
      install_(std::move(install)) {}

SnapshotTransfer::~SnapshotTransfer() = default;

void SnapshotTransfer::on_peer_frame(ReplicaId from, BytesView frame) {
  if (!driver_.may_learn()) return;
  auto message = heard(from, wire::peer::decode_snapshot_message(frame));
  if (!message) return;
  std::visit([&](auto& body) { on(from, body); }, *message);
  turns_.end_soon();
}

void SnapshotTransfer::want_from(std::optional<Index> index) {
  wanted_from_ = index;
  outgoing_.clear();
}

void SnapshotTransfer::on_needed(ReplicaId to, Index at_least) {
  if (wanted_from_) return;
  const auto sent = outgoing_.find(to);
  if (sent != outgoing_.end() && sent->second.file->meta.index >= at_least) return offer(to, *sent->second.file);
  const auto& files = store_.list();
  if (!files.empty() && files.front().meta.index >= at_least) {
    outgoing_[to] = {.file = store_.hold(files.front()), .asked = world_.clock.now()};
    return offer(to, files.front());
  }
  if (driver_.applied() < at_least) return;  // we cannot help yet; the engine asks again
  waiting_for_snapshot_[to] = at_least;
  keeper_.begin_now([this] {
    const std::map<ReplicaId, Index> waiting = std::move(waiting_for_snapshot_);
    waiting_for_snapshot_.clear();
    if (keeper_.waits_after_failure()) return;  // the engine asks again
    for (const auto& [peer, index] : waiting) on_needed(peer, index);
  });
}

void SnapshotTransfer::offer(ReplicaId to, const storage::SnapshotFile& file) {
  laggards_.on_served(to, file.meta.index);
  world_.peers.send(to, encode(wire::peer::SnapshotOffer{.cell = file.meta.cell,
                                                         .index = file.meta.index,
                                                         .ballot = file.meta.ballot,
                                                         .zxid = file.meta.zxid,
                                                         .taken_ms = file.meta.taken_ms,
                                                         .size = file.size}));
}

void SnapshotTransfer::on(ReplicaId from, const wire::peer::SnapshotPull& wanted) {
  if (wanted_from_) return;
  const auto& files = store_.list();
  const auto file = std::ranges::find(files, wanted.index, [](const auto& f) { return f.meta.index; });
  if (file == files.end() || wanted.offset >= file->size) return;  // purged meanwhile: the engine offers a newer one
  laggards_.on_served(from, wanted.index);
  if (const auto sent = outgoing_.find(from); sent != outgoing_.end()) sent->second.asked = world_.clock.now();
  store_.read(*file, wanted.offset, kPullBytes,
              [this, from, index = wanted.index, offset = wanted.offset](Result<Bytes> bytes) {
                if (!bytes) {
                  log::error("replica", "cannot read the snapshot file that a peer is downloading",
                             {{"peer", name_of(from)}, {"reason", bytes.error().message}});
                  outgoing_.erase(from);  // the next offer is of another one
                  return;
                }
                world_.peers.send(from, encode(wire::peer::SnapshotChunk{
                                            .index = index, .offset = offset, .bytes = std::move(*bytes)}));
              });
}

void SnapshotTransfer::on(ReplicaId from, const wire::peer::SnapshotOffer& offered) {
  if (offered.cell != options_.cell || !is_of_use(offered.index)) return;
  if (incoming_) {
    // One at a time; a repeated offer of the same file prompts a pull, in case one was lost.
    if (incoming_->meta.index == offered.index && incoming_->from == from && !incoming_->writing) pull();
    return;
  }
  const storage::SnapshotMeta meta{.cell = offered.cell,
                                   .index = offered.index,
                                   .ballot = offered.ballot,
                                   .zxid = offered.zxid,
                                   .taken_ms = offered.taken_ms};
  auto receiver = store_.receive(meta, offered.size);
  if (!receiver) {
    log::error("replica", "cannot receive a snapshot", {{"reason", receiver.error().message}});
    return;
  }
  log::info("replica", "receiving a snapshot",
            {{"from", name_of(from)},
             {"index", to_string(offered.index)},
             {"bytes", offered.size},
             {"have", (*receiver)->have()}});
  driver_.log_begins();
  incoming_ = std::make_unique<Incoming>();
  ++incoming_number_;
  incoming_->from = from;
  incoming_->meta = meta;
  incoming_->size = offered.size;
  incoming_->receiver = std::move(*receiver);
  incoming_->last_progress = incoming_->last_report = world_.clock.now();
  if (incoming_->receiver->have() == offered.size) {
    finish();
  } else {
    pull();
  }
}

void SnapshotTransfer::pull() {
  world_.peers.send(incoming_->from, encode(wire::peer::SnapshotPull{.index = incoming_->meta.index,
                                                                     .offset = incoming_->receiver->have()}));
}

void SnapshotTransfer::on(ReplicaId from, wire::peer::SnapshotChunk& chunk) {
  if (!incoming_ || incoming_->from != from || incoming_->meta.index != chunk.index || incoming_->writing) return;
  if (chunk.offset != incoming_->receiver->have() || chunk.bytes.empty()) return;
  incoming_->writing = true;
  incoming_->last_progress = world_.clock.now();
  incoming_->receiver->append(chunk.offset, std::move(chunk.bytes), [this, number = incoming_number_](Result<> done) {
    if (!incoming_ || number != incoming_number_) return;
    incoming_->writing = false;
    const Instant now = world_.clock.now();
    incoming_->last_progress = now;
    if (!done) {
      log::error("replica", "cannot store a snapshot from a peer", {{"reason", done.error().message}});
      incoming_.reset();
      return;
    }
    if (now - incoming_->last_report > Duration::seconds(2)) {
      incoming_->last_report = now;
      log::info("replica", "receiving a snapshot", {{"bytes", incoming_->receiver->have()}, {"of", incoming_->size}});
    }
    if (incoming_->receiver->have() < incoming_->size) return pull();
    finish();
  });
}

void SnapshotTransfer::finish() {
  incoming_->writing = true;
  incoming_->receiver->commit([this, number = incoming_number_](Result<storage::SnapshotFile> file) {
    if (!incoming_ || number != incoming_number_) return;
    const std::unique_ptr<Incoming> finished = std::move(incoming_);
    if (!file) {
      log::error("replica", "a snapshot from a peer is not usable",
                 {{"from", to_string(finished->from)}, {"reason", file.error().message}});
      return;
    }
    const Index applied = driver_.applied();
    const bool ahead =
        is_of_use(file->meta.index) || (file->meta.index == applied && CONCLAVE_PLANT(overtaken_snapshot_installed));
    if (ahead) return install_(*file);
    keeper_.trim();  // we got there without it
  });
}

void SnapshotTransfer::on_tick() {
  const Instant now = world_.clock.now();
  const auto is_done = [now](const auto& sent) { return now - sent.second.asked > kPatience; };
  if (std::erase_if(outgoing_, is_done) > 0) keeper_.trim();
  if (incoming_ && !incoming_->writing && now - incoming_->last_progress > kPatience) {
    CONCLAVE_PROBE("replica.snapshot-transfer-stops");
    log::warning("replica", "the snapshot transfer from a peer has stalled; keeping the partial file to resume later",
                 {{"from", name_of(incoming_->from)}, {"bytes", incoming_->receiver->have()}});
    incoming_.reset();
  }
}

}  // namespace conclave::replica
