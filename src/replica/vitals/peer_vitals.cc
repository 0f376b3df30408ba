#include "replica/vitals/peer_vitals.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "replica/peer_words.h"

namespace conclave::replica {
namespace {

constexpr Duration kVitalsInterval = Duration::millis(500);
// While syncs take longer than this, peers compare them with their own, and need fresh values.
constexpr Duration kUrgentVitalsInterval = Duration::millis(100);

bool is_news(const Vitals& before, const Vitals& now) {
  const auto essence = [](const Vitals& v) {
    return std::tuple(v.ailment, v.has_failed, v.may_vote, v.may_lead, v.serves_locks, v.refuses_clients,
                      v.state_bytes_max == 0);
  };
  return essence(before) != essence(now) || before.hears != now.hears;
}

}  // namespace

PeerVitals::PeerVitals(const env::World& world, const Options& options, const Roster& roster)
    : world_(world),
      self_(options.consensus.self),
      silence_max_(std::max(kVitalsInterval * 3, options.consensus.election_timeout_max)),
      roster_(roster) {}

void PeerVitals::publish(Vitals own, Duration elapsed) {
  const consensus::Membership& members = roster_.current();
  if (std::exchange(member_version_, members.version) != members.version) quorum_ = consensus::Quorum(members);
  for (auto& [id, peer] : peers_) {
    if (sends_vitals(id)) peer.silent_for = peer.silent_for + elapsed;
    if (hears(id)) own.hears.push_back(id);
  }
  const Instant now = world_.clock.now();
  const Duration interval = own.sync_time >= kUrgentVitalsInterval ? kUrgentVitalsInterval : kVitalsInterval;
  const bool is_due = !sent_at_ || now - *sent_at_ >= interval || is_news(own_, own);
  own_ = std::move(own);
  if (!is_due) return;
  sent_at_ = now;
  for (const auto& [id, peer] : peers_) {
    if (!sends_vitals(id)) continue;
    Vitals sent = own_;
    if ((world_.peers.features(id) & env::kHearsRefusals) == 0) sent.refuses_clients = false;
    if ((world_.peers.features(id) & env::kReadsFormat4) == 0) sent.keyspace_bytes = 0;
    world_.peers.send(id, encode(sent), env::PeerLane::urgent);
  }
}

void PeerVitals::on_peer_up(ReplicaId peer) {
  peers_[peer] = {};
  sent_at_.reset();
}

void PeerVitals::on_peer_frame(ReplicaId from, BytesView frame) {
  if (auto vitals = heard(from, wire::peer::decode_vitals(frame))) peers_[from] = {.vitals = std::move(vitals)};
}

bool PeerVitals::hears(ReplicaId peer) const {
  const auto known = peers_.find(peer);
  return peer == self_ || (known != peers_.end() && known->second.silent_for <= silence_max_);
}

const Vitals* PeerVitals::of(ReplicaId id) const {
  if (id == self_) return &own_;
  if (!hears(id)) return nullptr;
  const std::optional<Vitals>& vitals = peers_.at(id).vitals;
  return vitals ? &*vitals : nullptr;
}

bool PeerVitals::is_healthy(ReplicaId id) const {
  const Vitals* const vitals = of(id);
  if (vitals == nullptr) return hears(id) && !sends_vitals(id);
  return vitals->may_vote && !vitals->has_failed && vitals->state_bytes_max > 0;
}

std::optional<Duration> PeerVitals::sync_time_of_others() const {
  if (quorum_.voters().empty()) return std::nullopt;
  // A voter behind a cut link is assumed to be like a healthy peer that hears it. Otherwise a replica with a failed
  // disk and a failed link would take itself for indispensable.
  const auto representative_of = [this](ReplicaId voter) {
    if (hears(voter)) return voter;
    for (const auto& [id, peer] : peers_) {
      if (peer.vitals && is_healthy(id) && std::ranges::count(peer.vitals->hears, voter) > 0) return id;
    }
    return voter;
  };
  const int64_t negated = quorum_.reached_by([&](ReplicaId voter) -> int64_t {
    const ReplicaId id = representative_of(voter);
    if (id == self_ || !is_healthy(id)) return INT64_MIN;
    return of(id) == nullptr ? 0 : -of(id)->sync_time.us;
  });
  return negated == INT64_MIN ? std::nullopt : std::optional(Duration{-negated});
}

Duration PeerVitals::longest_sync_time_of_unfailed_peers() const {
  Duration longest{0};
  for (const auto& [id, peer] : peers_) {
    const Vitals* const vitals = of(id);
    if (vitals != nullptr && !vitals->has_failed) longest = std::max(longest, vitals->sync_time);
  }
  return longest;
}

bool PeerVitals::could_lead(ReplicaId peer) const {
  if (!roster_.current().is_voter(peer) || roster_.current().is_witness(peer) || !is_healthy(peer)) return false;
  const Vitals* const vitals = of(peer);
  if (vitals == nullptr) return true;
  consensus::ReplicaSet helpers;
  helpers.set(peer.value);
  for (const ReplicaId id : vitals->hears) helpers.set(id.value, is_healthy(id) || !hears(id));
  return vitals->may_lead && quorum_.reached(helpers);
}

bool PeerVitals::hears_all_voters_of(ReplicaId peer) const {
  const auto is_missed = [this](ReplicaId id) { return roster_.current().is_voter(id) && !hears(id); };
  return of(peer) == nullptr || std::ranges::none_of(of(peer)->hears, is_missed);
}

size_t PeerVitals::count_listeners_of(ReplicaId peer) const {
  const auto listens = [&](const auto& other) {
    const Vitals* const vitals = of(other.first);
    return other.first == peer || vitals == nullptr || std::ranges::count(vitals->hears, peer) > 0;
  };
  return static_cast<size_t>(std::ranges::count_if(peers_, listens));
}

uint64_t PeerVitals::state_bytes_max_of_quorum() const {
  if (quorum_.voters().empty()) return own_.state_bytes_max;
  const auto of_voter = [this](ReplicaId id) -> std::optional<uint64_t> {
    if (!hears(id)) return std::nullopt;
    return (of(id) == nullptr ? own_ : *of(id)).state_bytes_max;
  };
  return quorum_.reached_by(of_voter).value_or(own_.state_bytes_max);
}

uint64_t PeerVitals::keyspace_excess() const {
  uint64_t largest = own_.keyspace_bytes;
  for (const consensus::Member& member : roster_.current().members) {
    const Vitals* const vitals = of(member.id);
    if (vitals == nullptr) continue;
    const uint64_t additional = vitals->memory_limit - std::min(vitals->memory_limit, own_.memory_limit);
    largest = std::max(largest, vitals->keyspace_bytes - std::min(vitals->keyspace_bytes, additional));
  }
  return own_.keyspace_bytes == 0 ? 0 : largest - own_.keyspace_bytes;
}

uint64_t PeerVitals::state_bytes_max_of_all() const {
  uint64_t least = UINT64_MAX;
  for (const consensus::Member& member : roster_.current().members) {
    const Vitals* const vitals = of(member.id);
    if (member.voter && vitals != nullptr && vitals->state_bytes_max > 0)
      least = std::min(least, vitals->state_bytes_max);
  }
  return least;
}

}  // namespace conclave::replica
