// The lead of one term, from the election to its loss: what is committed, and when it serves. How followers get the log
// is told by consensus/parts/log/log_lead.h, and what every master does by consensus/parts/lead.h.
//
//   1  The leader never changes or removes an entry of its log (leader append-only).
//   2  It commits by counting only up to entries of its own term; what is below is committed with them (5.4.2,
//      figure 8).
//   3  It serves from when the no-op with which its term began is committed: everything committed before is known
//      then (E4, dissertation 6.4).
// Pure.
#pragma once

#include <vector>

#include "consensus/parts/log/log_lead.h"
#include "consensus/raft/server_state.h"

namespace conclave::raft {

class Leadership final : public consensus::LogLead {
 public:
  // REQUIRES: elected in state.term.
  explicit Leadership(ServerState& state);
  // A copy that belongs to another engine.
  Leadership(ServerState& state, const Leadership& other)
      : LogLead(state, other), state_(state), first_own_(other.first_own_) {}

  bool serves() const override { return state_.given >= first_own_; }
  void on(ReplicaId from, const Appended& message);
  void on(ReplicaId from, const Conflict& message);
  // Moves the commit index as far as the majority allows.
  void advance_commit();

  void fold(consensus::StateFold& fold) const {
    LogLead::fold(fold);
    fold.add(first_own_);
  }

 private:
  // AppendEntries.
  void send_entries(ReplicaId to, Index prev, Ballot prev_ballot, std::vector<Entry> entries) override;
  void tell_committed(ReplicaId to) override {
    state_.outbox.send_behind_entries(to, Committed{.ballot = ballot(), .committed = state_.log.committed()});
  }
  void send_stand(ReplicaId to) override { state_.outbox.send(to, TimeoutNow{.ballot = ballot()}); }

  ServerState& state_;
  Index first_own_;  // the no-op with which this term began
};

}  // namespace conclave::raft
