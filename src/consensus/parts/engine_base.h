// What an engine does around its protocol: keeps the time, tells its parts when the machine stood still, gives events
// to the lead or refuses them, lets go of a lead that is lost, seeks one when a master is silent for too long, gives
// out what is committed, and reports role and figures. What messages say, when something is decided and what must be
// durable before it is said stand in the engines. Pure; one thread.
#pragma once

#include <type_traits>
#include <utility>
#include <variant>

#include "base/result.h"
#include "consensus/api/engine.h"
#include "consensus/parts/candidacy.h"
#include "consensus/parts/engine_state.h"
#include "consensus/parts/following.h"
#include "consensus/parts/lead.h"

namespace conclave::consensus {

// Reasons for a change of role, in the words of the engine's paper.
struct RoleReasons {
  const char* master_silent;  // "heard nothing from the leader"
  const char* next_ballot;    // a master transfers the lead to itself
  const char* candidate;
  const char* master;
  const char* follower;  // of somebody
  const char* follower_of_nobody;
};

class EngineBase : public Engine {
 public:
  Output step(const Event& event) final;
  // Without what the log and the engine alone can tell.
  EngineStatus status(Instant now) const override;

 protected:
  explicit EngineBase(const RoleReasons& reasons) : reasons_(&reasons) {}
  // Of a copy too: its parts are its own. Belongs into every constructor.
  void consists_of(EngineState& state, Following& following, Candidacy& candidacy) {
    engine_ = &state;
    following_ = &following;
    candidacy_ = &candidacy;
  }
  EngineBase(const EngineBase&) = default;

  void fold(StateFold& fold) const override;

  // Gives the lead up, if it is held: refuses the reads that wait for it.
  void end_lead(const char* reason);
  // What `log` holds committed and was not given out yet.
  template <class Log>
  void give_out(const Log& log);
  // Gives a message to `on`. Those of the types `Own` must come from the replica whose ballot they name.
  template <class... Own, class Body, class On>
  void hear(ReplicaId from, Result<Body> said, On on);

  // --- what candidates are answered by
  // Another than `candidate` has the lead and lives, as far as is known here.
  bool content_with_other(ReplicaId candidate) const {
    return lead() ? lead()->live() : following_->content_with_other(candidate);
  }
  // A lease stands against `candidate`: our own, or one that was promised to another. `proof`: the ballot that gave its
  // lease up for the candidate.
  bool bound_to_other(ReplicaId candidate, Ballot proof) const {
    return lead() ? lead()->lease().valid(engine_->now) : following_->bound_to_other(candidate, proof);
  }
  // "Stand now", says the master of `master`, which gave its lease up for this.
  void stand_for(ReplicaId from, Ballot master);

  // --- what the engine adds
  virtual Lead* lead() const = 0;  // nullptr: it is not held
  virtual void drop_lead() = 0;
  // Ends a lead or a candidacy.
  virtual void step_down(const char* reason) = 0;
  virtual bool may_stand() const = 0;
  // That this replica has promised or voted for last.
  virtual Ballot ballot() const = 0;
  virtual HardState hard_state() const = 0;
  virtual void receive(ReplicaId from, Message message) = 0;
  virtual void persisted(uint64_t persist) = 0;
  virtual void release(Index upto) = 0;
  // REQUIRES: above what is committed.
  virtual void install(const SnapshotInstalled& snapshot) = 0;
  virtual void found(const std::vector<Member>& founders) = 0;
  // Only Multi-Paxos sends entries to others than its followers: in promises, and when it is asked for them.
  virtual void link_busy(const LinkBusy& /*link*/) {}
  virtual void answer_request(const EntriesRead& /*read*/) {}
  // After every event: what is decided by now, and what follows from it.
  virtual void settle() = 0;

 private:
  void on(const Tick&);
  void on(const MessageReceived& event);
  void on(const Propose& event);
  void on(const ReadBarrier& event);
  void on(const TransferLead& event);
  void on(const Persisted& event);
  void on(const Applied&) {}
  void on(const Release& event) { release(std::min(event.upto, engine_->given)); }
  void on(const SnapshotInstalled& event) {
    if (event.index > engine_->committed()) install(event);
  }
  void on(const PeerHint& event);
  void on(const Founded& event) { found(event.members); }
  void on(const EntriesRead& event);
  void on(const LinkBusy& event);
  void on(const LinkBacklog& event);

  void start();
  void stood_still(Duration time);
  RoleChange current_role() const;
  void report_role();

  const RoleReasons* reasons_;
  EngineState* engine_ = nullptr;
  Following* following_ = nullptr;
  Candidacy* candidacy_ = nullptr;
  RoleChange reported_;
  bool started_ = false;
  Instant hint_at_;  // when the committed hint was last written for its own sake
};

template <class Log>
void EngineBase::give_out(const Log& log) {
  while (engine_->given < log.committed()) {
    engine_->given = engine_->given.next();
    const Entry& entry = *log.at(engine_->given);
    if (lead()) lead()->given_out(entry);
    engine_->outbox.output().committed.push_back(entry);
  }
}

template <class... Own, class Body, class On>
void EngineBase::hear(ReplicaId from, Result<Body> said, On on) {
  if (!said) return engine_->log_drop(from, said.error().message);
  std::visit(
      [&]<class M>(M& message) {
        if constexpr ((std::is_same_v<M, Own> || ...)) {
          if (message.ballot.replica != from)
            return engine_->log_drop(
                from, "the message carries a ballot (term) that belongs to a replica other than its sender");
        }
        on(std::move(message));
      },
      *said);
}

}  // namespace conclave::consensus
