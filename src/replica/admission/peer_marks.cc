#include "replica/admission/peer_marks.h"

#include <utility>

#include "base/log.h"

namespace conclave::replica {

PeerMarks::PeerMarks(const env::World& world) : world_(world), saved_at_(world.clock.now()) {
  auto read = storage::read_peer_progress(world_.files);
  if (read) {
    marks_ = *std::move(read);
  } else {
    log::warning("replica", "cannot read the saved log positions of the peers; the file will be rebuilt",
                 {{"reason", read.error().message}});
  }
}

storage::DiskProgress PeerMarks::of(ReplicaId peer) const {
  const auto mark = marks_.find(peer);
  return mark == marks_.end() ? storage::DiskProgress() : mark->second;
}

void PeerMarks::raise(ReplicaId peer, const storage::DiskProgress& progress) {
  if (progress.holds == Index()) return;
  storage::DiskProgress& mark = marks_[peer];
  if (mark.disk == progress.disk && mark.holds >= progress.holds) return;
  mark = progress;
  changed_ = true;
}

void PeerMarks::save(Duration pause) {
  const Instant now = world_.clock.now();
  if (!changed_ || saving_ || now - saved_at_ < pause) return;
  changed_ = false;
  saving_ = true;
  saved_at_ = now;
  auto saved = std::make_shared<Result<>>();
  world_.snapshot_worker.submit(
      [files = &world_.files, marks = marks_, saved] { *saved = storage::save_peer_progress(*files, marks); },
      [this, alive = alive_, saved] {
        if (!*alive) return;
        saving_ = false;
        if (*saved) return;
        log::warning("replica", "cannot save the peers' log positions", {{"reason", saved->error().message}});
      });
}

}  // namespace conclave::replica
