// The leader's side of copying a log, the same in Raft and Zab: it sends each follower what that one lacks, goes back
// to where their logs agree, and takes one change of membership at a time. The engine adds its messages, and decides
// when an entry is committed and when the leader begins to serve.
//
//   1  The leader never changes or removes an entry of its log.
//   2  A membership is proposed only when the one before it is committed.
// Pure.
#pragma once

#include <vector>

#include "consensus/parts/lead.h"
#include "consensus/parts/log/log_state.h"

namespace conclave::consensus {

class LogLead : public Lead {
 public:
  void read(uint64_t token) final;
  void tick() final {
    beat();
    feed();
  }
  const char* lost() const final;
  void settle() final;

 protected:
  // "My log is yours up to `received`, and on my disk up to `durable`."
  struct Copied {
    Index received;
    Index durable;
    Stamp stamp;
    bool abstains = false;
  };
  // "I do not have your entry at prev_index." The hint is the follower's last entry at or below it whose round is not
  // above that of the leader's: no later one of the follower's can be in the leader's log below prev_index.
  struct Differs {
    Index prev_index;
    Index hint_index;
    uint64_t hint_round = 0;
    Stamp stamp;
    bool abstains = false;
  };

  LogLead(LogState& state, Ballot ballot);
  // A copy that belongs to another engine.
  LogLead(LogState& state, const LogLead& other) : Lead(state, other), server_(state), parted_(other.parted_) {}

  // Answers of a follower, under our ballot. False: the sender is no peer, or has entries that we do not have.
  bool copied(ReplicaId from, const Copied& answer);
  void differs(ReplicaId from, const Differs& answer);

  void append(EntryKind kind, std::vector<Blob> payloads) final;
  // How far this server, self or a peer, has our log on its disk.
  Index durable_at(ReplicaId id) const;

  void fold(StateFold& fold) const {
    Lead::fold(fold);
    fold.add(parted_);
  }

  // --- what the engine adds
  // `entries` follow the one at `prev`. Without any it is a heartbeat, which asks whether the follower has that one.
  virtual void send_entries(ReplicaId to, Index prev, Ballot prev_ballot, std::vector<Entry> entries) = 0;
  // Tells how far the log is committed, and nothing else.
  virtual void tell_committed(ReplicaId to) = 0;

 private:
  Index last() const final { return server_.log.last(); }
  bool may_propose() const final { return serves(); }
  bool takes(const Blob& payload) final;
  void pump(ReplicaId to, Progress& peer) final;
  void send_old_entries(ReplicaId to, Ballot before, std::vector<Entry> entries) final;
  void send_heartbeat(ReplicaId to, const Progress& peer) final;
  void send_committed(ReplicaId to, const Progress& peer) final {
    if (peer.placed()) tell_committed(to);
  }
  void follow_membership();

  LogState& server_;
  Index parted_;  // the newest membership after which former peers were left alone
};

}  // namespace conclave::consensus
