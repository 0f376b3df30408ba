// Seeking the lead (PX-12: one distinguished proposer): asks whether others would promise (pre-vote), then prepares a
// ballot for all slots at once (phase 1, "Paxos Made Simple" section 3). When, and for how long, is told by
// consensus/parts/candidacy.h.
//
// Prepare leaves only when our own promise to its ballot is durable, so a ballot is never used twice. Pure.
#pragma once

#include <optional>

#include "consensus/parts/candidacy.h"
#include "consensus/paxos/acceptor_state.h"
#include "consensus/paxos/learner.h"
#include "consensus/paxos/parts/promise_set.h"

namespace conclave::paxos {

class Campaign final : public consensus::Candidacy {
 public:
  Campaign(AcceptorState& state, Learner& learner) : Candidacy(state), state_(state), learner_(learner) {}
  // A copy that belongs to another engine.
  Campaign(AcceptorState& state, Learner& learner, const Campaign& other)
      : Candidacy(state, other),
        state_(state),
        learner_(learner),
        attempt_(other.attempt_),
        promises_(other.promises_) {}

  bool standing() const override { return promises_.has_value(); }  // prepares a ballot
  void on(ReplicaId from, const PreVoteReply& reply);
  void on(ReplicaId from, const Promise& promise);
  // A part of what may be its promise has arrived.
  void promise_arrives(ReplicaId from);
  void persisted(uint64_t persist);
  // A quorum has promised: the promises, once.
  std::optional<PromiseSet> take_won();

  void fold(consensus::StateFold& fold, bool waits) const;

 private:
  void send_pre_votes() override;
  bool take_ballot() override;
  void send_requests() override;
  void timed_out() override;
  void stop_standing() override { promises_.reset(); }

  AcceptorState& state_;
  Learner& learner_;
  uint64_t attempt_ = 0;                // of pre-votes
  std::optional<PromiseSet> promises_;  // set while a ballot is prepared
};

}  // namespace conclave::paxos
