#include "replica/log/snapshot_uploads.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/server_number.h"

namespace conclave::replica {
namespace {

// A file is held for this long after a download that is complete, or that never began.
constexpr Duration kIdleUploadTimeout = Duration::seconds(3);

}  // namespace

void SnapshotUploads::offer(ReplicaId to, Index at_least) {
  if (is_paused_) return;
  const auto upload = uploads_.find(to);
  if (upload != uploads_.end() && upload->second.file->meta.index >= at_least) {
    return send_offer(to, *upload->second.file);
  }
  const auto& files = store_.list();
  if (!files.empty() && files.front().meta.index >= at_least) {
    uploads_[to] = {.file = store_.hold(files.front()), .active_at = world_.clock.now()};
    return send_offer(to, files.front());
  }
  if (driver_.applied() < at_least) return;  // The engine asks again.
  if (!keeper_.waits_after_failure()) laggards_.on_waiting(to);
  waiting_[to] = at_least;
  keeper_.begin_now([this] {
    const std::map<ReplicaId, Index> waiting = std::exchange(waiting_, {});
    if (keeper_.waits_after_failure()) return;
    for (const auto& [peer, index] : waiting) offer(peer, index);
  });
}

void SnapshotUploads::send_offer(ReplicaId to, const storage::SnapshotFile& file) {
  // An earlier release does not report that it is verifying or loading the file.
  if ((world_.peers.features(to) & env::kPullsRanges) == 0) laggards_.on_snapshot_progress(to, file.meta.index);
  world_.peers.send(to,
                    encode(wire::peer::SnapshotOffer{.cell = file.meta.cell,
                                                     .index = file.meta.index,
                                                     .ballot = file.meta.ballot,
                                                     .zxid = file.meta.zxid,
                                                     .taken_ms = file.meta.taken_ms,
                                                     .size = file.size}),
                    env::PeerLane::urgent);
}

void SnapshotUploads::on_pull(ReplicaId from, const wire::peer::SnapshotRange& range) {
  const auto& files = store_.list();
  const auto file = std::ranges::find(files, range.index, [](const auto& one) { return one.meta.index; });
  if (is_paused_ || file == files.end() || range.offset >= file->size) return;  // The engine offers another one.
  const auto known = uploads_.find(from);
  if (known != uploads_.end() && known->second.file->meta.index == range.index) {
    Upload& upload = known->second;
    upload.active_at = world_.clock.now();
    // A repeated pull is no progress, and its first answer may still be waiting for the link.
    if (range.offset < upload.next && has_backlog(from)) return;
    // A peer starts again if the file has failed its verification.
    const bool starts_again = range.offset == 0 && upload.pulled >= file->size;
    if (starts_again && !std::exchange(upload.is_checked, true)) check(*file, store_.read_chunks(*file));
    upload.next = range.offset + range.size;
    if (range.offset >= upload.pulled) laggards_.on_snapshot_progress(from, range.index);
    upload.pulled = std::max(upload.pulled, upload.next);
  }
  store_.read(*file, range.offset, range.size, [this, from, range](Result<Bytes> bytes) {
    if (!bytes) {
      log::error("replica", "cannot read the snapshot file that a peer is downloading",
                 {{"peer", name_of(from)}, {"reason", bytes.error().message}});
      uploads_.erase(from);
      // The next offer is of the newest file.
      if (keeper_.newest() == range.index && driver_.applied() > range.index) keeper_.begin_now({});
      return;
    }
    const wire::peer::SnapshotChunk chunk{.index = range.index, .offset = range.offset, .bytes = *std::move(bytes)};
    world_.peers.send(from, encode(chunk), env::PeerLane::background);
  });
}

void SnapshotUploads::check(const storage::SnapshotFile& file, const storage::SnapshotStore::NextChunk& next) {
  next([this, file, next](const Result<std::optional<Bytes>>& chunk) {
    if (chunk && *chunk) return check(file, next);
    if (chunk || chunk.error().kind != ErrorKind::corrupt) return;
    log::error("replica", "the snapshot file that a peer is downloading is corrupt; writing a new one",
               {{"file", file.name}, {"reason", chunk.error().message}});
    if (!store_.quarantine(file)) return;
    std::erase_if(uploads_, [&file](const auto& one) { return one.second.file->name == file.name; });
    keeper_.begin_now({});
  });
}

void SnapshotUploads::on_busy(ReplicaId from, Index index) {
  laggards_.on_snapshot_progress(from, index);
  if (const auto upload = uploads_.find(from); upload != uploads_.end()) upload->second.active_at = world_.clock.now();
}

void SnapshotUploads::on_tick() {
  const Instant now = world_.clock.now();
  for (auto& [peer, upload] : uploads_) {
    if (has_backlog(peer)) upload.active_at = now;
  }
  const auto is_over = [this, now](const auto& one) {
    const Upload& upload = one.second;
    const bool may_resume =
        upload.pulled > 0 && (upload.pulled < upload.file->size || !world_.peers.connected(one.first));
    return now - upload.active_at > (may_resume ? Laggards::kTimeout : kIdleUploadTimeout);
  };
  if (std::erase_if(uploads_, is_over) > 0) keeper_.trim();
}

void SnapshotUploads::pause(bool is_paused) {
  is_paused_ = is_paused;
  uploads_.clear();
}

bool SnapshotUploads::covers(ReplicaId peer, Index index) const {
  const auto upload = uploads_.find(peer);
  return upload != uploads_.end() && upload->second.pulled > 0 && upload->second.file->meta.index >= index;
}

}  // namespace conclave::replica
