#include "replica/log/laggards.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/server_number.h"

namespace conclave::replica {

void Laggards::on_snapshot_progress(ReplicaId peer, Index index) {
  Peer& known = at(peer);
  known = {
      .moved = world_.clock.now(), .has = known.has, .snapshot = index, .needs_journal = true, .prefers_log = true};
  catch_ups_.on_snapshot(peer, index);
}

void Laggards::on_waiting(ReplicaId peer) {
  at(peer).moved = world_.clock.now();
}

void Laggards::on_reading(ReplicaId peer) {
  if (stalled_for(peer) < kTimeout) at(peer).needs_journal = true;
}

void Laggards::on_tick() {
  const Instant now = world_.clock.now();
  const consensus::EngineStatus engine = driver_.status();
  catch_ups_.on_tick(engine);
  std::erase_if(peers_, [&](const auto& known) {
    return std::ranges::find(engine.peers, known.first, &consensus::EngineStatus::Peer::id) == engine.peers.end();
  });
  Index needed(UINT64_MAX);
  for (const consensus::EngineStatus::Peer& follower : engine.peers) {
    Peer& peer = at(follower.id);
    if (follower.match > std::exchange(peer.has, follower.match) || peer.has >= engine.committed) peer.moved = now;
    // One large entry can take a slow link many seconds.
    const size_t queued = world_.peers.queued_bytes(follower.id, env::PeerLane::ordered);
    if (queued < std::exchange(peer.queued_bytes, queued) && queued > 0) peer.moved = now;
    const bool is_near = peer.has.next() >= engine.first_in_memory && peer.has >= peer.snapshot;
    peer.prefers_log = (peer.prefers_log || is_near) && world_.peers.connected(follower.id);
    if (peer.needs_journal && !is_near && now - peer.moved >= kTimeout) {
      log::info("replica", "no longer keeping the journal for a peer that has stopped catching up",
                {{"peer", name_of(follower.id)}, {"has", to_string(peer.has)}});
    }
    peer.needs_journal = peer.needs_journal && !is_near && now - peer.moved < kTimeout;
    if (peer.needs_journal) needed = std::min(needed, std::max(peer.has, peer.snapshot));
  }
  keeper_.keep_journal_from(needed);
}

Duration Laggards::stalled_for(ReplicaId peer) const {
  const auto known = peers_.find(peer);
  return known == peers_.end() ? Duration{0} : world_.clock.now() - known->second.moved;
}

bool Laggards::prefers_log(ReplicaId peer) const {
  const auto known = peers_.find(peer);
  return known != peers_.end() && known->second.prefers_log;
}

}  // namespace conclave::replica
