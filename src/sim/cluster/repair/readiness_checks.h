// Acts on the health checks as an operator's automation would, and reports when that goes wrong. One thread.
//
//   G1  A ready replica completes a read, a write, a new session and a lease.
//   G2  A replica that can be stopped is restarted. It must start, and G1 must hold without it.
//   G3  In a healthy cell, every replica is ready and can be stopped.
//
// Nothing is judged in the first seconds of a fault, which the cell needs to notice it. The end of a fault gives no
// such grace: a replica has to catch up before it says that it is ready.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string_view>

#include "base/random.h"
#include "health/report.h"
#include "sim/cluster/cell.h"

namespace conclave::sim {

class ReadinessChecks {
 public:
  explicit ReadinessChecks(Cell& cell);

  void observe();
  // The history checkers must leave these out.
  const std::set<SessionId>& sessions() const { return sessions_; }

 private:
  // A sequence of requests at one replica.
  struct Visit {
    uint64_t life = 0;
    Instant began;
    SessionId session;
    size_t step = 0;
    bool has_failed = false;
  };

  bool is_reachable(ReplicaId id);
  health::CellReport ask_all();
  bool has_new_fault(Instant since) const;
  bool is_healthy() const;
  void check_all_say_yes(const health::CellReport& reports);
  void restart_one(const health::CellReport& reports);
  void check_restart();
  void visit(ReplicaId id);
  void take_step(ReplicaId id, const std::shared_ptr<Visit>& visit);
  void check_visits();
  void write_while_one_is_down();
  void report(std::string what) { cell_.findings().add("readiness", std::move(what)); }

  Cell& cell_;
  Random random_;
  Instant next_round_{0};
  std::optional<health::CellReport> before_;  // of the previous round
  std::map<ReplicaId, std::shared_ptr<Visit>> visits_;
  std::set<SessionId> sessions_;
  std::optional<ReplicaId> restarting_;
  Instant restarted_at_{0};
};

}  // namespace conclave::sim
