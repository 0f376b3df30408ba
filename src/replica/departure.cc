#include "replica/departure.h"

#include <tuple>
#include <utility>

namespace conclave::replica {
namespace {

constexpr Duration kLookAgain = Duration::millis(10);

}  // namespace

void Departure::begin(Duration patience, Task done) {
  begun_ = true;
  wait(world_.clock.now() + patience, std::move(done));
}

void Departure::wait(Instant until, Task done) {
  const bool leads = driver_.status().role == consensus::Role::master;
  const bool alone = roster_.current().members.size() == 1;
  if (driver_.failed() || world_.clock.now() >= until || ((!leads || alone) && requests_.outstanding() == 0)) {
    requests_.fail_all();
    return done();
  }
  if (leads) hand_over();
  world_.executor.schedule(kLookAgain, [this, alive = alive_, until, done = std::move(done)]() mutable {
    if (*alive) wait(until, std::move(done));
  });
}

// The best informed of the healthy voters takes over, so that the cell pauses for a round trip only. The engine gives
// an attempt up after an election timeout: it may have been too busy, or the other one, with a snapshot for instance.
bool Departure::hand_over() {
  const Instant now = world_.clock.now();
  if (now < hand_over_at_) return false;
  hand_over_at_ = now + options_.consensus.election_timeout_max;
  ReplicaId target;
  std::tuple<bool, bool, size_t, uint32_t, Index> best;
  const consensus::EngineStatus engine = driver_.status();
  for (const auto& peer : engine.peers) {
    // The rank counts among those that have all committed entries: it saves a second change of master.
    const std::tuple merit(progress_.is_successor(peer), progress_.peers().serves_locks(peer.id),
                           progress_.peers().count_listeners_of(peer.id),
                           peer.match >= engine.committed ? ranks_.of(peer.id, now) : 0U, peer.match);
    if (peer.id != options_.consensus.self && world_.peers.connected(peer.id) && merit >= best) {
      const consensus::Member* member = roster_.current().find(peer.id);
      if (member == nullptr || !member->voter || member->witness) continue;
      target = peer.id;
      best = merit;
    }
  }
  if (target != ReplicaId()) driver_.feed(consensus::TransferLead{target});
  return true;
}

}  // namespace conclave::replica
