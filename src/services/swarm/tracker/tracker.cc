#include "services/swarm/tracker/tracker.h"

#include <algorithm>
#include <utility>

namespace conclave::tracker {
namespace {

// Appends `count` of the candidates, each as likely as any other.
void draw(Random& random, std::vector<const Endpoint*> candidates, size_t count, std::vector<Endpoint>* out) {
  for (size_t i = 0; i < count; ++i) {
    std::swap(candidates[i], candidates[i + random.below(candidates.size() - i)]);
    out->push_back(*candidates[i]);
  }
}

bool is_same_peer(const Bytes& id, const Announce& announce) {
  return !id.empty() && id == announce.peer_id;
}

}  // namespace

void Tracker::allow(const std::set<Bytes>& info_hashes) {
  std::erase_if(swarms_, [&](const auto& swarm) { return !info_hashes.contains(swarm.first); });
  for (const Bytes& info_hash : info_hashes) swarms_.try_emplace(info_hash);
}

Result<Answer> Tracker::announce(Instant now, const Announce& announce) {
  const auto found = swarms_.find(announce.info_hash);
  if (found == swarms_.end()) return fail(ErrorKind::not_found, "the torrent is not registered with this tracker");
  Swarm& swarm = found->second;
  swarm.erase(announce.endpoint);
  for (auto& [endpoint, peer] : swarm) {
    if (is_same_peer(peer.id, announce)) peer.counted = false;
  }
  Answer answer{.peers = {}, .counts = count_living(now, &swarm)};
  if (announce.stopped) return answer;
  if (swarm.size() >= kSwarmMax) return fail(ErrorKind::limit, "the tracker's peer limit for this torrent is reached");

  answer.peers = choose(swarm, announce);
  if (!announce.complete && swarm.size() < kPeersMax) answer.interval = kShortInterval;
  swarm[announce.endpoint] = {
      .id = announce.peer_id, .site = announce.site, .complete = announce.complete, .heard = now};
  ++(announce.complete ? answer.counts.complete : answer.counts.fetching);
  return answer;
}

Counts Tracker::count(Instant now, const Bytes& info_hash) {
  const auto found = swarms_.find(info_hash);
  return found == swarms_.end() ? Counts{} : count_living(now, &found->second);
}

Counts Tracker::count_living(Instant now, Swarm* swarm) {
  Counts counts;
  std::erase_if(*swarm, [&](const auto& peer) {
    if (now - peer.second.heard >= kSilenceMax) return true;
    if (peer.second.counted) ++(peer.second.complete ? counts.complete : counts.fetching);
    return false;
  });
  return counts;
}

std::vector<Endpoint> Tracker::choose(const Swarm& swarm, const Announce& announce) {
  std::vector<const Endpoint*> near, far;
  for (const auto& [endpoint, peer] : swarm) {
    if (is_same_peer(peer.id, announce)) continue;
    if (!announce.complete || !peer.complete) (peer.site == announce.site ? near : far).push_back(&endpoint);
  }
  const size_t wanted = std::min(announce.wanted, kPeersMax);
  const size_t of_near = std::min(near.size(), wanted - std::min({far.size(), kOtherSitesMin, wanted}));
  const size_t of_far = std::min(far.size(), wanted - of_near);
  std::vector<Endpoint> chosen;
  draw(random_, std::move(near), of_near, &chosen);
  draw(random_, std::move(far), of_far, &chosen);
  return chosen;
}

}  // namespace conclave::tracker
