// Whom a replica takes to have the lead, and what it promised to that one's lease: the followers' side of lease.h.
//
//   1  After hearing from a master this replica helps no other candidate for Config::promise: on this the lease relies
//      (CH-12). The promise is volatile: after a restart it helps nobody for election_timeout_min, which is no shorter.
//   2  It grants no pre-vote for election_timeout_min, and longer after delays (Patience), unless the connection to the
//      master broke: then only the promise counts.
//   3  Data from the master postpones that, like a heartbeat, but only up to Config::distance_max after the last real
//      message. A former master may still be sending a snapshot.
// Pure.
#pragma once

#include "consensus/parts/engine_state.h"
#include "consensus/parts/stamp.h"

namespace conclave::consensus {

class Following {
 public:
  // First event after a restart.
  void start() { bound_until_ = alive_until_ = engine_->now + engine_->config.election_timeout_min; }

  // That was heard last, whether its master is still followed or not.
  Ballot ballot() const { return ballot_; }
  ReplicaId master() const { return master_; }  // 0: nobody
  // The time of the master's last message.
  Instant heard_at() const { return heard_at_; }
  // The end of the lease promise.
  Instant bound_until() const { return bound_until_; }
  // Until then the master is taken to be alive.
  Instant alive_until() const { return alive_until_; }
  // Bound by a lease promise to another than `candidate`. `proof`: the ballot that gave its lease up for the candidate.
  bool bound_to_other(ReplicaId candidate, Ballot proof) const {
    return engine_->config.leases && engine_->now < bound_until_ && follows_other(candidate) &&
           !(proof && proof == ballot_);
  }
  // Takes another than `candidate` to be a master that is alive.
  bool content_with_other(ReplicaId candidate) const { return engine_->now < alive_until_ && follows_other(candidate); }

  // Nothing is known of a master any more; the lease promise stays.
  void forget() { master_ = ReplicaId(); }
  // The connection to the master broke: it may have died, and only the lease promise is left to it.
  void unreachable() { alive_until_ = bound_until_; }
  // For so long nothing was read that the master may have sent.
  void stood_still(Duration time) { alive_until_ = alive_until_ + time; }
  // A part of a long message has arrived from the master. Returns whether it counts.
  bool hear_data() {
    if (engine_->now >= heard_at_ + engine_->config.distance_max) return false;
    engine_->patience.heard(engine_->now);
    help_nobody_else();
    return true;
  }
  // Grants no pre-vote for another election timeout.
  void help_nobody_else() {
    alive_until_ =
        std::max(alive_until_, engine_->now + engine_->patience.added_to(engine_->config.election_timeout_min));
  }

 protected:
  explicit Following(EngineState& state) : engine_(&state) {}
  // A copy that belongs to another engine.
  Following(EngineState& state, const Following& other) : Following(other) { engine_ = &state; }
  Following(const Following&) = default;
  ~Following() = default;

  // The master of `ballot` speaks. True: it is another ballot than before.
  bool hear(Ballot ballot);
  // What is answered to a message with `stamp`.
  Stamp echo(Stamp stamp) const { return consensus::echo(stamp, engine_->distance.promise(engine_->config)); }
  void fold(StateFold& fold) const {
    fold.add(ballot_, master_);
    fold.remaining_exactly(bound_until_);
    fold.remaining_exactly(alive_until_);  // refusals tell it
    fold.remaining(master_ == ReplicaId() ? fold.now() : heard_at_ + engine_->config.distance_max);
  }

 private:
  bool follows_other(ReplicaId candidate) const { return master_ != candidate || candidate == ReplicaId(); }

  EngineState* engine_;
  Ballot ballot_;
  ReplicaId master_;
  Instant heard_at_;
  Instant bound_until_;
  Instant alive_until_;  // >= bound_until_
};

inline bool Following::hear(Ballot ballot) {
  master_ = ballot.replica;
  heard_at_ = engine_->now;
  bound_until_ = std::max(bound_until_, engine_->now + engine_->distance.promise(engine_->config));
  help_nobody_else();
  if (ballot == ballot_) {
    engine_->patience.heard(engine_->now);
    return false;
  }
  engine_->patience.listen(engine_->now);
  ballot_ = ballot;
  return true;
}

}  // namespace conclave::consensus
