// The master's side of the master lease (CH-12), check-quorum, and the confirmation of read rounds: all three come from
// the stamps that voters echo. Pure.
//
//   1  A voter that echoes stamp s refuses every other candidate for s.promise from the moment it got s, which was not
//      before s.sent. So a lease that runs from s.sent is over before any of those promises is (CH-13). The length
//      comes with the echo: what this replica is configured to promise says nothing about the others.
//   2  The lease lasts as long as a quorum's promises, each less the drift bound and one tick.
//   3  A lease that was given up (transfer) stays so for the ballot: a "campaign now" may still be under way.
//   4  Every other quorum that could elect a master shares a voter with the one the lease counts: while a membership is
//      joint that is a majority of each configuration.
#pragma once

#include <algorithm>
#include <map>

#include "base/time.h"
#include "consensus/api/engine.h"
#include "consensus/api/quorum.h"
#include "consensus/api/state_fold.h"
#include "consensus/parts/distance.h"
#include "consensus/parts/stamp.h"

namespace conclave::consensus {

class Lease {
 public:
  Lease(const Config& config, Quorum quorum, Instant now)
      : enabled_(config.leases),
        drift_ppm_(config.clock_drift_ppm),
        tick_(config.tick),
        patience_min_(config.election_timeout_min),
        patience_(config.election_timeout_max),
        distance_max_(config.distance_max),
        self_(config.self),
        quorum_(std::move(quorum)),
        since_(now) {}

  // Other voters count from now on; those that are new are given time to answer.
  void set_quorum(Quorum quorum, Instant now) {
    quorum_ = std::move(quorum);
    since_ = now;
  }
  // `from` answered under our ballot, echoing `stamp`. A default stamp only proves that it lives.
  void heard(ReplicaId from, Stamp stamp, Instant now) {
    Peer& peer = peers_[from];
    peer.bound = std::max(peer.bound, stamp.sent + usable(stamp.promise));
    peer.read_round = std::max(peer.read_round, stamp.read_round);
    peer.heard = std::max(peer.heard, now);
    peer.answered = now;
    if (stamp.sent <= now && stamp.sent > kNoStamp.sent) peer.trip.add(now - stamp.sent, now);
  }
  // The link to `from` carries a long message, which its answers may be waiting for. For a limited time after a real
  // answer that counts for check-quorum. It never extends the lease.
  void heard_data(ReplicaId from, Instant now) {
    const auto peer = peers_.find(from);
    if (peer == peers_.end() || now >= peer->second.answered + distance_max_) return;
    peer->second.heard = std::max(peer->second.heard, now);
  }
  bool valid(Instant now) const {
    if (!enabled_ || given_up_) return false;
    return now < quorum_of(&Peer::bound, kForever);
  }
  void give_up() { given_up_ = true; }

  // The highest read round that a quorum confirmed.
  uint64_t confirmed_round(uint64_t current) const { return quorum_of(&Peer::read_round, current); }
  // Check-quorum: a majority answered within election_timeout_max, and `room` more.
  bool has_quorum(Instant now, Duration room = {}) const { return heard_within(patience_ + room, now); }
  // A majority answered within election_timeout_min, and `room` more: this master is alive to the cell.
  bool live(Instant now, Duration room = {}) const { return heard_within(patience_min_ + room, now); }
  // When a majority had answered last.
  Instant quorum_heard(Instant now) const { return std::max(since_, quorum_of(&Peer::heard, now)); }
  // For so long this master read no answers. The lease is shorter by it, the silence of the others is not longer.
  void stood_still(Duration time) {
    since_ = since_ + time;
    for (auto& [id, peer] : peers_) peer.heard = peer.heard + time;
  }

  // Sets `distance` to the time within which a quorum answers, once one has, and gives all voters so much more.
  void measure(Distance* distance) {
    const Duration nearness = quorum_.reached_by([this](ReplicaId id) {
      if (id == self_) return Duration{0};
      const auto peer = peers_.find(id);
      return Duration{0} - (peer == peers_.end() ? ShortestTrip::kNone : peer->second.trip.get());
    });
    const Duration trip = Duration{0} - nearness;
    if (trip != ShortestTrip::kNone) distance->set(trip);
    distance_ = distance->get();
  }

  void fold(StateFold& fold) const {
    fold.add(given_up_, distance_.us);
    fold.remaining(since_ + patience_min_ + distance_);
    fold.remaining(since_ + patience_ + distance_);
    for (const auto& [id, peer] : peers_) {
      fold.add(id);
      if (enabled_ && !given_up_) fold.remaining(peer.bound);
      fold.remaining(peer.heard + patience_min_ + distance_);
      fold.remaining(peer.heard + patience_ + distance_);
      fold.add(peer.read_round);
      if (distance_max_ == Duration{0}) continue;
      peer.trip.fold(fold);
      fold.remaining(peer.answered + distance_max_);
    }
  }

 private:
  struct Peer {
    Instant bound{INT64_MIN / 2};  // until then it helps nobody else, on our clock
    Instant heard{INT64_MIN / 2};
    Instant answered{INT64_MIN / 2};
    uint64_t read_round = 0;
    ShortestTrip trip;
  };

  static constexpr Instant kForever{INT64_MAX};

  Duration usable(Duration promise) const {
    return promise - Duration::micros(promise.us * drift_ppm_ / 1'000'000 + 1) - tick_;
  }
  bool heard_within(Duration patience, Instant now) const { return now < quorum_heard(now) + patience + distance_; }
  // The value that a quorum reached, where we ourselves stand at `own`.
  template <class T>
  T quorum_of(T Peer::* field, T own) const {
    return quorum_.reached_by([&](ReplicaId id) {
      if (id == self_) return own;
      const auto peer = peers_.find(id);
      return peer == peers_.end() ? Peer().*field : peer->second.*field;
    });
  }

  bool enabled_;
  int64_t drift_ppm_;
  Duration tick_;
  Duration patience_min_;
  Duration patience_;
  Duration distance_max_;
  Duration distance_{0};
  ReplicaId self_;
  Quorum quorum_;
  Instant since_;
  bool given_up_ = false;
  std::map<ReplicaId, Peer> peers_;  // that answered, observers too
};

}  // namespace conclave::consensus
