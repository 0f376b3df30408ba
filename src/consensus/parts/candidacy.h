// Seeking the lead, as far as engines do it alike: waits for a silent master, asks the voters whether they would help
// (pre-vote), then stands under the next ballot and asks until a quorum has answered or the time is over. What is asked
// for, votes or promises, and when it suffices is the engine's.
//
//   1  Nothing durable and nobody else changes before a quorum granted the pre-vote, except in a transfer of the lead.
//   2  Requests leave only when it is durable here that this replica stands under their ballot: none is used twice.
//   3  Times are drawn at random, so that candidates who began together separate.
// Pure.
#pragma once

#include "consensus/parts/engine_state.h"

namespace conclave::consensus {

class Candidacy {
 public:
  Candidacy& operator=(const Candidacy&) = delete;

  // A candidate: it asks for the lead itself, not whether it might.
  virtual bool standing() const = 0;

  // Gives up what is under way and begins again at some time in [low, high] from now at the earliest.
  void rest(Duration low, Duration high);
  // The same after an attempt that failed.
  void give_up();
  // A master lives, or another candidate is to have its time: wait a full election timeout.
  void master_lives();
  // The connection to the master broke; `bound_until` is when our lease promise to it ends.
  void master_unreachable(Instant bound_until);
  // Nobody has to be heard of first: the master is taken to be dead.
  bool hurries() const { return hurries_; }
  // A broken connection overrides the election timeout for kHurryMax. After that, if no quorum has answered, the
  // replica waits for the rest of its timeout.
  void limit_hurry();
  // For so long no answer was read, nor any sign of life.
  void stood_still(Duration time) {
    deadline_ = deadline_ + time;
    give_up_at_ = give_up_at_ + time;
  }
  // True: the time to begin (again) has come.
  bool due() const { return engine_->now >= deadline_; }

  virtual void ask_pre_votes();
  // `proof`: of a transfer, the ballot whose master gave its lease up for this.
  void stand(Ballot proof = {});
  // Asks again those who may not have heard, and gives up an attempt that takes too long.
  void tick();

 protected:
  explicit Candidacy(EngineState& state) : engine_(&state) {}
  // A copy that belongs to another engine.
  Candidacy(EngineState& state, const Candidacy& other) : Candidacy(other) { engine_ = &state; }
  Candidacy(const Candidacy&) = default;
  ~Candidacy() = default;

  bool asking() const { return asking_; }  // for pre-votes
  // A pre-vote was granted, or refused by somebody who says when to ask again.
  void granted(ReplicaId by);
  void refused(Duration retry_after);
  // Another one got our pre-vote, with more to offer. Of two who ask at once one waits, or both would stand; but only
  // once, for the other one may see no majority.
  void give_way();
  // Nobody answered in time: the next attempt waits longer.
  void went_unanswered();
  // How long a candidate waits for answers.
  Duration answers_max() const;
  // Answers are waited for until then.
  void wait_for(Duration time) { give_up_at_ = engine_->now + time; }
  Ballot proof() const { return proof_; }
  // Is it durable, with `persist`, that we stand?
  bool stands_durably(uint64_t persist) const { return own_persist_ <= persist; }
  // `waits`: no lead is held, so that the deadline counts.
  void fold(StateFold& fold, bool waits) const;

  // What the engine does:
  virtual void send_pre_votes() = 0;
  // Takes the next ballot for its own. False: none is left.
  virtual bool take_ballot() = 0;
  // To those who have not answered yet.
  virtual void send_requests() = 0;
  virtual void timed_out() = 0;
  virtual void stop_standing() = 0;

 private:
  Duration jitter() { return engine_->random_between(Duration{0}, engine_->distance.added_to(kJitter)); }
  void ask();

  static constexpr Duration kJitter = Duration::millis(30);  // separates who lost the same master at the same moment
  static constexpr Duration kHurryMax = Duration::seconds(1);

  EngineState* engine_;
  Instant deadline_;
  Instant hurry_until_;  // valid while hurries_ is set
  Instant timeout_at_;   // the deadline before the connection broke; valid while hurries_ is set
  bool asking_ = false;
  bool hurries_ = false;
  bool gave_way_ = false;  // since it stood or followed last
  ReplicaSet grants_;      // pre-votes
  Ballot proof_;
  uint64_t own_persist_ = 0;
  Instant resend_at_;
  Instant give_up_at_;
};

}  // namespace conclave::consensus
