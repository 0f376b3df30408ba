#include "consensus/parts/candidacy.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"

namespace conclave::consensus {

void Candidacy::rest(Duration low, Duration high) {
  asking_ = hurries_ = false;
  stop_standing();
  deadline_ = engine_->now + engine_->random_between(low, high);
}

void Candidacy::give_up() {
  rest(kJitter, engine_->distance.added_to(engine_->config.election_timeout_min));
}

void Candidacy::master_lives() {
  gave_way_ = false;
  const auto [low, high] = engine_->distance.silence(engine_->config);
  rest(engine_->patience.added_to(low), engine_->patience.added_to(high));
}

void Candidacy::master_unreachable(Instant bound_until) {
  if (standing()) return;
  const Instant free_at = std::max(bound_until, engine_->now);
  if (!std::exchange(hurries_, true)) timeout_at_ = deadline_;
  hurry_until_ = free_at + engine_->patience.added_to(engine_->distance.added_to(kHurryMax));
  deadline_ = std::min(deadline_, free_at + jitter());
}

void Candidacy::limit_hurry() {
  if (!hurries_ || standing() || engine_->now < hurry_until_ || engine_->now >= timeout_at_) return;
  asking_ = hurries_ = false;
  deadline_ = timeout_at_;
}

void Candidacy::ask_pre_votes() {
  asking_ = true;
  grants_.reset();
  grants_.set(engine_->config.self.value);
  send_pre_votes();
  const Duration heartbeat = engine_->config.heartbeat;
  deadline_ = engine_->now + engine_->distance.added_to(engine_->random_between(heartbeat, heartbeat * 3));
  if (engine_->quorum().reached(grants_)) stand();
}

void Candidacy::granted(ReplicaId by) {
  grants_.set(by.value);
  if (engine_->quorum().reached(grants_)) stand();
}

// Somebody hears a master that we do not, or will for a while.
void Candidacy::refused(Duration retry_after) {
  const Duration wait = std::min(retry_after, engine_->distance.added_to(engine_->config.election_timeout_max));
  deadline_ = std::min(deadline_, engine_->now + wait + jitter());
}

void Candidacy::give_way() {
  if (!asking_ || gave_way_) return;
  CONCLAVE_PROBE("candidacy.gives-way");
  gave_way_ = true;
  // The pre-vote travels there and the request back: asking again before would undo both attempts.
  const Duration heartbeat = engine_->config.heartbeat;
  rest(engine_->distance.added_to(heartbeat), engine_->distance.added_to(heartbeat * 2));
}

void Candidacy::stand(Ballot proof) {
  asking_ = gave_way_ = false;
  proof_ = proof;
  if (!take_ballot()) return give_up();
  engine_->outbox.persist_hard_state();
  own_persist_ = engine_->outbox.persist_number();
  wait_for(answers_max());
  ask();
}

void Candidacy::ask() {
  resend_at_ = engine_->now + engine_->patience.added_to(engine_->distance.added_to(engine_->config.heartbeat * 2));
  send_requests();
}

void Candidacy::tick() {
  if (!standing()) return;
  if (engine_->now >= give_up_at_) return timed_out();
  if (engine_->now >= resend_at_) ask();
}

void Candidacy::went_unanswered() {
  engine_->patience.late(answers_max());
  give_up();
}

Duration Candidacy::answers_max() const {
  return engine_->patience.added_to(engine_->distance.added_to(engine_->config.election_timeout_max));
}

void Candidacy::fold(StateFold& fold, bool waits) const {
  fold.add(asking_, standing(), hurries_, gave_way_);
  if (asking_) {
    for (const ReplicaId id : engine_->quorum().voters()) fold.add(grants_.test(id.value));
  }
  if (standing()) {
    fold.add(proof_, engine_->outbox.persists_ahead(own_persist_));
    fold.remaining(resend_at_);
    fold.remaining(give_up_at_);
  } else if (waits) {
    fold.remaining(deadline_);
    if (hurries_ && hurry_until_ < timeout_at_) {
      fold.remaining(hurry_until_);
      fold.remaining(timeout_at_);
    }
  }
}

}  // namespace conclave::consensus
