#include "replica/log/laggards.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/probe.h"
#include "base/server_number.h"

namespace conclave::replica {

namespace {
constexpr Duration kLaggardTimeout = Duration::seconds(30);  // a restart, or loading a snapshot, takes less
}  // namespace

void Laggards::on_served(ReplicaId id, Index index) {
  Peer& peer = peers_[id];
  peer = {.has = std::max(peer.has, index), .moved = world_.clock.now(), .snapshot = index};
  catch_ups_.on_snapshot(id, index);
  on_tick();
}

void Laggards::on_tick() {
  const consensus::EngineStatus engine = driver_.status();
  catch_ups_.on_tick(engine);
  hear(engine);
  const Index needless = keeper_.needless();
  Index needed(UINT64_MAX);
  for (auto& [id, peer] : peers_) {
    if (peer.has >= needless) {
      peer.moved = world_.clock.now();
      peer.given_up = false;
      if (peer.has > peer.snapshot) peer.snapshot = Index();
    } else if (world_.clock.now() - peer.moved > kLaggardTimeout) {
      give_up(id, "the lagging peer is making no progress in catching up");
    }
    if (!peer.given_up) needed = std::min(needed, peer.has);
  }
  for (auto& [id, peer] : peers_) {
    if (peer.has != needed || needed >= needless || !keeper_.holds_too_much(peer.snapshot != Index())) continue;
    CONCLAVE_PROBE("replica.peer-slower-than-the-cell");
    give_up(id, "the log entries kept for the lagging peer would use too much memory");
  }
  keeper_.keep_for_peers(needed);
}

void Laggards::hear(const consensus::EngineStatus& engine) {
  master_ = engine.role == consensus::Role::master;
  std::erase_if(peers_, [&](const auto& known) {
    const auto& [id, peer] = known;
    if (!master_) return peer.given_up;
    return std::ranges::find(engine.peers, id, &consensus::EngineStatus::Peer::id) == engine.peers.end();
  });
  for (const consensus::EngineStatus::Peer& heard : engine.peers) {
    Peer& peer = peers_[heard.id];
    if (heard.match <= peer.has) continue;
    peer.has = heard.match;
    peer.moved = world_.clock.now();
  }
}

void Laggards::give_up(ReplicaId id, const char* why) {
  Peer& peer = peers_.at(id);
  if (std::exchange(peer.given_up, true) || !master_) return;
  log::info("replica", "no longer keeping log entries in memory for a lagging peer: it will need a snapshot",
            {{"peer", name_of(id)}, {"has", to_string(peer.has)}, {"reason", why}});
}

}  // namespace conclave::replica
