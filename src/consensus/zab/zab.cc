#include "consensus/zab/zab.h"

#include <utility>

#include "base/plant.h"
#include "consensus/zab/engine.h"

namespace conclave::zab {

namespace {

constexpr consensus::RoleReasons kReasons{.master_silent = "heard nothing from the leader",
                                          .next_ballot = "the leader is starting a new epoch",
                                          .candidate = "proposing a new epoch",
                                          .master = "a majority has synchronized with this leader",
                                          .follower = "heard from a leader",
                                          .follower_of_nobody = "this replica accepted or saw a later epoch"};

}  // namespace

std::unique_ptr<consensus::Engine> make_engine(consensus::Config config, consensus::Recovered recovered) {
  return std::make_unique<Zab>(std::move(config), std::move(recovered));
}

Zab::Zab(consensus::Config config, consensus::Recovered recovered)
    : LogEngine(kReasons, std::move(config), std::move(recovered)) {}

std::unique_ptr<consensus::Engine> Zab::clone() const {
  return std::unique_ptr<consensus::Engine>(new Zab(*this));
}

void Zab::install(const consensus::SnapshotInstalled& snapshot) {
  enter(snapshot.ballot.round, "installed a snapshot of a later epoch");  // as after a restart
  LogEngine::install(snapshot);
  if (election_.standing() && snapshot.ballot.round == state_.accepted())
    step_down("another replica is already the leader of this epoch");
}

void Zab::receive(ReplicaId from, Message message) {
  hear<Notification, NewEpoch, Proposals, Commit, LeadNow>(from, decode(std::move(message)),
                                                           [&](auto said) { on(from, std::move(said)); });
}

// ---------------------------------------------------------------- election and discovery

bool Zab::electable(const Ballot& ballot, const Age& history) const {
  const bool free =
      ballot.round > state_.accepted() || state_.accepted_of() == ReplicaId() || state_.accepted_of() == ballot.replica;
  return state_.owed == Index() && ballot.round >= state_.accepted() && free &&
         (state_.behind(history) || CONCLAVE_PLANT(newer_history_left_behind) ||
          (state_.config.witness && CONCLAVE_PLANT(witness_vouches_for_any_log)));
}

void Zab::on(ReplicaId from, Notification&& message) {
  if (state_.memberships.abstains()) return;
  const bool granted = !content_with_other(from) && electable(message.ballot, message.history);
  state_.outbox.send(from, Vote{.ballot = message.ballot,
                                .granted = granted,
                                .accepted = state_.accepted(),
                                .retry_after = retry_after(),
                                .asked = message.asked});
  if (granted) election_.voted_for(from, message.history);
}

void Zab::on(ReplicaId from, Vote&& message) {
  if (!message.granted && message.accepted > state_.accepted()) {
    return enter(message.accepted, "saw a later epoch");
  }
  election_.on(from, message);
}

void Zab::on(ReplicaId from, NewEpoch&& message) {
  if (state_.memberships.abstains()) return;
  const auto answer = [&](bool granted) {
    return EpochAccepted{.ballot = message.ballot, .granted = granted, .accepted = state_.accepted()};
  };
  // While a leader lives its followers accept no other epoch: no lease could be relied on.
  if (message.ballot.round > state_.accepted() && bound_to_other(from, message.proof)) {
    return state_.outbox.send(from, answer(false));
  }
  enter(message.ballot.round, message.proof ? "transferred leadership" : "accepted a later epoch");
  if (!electable(message.ballot, message.history)) return state_.outbox.send(from, answer(false));
  state_.promised.replica = from;
  election_.master_lives();  // gives the leader to be its time
  state_.outbox.send_when_durable(from, answer(true));
}

void Zab::on(ReplicaId from, EpochAccepted&& message) {
  if (message.accepted > state_.accepted()) return enter(message.accepted, "saw a later epoch");
  election_.on(from, message);
}

void Zab::on(ReplicaId, HigherEpoch&& message) {
  enter(message.accepted, "saw a later epoch");
}

void Zab::on(ReplicaId from, LeadNow&& message) {
  stand_for(from, message.ballot);
}

// ---------------------------------------------------------------- synchronisation and broadcast

void Zab::on(ReplicaId from, Proposals&& message) {
  if (message.ballot.round < state_.accepted())
    return state_.outbox.send(from, HigherEpoch{.accepted = state_.accepted()});
  if (leadership_ && message.ballot.round == state_.accepted()) {
    return state_.log_drop(from,
                           "another replica sent proposals as leader of an epoch in which this replica is the leader");
  }
  enter(message.ballot.round, "found a leader with a later epoch");
  if (election_.standing()) step_down("another replica is already the leader of this epoch");
  follow(message.ballot, message.committed, message.stamp);
  follower_.take(std::move(message));
}

void Zab::on(ReplicaId from, Ack&& message) {
  if (leadership_) leadership_->on(from, message);
}

void Zab::on(ReplicaId from, Mismatch&& message) {
  if (leadership_) leadership_->on(from, message);
}

void Zab::on(ReplicaId from, Commit&& message) {
  if (follower_.master() == from && follower_.ballot() == message.ballot) follower_.told_committed(message.committed);
}

consensus::EngineStatus Zab::status(Instant now) const {
  consensus::EngineStatus out = LogEngine::status(now);
  out.membership_firm = out.membership_firm && leadership_->serves();
  return out;
}

}  // namespace conclave::zab
