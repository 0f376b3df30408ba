// The distinguished proposer of one ballot, from the quorum of promises to the loss of the lead. It passes through the
// stages of PX-13 in order, never back:
//   learn        what was chosen before and is not known here, from those who know;
//   synchronise  propose again, under our ballot, for every slot above: the value of the highest-numbered accepted
//                proposal, a no-op where none was told (P2c; "Paxos Made Simple" section 3);
//   serve        take proposals and read barriers.
// What every master does is told by consensus/parts/lead.h.
//
//   1  Every entry above log.committed(), up to the last slot proposed, carries our ballot from the stage
//      synchronise on.
//   2  Stage serve begins only when every slot that may have been chosen before is committed (E4, B25).
//   3  Nothing is proposed behind a membership before that is chosen, nor before a quorum of it has promised.
//   4  A master that cannot learn within an election timeout asks a voter that knows more to take over.
// Pure.
#pragma once

#include <map>
#include <vector>

#include "consensus/parts/lead.h"
#include "consensus/paxos/acceptor_state.h"
#include "consensus/paxos/learner.h"
#include "consensus/paxos/parts/promise_set.h"

namespace conclave::paxos {

using consensus::Progress;

enum class Stage : uint8_t { learn, synchronise, serve };

class Mastership final : public consensus::Lead {
 public:
  Mastership(AcceptorState& state, Learner& learner, PromiseSet promises);
  // A copy that belongs to another engine.
  Mastership(AcceptorState& state, Learner& learner, const Mastership& other);

  bool serves() const override { return stage_ == Stage::serve; }
  void read(uint64_t token) override;
  void on(ReplicaId from, const Promise& message);
  void on(ReplicaId from, const Accepted& message);
  void on(ReplicaId from, const HeartbeatAck& message);
  // `from` answered a Learn of ours; the learner has taken it in.
  void taught(ReplicaId from);
  void link_busy(const consensus::LinkBusy& link) override;
  void tick() override;
  void stood_still(Duration time) override;
  const char* lost() const override;

  // Goes on to the next stage if it can.
  void settle() override;
  void given_out(const Entry& entry) override;
  // The state jumped by a snapshot. `to_other_members`: it has brought another membership.
  void jumped(bool to_other_members);
  // Does a quorum of the membership that counts know for good that it does? Only then can it do without those that
  // left.
  bool membership_firm() const;

  void fold(consensus::StateFold& fold) const;

 private:
  void ask_teacher();
  void wait_to_learn();
  void wait_to_ask();
  void give_way_to_teacher();
  bool votes(ReplicaId peer) const { return state_.quorum().is_voter(peer) && !abstains(peer); }
  void send_entries(ReplicaId to, std::vector<Entry> entries);
  void synchronise();
  void propose_again();
  void ask_promise(ReplicaId acceptor);
  void ask_promises();
  // Do acceptors that promised know more to be chosen than we do? They tell it when asked, not in their promises.
  bool behind() const { return state_.log.committed() < promises_.committed(); }
  // Has a quorum of the membership that counts promised?
  bool has_promises() const { return state_.quorum().reached(promises_.complete()); }
  // Is a membership proposed and not chosen yet?
  bool changing() const { return change_ > state_.log.committed(); }
  // Is everything up to `upto` durable at a quorum of these?
  bool held_by(const consensus::Quorum& quorum, Index upto) const;
  void follow_membership();
  void propose_all(std::vector<Entry> entries);
  void append_noops_to(Index last);

  Index last() const override { return proposed_; }
  bool may_propose() const override {
    return serves() && !changing() && !behind() && has_promises() && proposed_ >= promises_.last();
  }
  // If only promises are missing they are asked for.
  bool takes(const Blob& payload) override;
  void append(consensus::EntryKind kind, std::vector<Blob> payloads) override;
  void pump(ReplicaId to, Progress& peer) override;
  void send_old_entries(ReplicaId to, Ballot /*before*/, std::vector<Entry> entries) override {
    send_entries(to, std::move(entries));
  }
  void send_heartbeat(ReplicaId to, const Progress& peer) override;
  void send_committed(ReplicaId to, const Progress& peer) override;
  void send_stand(ReplicaId to) override { state_.outbox.send(to, TransferNow{.ballot = ballot()}); }

  AcceptorState& state_;
  Learner& learner_;
  PromiseSet promises_;
  Stage stage_ = Stage::learn;
  Index first_own_ = kEnd;               // first slot proposed under our ballot
  Index proposed_;                       // last one; kept up with what is committed before there is any
  Index change_;                         // the last one with a membership
  consensus::ReplicaSet asked_;          // for a promise, as master
  std::map<ReplicaId, Index> noted_by_;  // what their disks know to be chosen
  size_t teacher_ = 0;
  Instant ask_at_;  // while behind(), as the next
  Instant learn_by_;
  Instant give_way_at_;  // in the stage learn
};

}  // namespace conclave::paxos
