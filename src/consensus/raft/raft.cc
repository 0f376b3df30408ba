#include "consensus/raft/raft.h"

#include <utility>

#include "base/plant.h"
#include "consensus/raft/engine.h"

namespace conclave::raft {

namespace {

constexpr consensus::RoleReasons kReasons{
    .master_silent = "heard nothing from the leader",
    .next_ballot = "the leader is starting a new term",
    .candidate = "requesting votes",
    .master = "the new leader has committed the first log entry of its term",
    .follower = "heard from a leader",
    .follower_of_nobody = "this replica voted for a candidate or learned of a later term"};

}  // namespace

std::unique_ptr<consensus::Engine> make_engine(consensus::Config config, consensus::Recovered recovered) {
  return std::make_unique<Raft>(std::move(config), std::move(recovered));
}

Raft::Raft(consensus::Config config, consensus::Recovered recovered)
    : LogEngine(kReasons, std::move(config), std::move(recovered)) {}

std::unique_ptr<consensus::Engine> Raft::clone() const {
  return std::unique_ptr<consensus::Engine>(new Raft(*this));
}

consensus::HardState Raft::hard_state() const {
  consensus::HardState state = state_.hard_state();
  if (state.promised.replica != ReplicaId() && CONCLAVE_PLANT(vote_not_persisted)) state.promised.replica = ReplicaId();
  return state;
}

void Raft::install(const consensus::SnapshotInstalled& snapshot) {
  enter(snapshot.ballot.round, "installed a snapshot of a later term");  // as after a restart
  LogEngine::install(snapshot);
}

void Raft::receive(ReplicaId from, Message message) {
  hear<RequestVote, Append, Committed, TimeoutNow>(from, decode(std::move(message)),
                                                   [&](auto said) { on(from, std::move(said)); });
}

// ---------------------------------------------------------------- elections (5.2, 5.4.1)

bool Raft::electable(ReplicaId candidate, const RequestVote& message) const {
  const bool free =
      message.ballot.round > state_.term() || state_.voted_for() == ReplicaId() || state_.voted_for() == candidate;
  const bool up_to_date = state_.log.behind(message.last_index, message.last_ballot) ||
                          CONCLAVE_PLANT(stale_log_elected) ||
                          (state_.config.witness && CONCLAVE_PLANT(witness_vouches_for_any_log));
  return (state_.owed == Index() || CONCLAVE_PLANT(votes_in_spite_of_loss)) && message.ballot.round >= state_.term() &&
         free && up_to_date;
}

Vote Raft::answer_to(const RequestVote& message, bool granted) const {
  return {.ballot = message.ballot,
          .pre = message.pre,
          .granted = granted,
          .term = state_.term(),
          .retry_after = retry_after(),
          .asked = message.asked};
}

void Raft::on(ReplicaId from, RequestVote&& message) {
  if (state_.memberships.abstains()) return;
  if (message.pre) {
    const bool granted = !content_with_other(from) && electable(from, message);
    state_.outbox.send(from, answer_to(message, granted));
    if (granted) election_.pre_voted_for(message);
    return;
  }
  const bool bound = bound_to_other(from, message.proof);
  // While a leader lives its followers take no term from another (6.2): no lease could be relied on.
  if (bound && message.ballot.round > state_.term()) return state_.outbox.send(from, answer_to(message, false));
  enter(message.ballot.round, message.proof ? "transferred leadership" : "voted in a later term");
  const bool granted = message.ballot.round == state_.term() && electable(from, message);
  if (!granted) return state_.outbox.send(from, answer_to(message, false));
  state_.promised.replica = from;
  if (!CONCLAVE_PLANT(voter_stands_too)) election_.master_lives();  // gives the candidate its time
  state_.outbox.send_when_durable(from, answer_to(message, true));
}

void Raft::on(ReplicaId from, Vote&& message) {
  if (message.term > state_.term() && !(message.pre && message.granted)) {
    return enter(message.term, "saw a later term");
  }
  election_.on(from, message);
}

void Raft::on(ReplicaId, HigherTerm&& message) {
  enter(message.term, "saw a later term");
}

void Raft::on(ReplicaId from, TimeoutNow&& message) {
  stand_for(from, message.ballot);
}

// ---------------------------------------------------------------- replication (5.3)

void Raft::on(ReplicaId from, Append&& message) {
  if (message.ballot.round < state_.term()) return state_.outbox.send(from, HigherTerm{.term = state_.term()});
  if (leadership_ && message.ballot.round == state_.term())
    return state_.log_drop(from,
                           "another replica sent log entries as leader of a term in which this replica is the leader");
  enter(message.ballot.round, "found a leader with a later term");
  if (election_.standing()) step_down("another replica was elected in this term");
  follow(message.ballot, message.committed, message.stamp);
  follower_.append(std::move(message));
}

void Raft::on(ReplicaId from, Appended&& message) {
  if (leadership_) leadership_->on(from, message);
}

void Raft::on(ReplicaId from, Conflict&& message) {
  if (leadership_) leadership_->on(from, message);
}

void Raft::on(ReplicaId from, Committed&& message) {
  if (follower_.master() == from && follower_.ballot() == message.ballot) follower_.told_committed(message.committed);
}

}  // namespace conclave::raft
