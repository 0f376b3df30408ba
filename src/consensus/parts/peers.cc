#include "consensus/parts/peers.h"

namespace conclave::consensus {

ReplicaId best_informed(const Peers& peers, const Membership& membership) {
  const Progress* best = nullptr;
  ReplicaId who;
  for (const auto& [id, peer] : peers) {
    if (!membership.is_voter(id) || membership.is_witness(id)) continue;
    if (best && peer.durable() <= best->durable()) continue;
    best = &peer;
    who = id;
  }
  return who;
}

bool ready_to_vote(const Peers& peers, ReplicaId id, Index membership, Index committed, Instant now,
                   const Config& config) {
  const auto peer = peers.find(id);
  if (peer == peers.end() || !peer->second.heard()) return false;
  const Index durable = peer->second.durable();
  return now < *peer->second.heard() + config.election_timeout_max && durable >= membership &&
         durable + peer->second.lag_max() >= committed;
}

}  // namespace conclave::consensus
