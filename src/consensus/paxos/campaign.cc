#include "consensus/paxos/campaign.h"

#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "consensus/paxos/parts/ballots.h"

namespace conclave::paxos {

void Campaign::send_pre_votes() {
  ++attempt_;
  state_.for_each_voter(
      [&](ReplicaId id) { state_.outbox.send(id, PreVote{.attempt = attempt_, .asked = state_.now}); });
}

void Campaign::on(ReplicaId from, const PreVoteReply& reply) {
  state_.saw(reply.promised);
  state_.distance.answered(reply.asked, state_.now);
  if (!asking() || reply.attempt != attempt_) return;
  if (reply.granted) return granted(from);
  // What it knows to be chosen is of use all the same.
  if (reply.committed > state_.log.committed()) learner_.ask(from);
  refused(reply.retry_after);
}

bool Campaign::take_ballot() {
  const uint64_t round = std::max(state_.round_seen, state_.promised.round);
  if (!has_next_ballot(state_.config.self, round)) {
    log::error("paxos", "cannot start an election: the ballot (term) numbers are exhausted", {{"round", round}});
    return false;
  }
  Ballot ballot = next_ballot(state_.config.self, round);
  if (CONCLAVE_PLANT(rounds_shared)) ballot.round = round + 1;
  state_.promised = ballot;
  state_.saw(ballot);
  promises_.emplace(ballot, state_.log.committed().next());
  log::info("paxos", "starting an election", {{"ballot", to_string(ballot)}, {"transfer", proof() ? "yes" : "no"}});
  return true;
}

void Campaign::send_requests() {
  state_.for_each_voter([&](ReplicaId id) {
    if (promises_->complete().test(id.value)) return;
    state_.outbox.send_when_durable(
        id, Prepare{.ballot = promises_->ballot(), .from_index = promises_->from(), .proof = proof()});
  });
}

void Campaign::timed_out() {
  CONCLAVE_PROBE("paxos.campaign-times-out");
  state_.reason = "the election timed out without a quorum";
  // Witnesses do not answer a candidate that is behind their logs, and those who promised wait for this one.
  // So it has to catch up.
  if (promises_ && promises_->committed() > state_.log.committed()) {
    learner_.ask(promises_->who_committed(promises_->committed()).front());
  }
  went_unanswered();
}

void Campaign::on(ReplicaId from, const Promise& promise) {
  if (promises_ && !promises_->add(from, promise))
    state_.log_drop(from, "a Paxos Promise message has log entries too far beyond its sender's commit index");
}

void Campaign::promise_arrives(ReplicaId from) {
  if (promises_ && state_.quorum().is_voter(from) && !promises_->complete().test(from.value)) wait_for(answers_max());
}

void Campaign::persisted(uint64_t persist) {
  if (!promises_ || !stands_durably(persist) || promises_->complete().test(state_.config.self.value)) return;
  const SlotLog& log = state_.log;
  Promise own{.ballot = promises_->ballot(),
              .committed = log.committed(),
              .covers_from = promises_->from(),
              .covers_to = kEnd,
              .entries = {}};
  for (Index i = log.committed().next(); i <= log.last(); i = i.next()) {
    if (const Entry* entry = log.at(i)) own.entries.push_back(*entry);
  }
  promises_->add(state_.config.self, own);
}

std::optional<PromiseSet> Campaign::take_won() {
  if (!promises_ || !state_.quorum().reached(promises_->complete())) return std::nullopt;
  return std::exchange(promises_, std::nullopt);
}

void Campaign::fold(consensus::StateFold& fold, bool waits) const {
  Candidacy::fold(fold, waits);
  fold.add(attempt_);
  if (promises_) promises_->fold(fold);
}

}  // namespace conclave::paxos
