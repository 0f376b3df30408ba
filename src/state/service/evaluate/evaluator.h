// The master's part of the state: turns requests into facts against the applied state plus an overlay of the
// transactions that are proposed and not yet applied (the speculative view). Exists, with its overlay, for one
// mastership. Loop thread only; no clock.
#pragma once

#include <functional>
#include <limits>
#include <memory>
#include <string_view>
#include <variant>

#include "base/work/budget.h"
#include "state/service/service.h"

namespace conclave::keys {
class LeaseClock;
}  // namespace conclave::keys

namespace conclave::state {

// Limits and switches that decide what is let into the log. They are the master's own: once in the log, a fact applies
// everywhere whatever the settings there.
struct EvaluatorSettings {
  static constexpr size_t kNoLimit = std::numeric_limits<size_t>::max();
  // A snapshot visits the ancestors of a changed node, and released replicas do that by recursion.
  static constexpr size_t kPathDepthMax = 32'768;

  size_t transaction_bytes_max = 1 << 20;  // encoded; a larger fact is refused at the proposal
  size_t closing_bytes_max = 96 << 10;     // what a closed session owns goes in several transactions if it is more
  // Paths of the locks that a session may hold: a master of an earlier release gives them up in one transaction.
  size_t lock_bytes_max = 16 << 20;
  // Of Service::counted_bytes(). A request that would make the state larger than this, or a subtree larger than its
  // SubtreeLimit, is refused with quota_exceeded. Decisions and the cell's own writes are never refused, and sessions
  // only when they alone take a quarter of this. With a limit of 0, overwriting is refused too.
  size_t state_bytes_max = kNoLimit;
  // If set, it replaces state_bytes_max: the memory of a container can be resized while the server runs.
  std::function<size_t()> state_bytes_max_now = nullptr;
  // Told of each such refusal, with the name of the SubtreeLimit, or an empty one. May be null.
  std::function<void(std::string_view limit)> on_limit = nullptr;
  size_t multi_ops_max = kNoLimit;
  size_t path_bytes_max = kNoLimit;
  size_t path_depth_max = kPathDepthMax;
  bool enforce_quota = false;  // ZooKeeper's enforceQuota
  bool extended_types = true;  // TTL nodes allowed
  bool skip_acl = false;
  // ACL schemes by which no client of this cell can authenticate. Only the super user may put them into an ACL.
  std::vector<std::string> disabled_schemes = {};
  uint64_t calls_unanswered_max = 1024;  // numbers that a session may be ahead of what it has acknowledged
  // The counter of a zxid from which epoch_nearly_exhausted() holds; beyond its 32 bits nothing is let in.
  uint32_t epoch_counter_high = 0xFFF0'0000;

  size_t state_limit() const { return state_bytes_max_now ? state_bytes_max_now() : state_bytes_max; }
};

// The request changes nothing (an error, or a check that holds): the reply waits until `after` is applied where the
// client is, since the answer depends on it.
struct Refusal {
  Outcome outcome;
  Zxid after;
};

// Asked before a transaction that changes nodes or locks becomes part of the speculative view (ADR 12). What promised
// changes hold is not asked about, but waits for their end.
class Admission {
 public:
  virtual ~Admission() = default;
  // False: not now. It leaves no trace; whoever asked evaluates the request again later.
  virtual bool admits(const Transaction& txn) = 0;
};
struct NotAdmitted {
  std::string until_gone = {};  // evaluate it again when there is no such node any more; empty: when Admission says so
  // Instead: the budget is spent. Evaluate it again with `continues`, before any other request that changes keys.
  // A multi begins with the first such call, and its operations must stay at their address from then on. It starts over
  // if another request is evaluated in between.
  bool is_unfinished = false;
};

struct EvaluateContext {
  int64_t time_ms = 0;  // the master's wall clock
  RequestTag origin;
  Admission* admission = nullptr;           // null: everything is admitted
  keys::LeaseClock* lease_clock = nullptr;  // null: no time passes for the leases of the keyspace
  Budget* budget = nullptr;                 // for multis and searches in the keyspace; null: it is unlimited
  bool continues = false;
  Bytes* encoded = nullptr;  // receives the encoded transaction of a multi that was evaluated in slices
};

class Evaluator {
 public:
  // Starts epoch `epoch` on top of what `service` has applied. REQUIRES: every chosen entry of earlier epochs is
  // applied; epoch > service.last_zxid().epoch(). The first request must be EpochStartRequest.
  Evaluator(const Service& service, Epoch epoch, EvaluatorSettings settings);
  ~Evaluator();
  // Reads the transactions that earlier masters have prepared, and returns true after the last one. The first request
  // after EpochStartRequest reads whatever is left, in one step.
  bool catch_up(Budget& budget);

  // Pure but for the overlay: a returned transaction is part of the speculative view from then on and must be proposed,
  // in order. It points to data in the request, and of promises here: good until the next call. Sequence numbers,
  // versions, times and session closings are decided here. A CloseSessionRequest whose transaction does not close the
  // session is to be evaluated again once that is applied, and nothing else of the session before: it owns too much to
  // go at once.
  std::variant<Transaction, Refusal, NotAdmitted> evaluate(const Request& request, const EvaluateContext& context);
  void evaluate(const Request&&, const EvaluateContext&) = delete;  // the transaction would point to what is gone

  // Renews an etcd lease and returns its TTL, if that needs no transaction and depends on none that is unapplied.
  // Otherwise it returns 0. It may be called while a request is unfinished.
  int64_t renew_settled_lease(int64_t lease, keys::LeaseClock& clock) const;

  // Call after service.apply of one of our transactions: its overlay records are dropped.
  void on_applied(Zxid zxid);
  // Drops the records that on_applied() has left of a large transaction. Call it regularly.
  void tidy(Budget& budget);

  Zxid last_proposed() const;
  // True when the counter is so near its end that the master must take a new epoch (decisions.md: zxid roll-over).
  bool epoch_nearly_exhausted() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace conclave::state
