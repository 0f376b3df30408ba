// The lead of one epoch, from the moment when a majority has accepted it to its loss: when its history is committed,
// and what is broadcast behind it. How followers get the log is told by consensus/parts/log/log_lead.h, and what every
// master does by consensus/parts/lead.h.
//
//   1  The leader never changes or removes an entry of its log.
//   2  The history with which the epoch began is committed when a majority is in step with it, and not before: copies
//      that others have from elsewhere count for nothing (ZK-25, ZK-26). Then the leader serves (E4).
//   3  Behind it an entry is committed, with all before it, when a majority in step has it on disk (ZK-21, ZK-22).
// Pure.
#pragma once

#include <vector>

#include "consensus/parts/log/log_lead.h"
#include "consensus/zab/server_state.h"

namespace conclave::zab {

class Leadership final : public consensus::LogLead {
 public:
  // REQUIRES: a majority accepted state.promised, which is ours.
  explicit Leadership(ServerState& state);
  // A copy that belongs to another engine.
  Leadership(ServerState& state, const Leadership& other)
      : LogLead(state, other),
        state_(state),
        history_(other.history_),
        in_step_(other.in_step_),
        synchronised_(other.synchronised_) {}

  bool serves() const override { return synchronised_ && state_.given >= history_; }
  void on(ReplicaId from, const Ack& message);
  void on(ReplicaId from, const Mismatch& message);
  // Moves the commit index as far as the majority allows.
  void advance_commit();

  void fold(consensus::StateFold& fold) const;

 private:
  // Proposals.
  void send_entries(ReplicaId to, Index prev, Ballot prev_ballot, std::vector<Entry> entries) override;
  void tell_committed(ReplicaId to) override {
    state_.outbox.send_behind_entries(to, Commit{.ballot = ballot(), .committed = state_.log.committed()});
  }
  void send_stand(ReplicaId to) override { state_.outbox.send(to, LeadNow{.ballot = ballot()}); }
  bool ready_to_vote(ReplicaId id) const override { return in_step(id) && LogLead::ready_to_vote(id); }
  // Is that server in step, as far as is known?
  bool in_step(ReplicaId id) const;

  ServerState& state_;
  Index history_;                  // the last entry with which this epoch began
  consensus::ReplicaSet in_step_;  // of the others
  bool synchronised_ = false;      // a majority was in step
};

}  // namespace conclave::zab
