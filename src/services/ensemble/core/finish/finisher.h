// The leader's side of turning an ensemble into a cell. Loop thread only; no I/O of its own.
//
//   checking   Every server reports whether it could run as a replica. Clients notice nothing.
//   pausing    Every server holds back new requests. Its report follows all requests that it has sent before.
//   draining   The leader waits until every voter has every transaction on disk.
//   proposed   The plan is the last transaction. The migration is permanent once it is committed.
//
// Invariants:
//   C1  When the plan is proposed, every voter has the state before it on disk, so the plan is all that it may lack.
//   C2  An attempt that fails before that has changed nothing, and the servers resume.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "services/ensemble/core/finish/plan.h"
#include "wire/zookeeper/finish.h"

namespace conclave::ensemble {

class FinisherPorts {
 public:
  virtual ~FinisherPorts() = default;
  // Proposes the step, and returns its zxid. Finisher::advance() must be called after `timeout` at the latest.
  virtual Zxid announce(FinishStep step, Duration timeout) = 0;
  // The servers of the ensemble's list, and those that are in sync. Both include the leader.
  virtual std::set<int64_t> listed_servers() const = 0;
  virtual std::set<int64_t> synced_servers() const = 0;
  // Returns whether everything proposed is applied here, and is on the disks of all voters.
  virtual bool is_drained() const = 0;
  virtual void propose_plan() = 0;
};

class Finisher {
 public:
  static constexpr Duration kCheckTimeout = Duration::seconds(5);
  static constexpr Duration kPauseTimeout = Duration::seconds(2);
  static constexpr Duration kRetryAfter = Duration::seconds(5);

  // `finishes_unasked`: it tries whenever all servers are in sync, and succeeds if they all agree to that.
  Finisher(int64_t self, bool finishes_unasked, FinisherPorts& ports)
      : self_(self), finishes_unasked_(finishes_unasked), ports_(ports) {}

  wire::zookeeper::FinishStatus request(wire::zookeeper::FinishAction action, Instant now);
  void on_report(int64_t server, Readiness readiness);
  // Call it after anything has happened.
  void advance(Instant now);
  // Nothing may be proposed any more.
  bool has_proposed() const { return phase_ == Phase::proposed; }

 private:
  enum class Phase { idle, checking, pausing, draining, proposed };
  enum class Goal { check, finish, finish_if_all_agree };

  void begin(Goal goal, Instant now);
  void announce(FinishStep step, Phase phase, Duration timeout, Instant now);
  void end(const std::vector<std::string>& problems, Instant now);
  std::vector<std::string> absent_servers() const;
  std::vector<std::string> problems_in_reports() const;

  const int64_t self_;
  const bool finishes_unasked_;
  FinisherPorts& ports_;
  Phase phase_ = Phase::idle;
  Goal goal_ = Goal::check;
  Zxid step_;
  Instant deadline_, retry_at_;
  std::set<int64_t> asked_;
  std::map<int64_t, Readiness> reports_;
  wire::zookeeper::FinishStatus last_{.stage = wire::zookeeper::FinishStage::leader};  // the result, while idle
};

}  // namespace conclave::ensemble
