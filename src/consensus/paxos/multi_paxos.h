// The engine: routes each message to the part it concerns and owns the changes of role between them. What it does
// beyond its protocol stands in consensus/parts/engine_base.h.
//
//   Follower    acceptor; follows a master and its lease
//   Learner     what is chosen
//   Campaign    pre-vote and phase 1
//   Mastership  the lead of one ballot: learn, synchronise, serve (PX-13); exists only while the lead is held
//
// Pure; one thread.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "consensus/parts/engine_base.h"
#include "consensus/paxos/acceptor_state.h"
#include "consensus/paxos/campaign.h"
#include "consensus/paxos/follower.h"
#include "consensus/paxos/learner.h"
#include "consensus/paxos/mastership.h"

namespace conclave::paxos {

class MultiPaxos final : public consensus::EngineBase {
 public:
  MultiPaxos(consensus::Config config, consensus::Recovered recovered);
  consensus::EngineStatus status(Instant now) const override;
  std::unique_ptr<consensus::Engine> clone() const override;
  void fold(consensus::StateFold& fold) const override;

 private:
  MultiPaxos(const MultiPaxos& other);

  consensus::Lead* lead() const override { return mastership_.get(); }
  void drop_lead() override { mastership_.reset(); }
  void step_down(const char* reason) override;
  // A witness need not: a candidate learns its log from its promise.
  bool may_stand() const override { return state_.voter() && state_.damaged.empty() && !state_.config.witness; }
  Ballot ballot() const override { return state_.promised; }
  consensus::HardState hard_state() const override;
  void receive(ReplicaId from, Message message) override;
  void persisted(uint64_t persist) override;
  void release(Index upto) override { state_.release(upto); }
  void install(const consensus::SnapshotInstalled& snapshot) override;
  void found(const std::vector<consensus::Member>& founders) override;
  void link_busy(const consensus::LinkBusy& link) override;
  void answer_request(const consensus::EntriesRead& read) override;
  void settle() override;

  void on(ReplicaId from, PreVote&& message);
  void on(ReplicaId from, PreVoteReply&& message);
  void on(ReplicaId from, Prepare&& message);
  void on(ReplicaId from, Promise&& message);
  void on(ReplicaId from, Accept&& message);
  void on(ReplicaId from, Accepted&& message);
  void on(ReplicaId from, Nack&& message);
  void on(ReplicaId from, Heartbeat&& message);
  void on(ReplicaId from, HeartbeatAck&& message);
  void on(ReplicaId from, Learn&& message);
  void on(ReplicaId from, Learned&& message);
  void on(ReplicaId from, Chosen&& message);
  void on(ReplicaId from, TransferNow&& message);

  // A message of the master of `ballot`. False: its ballot is too low; it was told so.
  bool heed(ReplicaId from, Ballot ballot, const Stamp& stamp);
  bool may_promise() const;

  AcceptorState state_;
  Learner learner_;
  Follower follower_;
  Campaign campaign_;
  std::unique_ptr<Mastership> mastership_;
  std::optional<Instant> snapshot_at_;  // when a snapshot was last asked for in answer to Learn
};

}  // namespace conclave::paxos
