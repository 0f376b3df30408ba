// What Raft and Zab have in common, whose replicas copy the log of a leader: the parts, and the changes of role between
// them. An engine adds its messages and decides who may be elected. Its `ServerState`, `Follower`, `Election` and
// `Leadership` derive from LogState, LogFollowing, LogCandidacy and LogLead. Pure; one thread.
#pragma once

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/log.h"
#include "consensus/parts/engine_base.h"
#include "consensus/parts/log/log_state.h"

namespace conclave::consensus {

template <class ServerState, class Follower, class Election, class Leadership>
class LogEngine : public EngineBase {
 public:
  void fold(StateFold& fold) const final {
    EngineBase::fold(fold);
    state_.fold(fold);
    follower_.fold(fold);
    election_.fold(fold, !leadership_);
    fold.add(leadership_ != nullptr);
    if (leadership_) leadership_->fold(fold);
  }

  EngineStatus status(Instant now) const override {
    EngineStatus out = EngineBase::status(now);
    const uint64_t missing = state_.owed > state_.log.last() ? state_.owed - state_.log.last() : 0;
    out.first_in_memory = state_.log.first();
    out.last = state_.log.last();
    out.cell_committed = std::max(follower_.leader_committed(), state_.log.committed());
    out.damaged = state_.owed == Index() ? 0 : std::max<size_t>(missing, 1);
    out.membership_firm = leadership_ && !state_.memberships.current().joint() &&
                          state_.memberships.current_index() <= state_.log.committed();
    return out;
  }

 protected:
  LogEngine(const RoleReasons& reasons, Config config, Recovered recovered)
      : EngineBase(reasons), state_(std::move(config), std::move(recovered)), follower_(state_), election_(state_) {
    consists_of(state_, follower_, election_);
  }
  // The parts refer to the state: those of the copy must refer to the copy's.
  LogEngine(const LogEngine& other)
      : EngineBase(other),
        state_(other.state_),
        follower_(state_, other.follower_),
        election_(state_, other.election_) {
    consists_of(state_, follower_, election_);
    if (other.leadership_) leadership_ = std::make_unique<Leadership>(state_, *other.leadership_);
  }

  // A later round was heard of: nothing of an earlier one is taken any more.
  void enter(uint64_t round, const char* reason) {
    if (round <= state_.promised.round) return;
    step_down(reason);
    follower_.forget();
    state_.enter(round);
  }

  // The leader of our round speaks.
  void follow(Ballot leader, Index committed, const Stamp& stamp) {
    state_.distance.set(stamp.distance);
    follower_.follow(leader, committed);
    election_.master_lives();
  }

  void step_down(const char* reason) final {
    if (leadership_) {
      log::info(state_.name, "stepping down as master",
                {{state_.words.round, leadership_->ballot().round}, {"why", reason}});
      end_lead(reason);
    } else if (election_.standing()) {
      state_.reason = reason;
      election_.rest(Duration{0}, state_.config.election_timeout_min);
    }
  }

  // Tells a candidate that is refused how long we are bound to a leader that lives.
  Duration retry_after() const {
    const bool bound = !leadership_ && state_.now < follower_.alive_until();
    return bound ? follower_.alive_until() - state_.now : state_.config.election_timeout_min;
  }

  HardState hard_state() const override { return state_.hard_state(); }

  void install(const SnapshotInstalled& snapshot) override {
    const bool kept = state_.install(snapshot);
    // A leader has all that is committed, so that this is none: a disk or a peer has lied.
    if (!kept && leadership_) step_down("an installed snapshot conflicts with this replica's log");
    if (!leadership_) follower_.jumped();
  }

  ServerState state_;
  Follower follower_;
  Election election_;
  std::unique_ptr<Leadership> leadership_;  // only while the lead is held

 private:
  Lead* lead() const final { return leadership_.get(); }
  void drop_lead() final { leadership_.reset(); }
  bool may_stand() const final { return state_.voter() && state_.owed == Index(); }
  Ballot ballot() const final { return state_.promised; }
  void release(Index upto) final { state_.release(upto); }
  void found(const std::vector<Member>& founders) final { state_.memberships.found(founders); }
  void persisted(uint64_t persist) final {
    state_.tail.persisted(persist);
    election_.persisted(persist);
  }
  void settle() final {
    if (election_.take_won()) leadership_ = std::make_unique<Leadership>(state_);
    if (leadership_) leadership_->advance_commit();
    give_out(state_.log);
    if (leadership_) leadership_->settle();
  }
};

}  // namespace conclave::consensus
