// What the tests of state/service share: a service with its master in one object, and short spellings. Test code only.
#pragma once

#include <deque>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "state/service/evaluate/evaluator.h"
#include "state/service/service.h"
#include "state/txn/testing/stored.h"

namespace conclave::state::testing {

inline const Acl kOpen = {{kAllPermissions, "world", "anyone"}};
inline const SessionId kClient{0x100000000000001};
inline const Bytes kPassword = "0123456789abcdef";

// A cell of one replica. `lag` transactions stay proposed but not applied.
class Cell {
 public:
  explicit Cell(EvaluatorSettings settings = {}, size_t lag = 0)
      : settings_(settings), lag_(lag), evaluator(std::make_unique<Evaluator>(service, Epoch(1), settings)) {
    run({SessionId(), {}, EpochStartRequest{}});
  }

  // Evaluates and, as far as the lag allows, applies. The outcome of a refusal, or of the transaction's application.
  Outcome run(const Request& request) {
    auto result = evaluator->evaluate(request, {now_ms, origin});
    refused = std::holds_alternative<Refusal>(result);
    if (refused) {
      last_refusal = std::get<Refusal>(result);
      return last_refusal.outcome;
    }
    last_ = proposed_.emplace_back(std::get<Transaction>(result));
    while (proposed_.size() > lag_) apply_one();
    return last_applied.outcome;
  }
  void apply_one() {
    applied_ = std::move(proposed_.front());
    proposed_.pop_front();
    last_applied = service.apply(applied_.txn);
    evaluator->on_applied(applied_.txn.zxid);
  }
  void apply_all() {
    while (!proposed_.empty()) apply_one();
  }
  // As the client's session.
  template <class Body>
  Outcome client(Body body, Identities who = {}) {
    return run({kClient, std::move(who), std::move(body)});
  }
  void open(SessionId id = kClient) { run({SessionId(), {}, CreateSessionRequest{id, kPassword, 4000}}); }
  Code create(const std::string& path, NodeKind kind = NodeKind::persistent, Bytes data = {}) {
    return client(CreateRequest{.path = path, .data = std::move(data), .acl = kOpen, .kind = kind}).code;
  }
  Stat stat(const std::string& path) { return service.stat(path, {}).value(); }
  Bytes data(const std::string& path) { return Bytes(service.get(path, {{"super", ""}}).value().data); }

  // A new master takes over on what is applied.
  void next_epoch() {
    apply_all();
    const Epoch epoch(service.last_zxid().epoch().value + 1);
    evaluator = std::make_unique<Evaluator>(service, epoch, settings_);
    run({SessionId(), {}, EpochStartRequest{}});
  }

  Service service;

 private:
  EvaluatorSettings settings_;
  size_t lag_;
  std::deque<Stored> proposed_;
  Stored last_;
  Stored applied_;  // last_applied tells of its paths

 public:
  std::unique_ptr<Evaluator> evaluator;
  int64_t now_ms = 1000;
  RequestTag origin{ReplicaId(1), 7, 1};
  bool refused = false;
  Refusal last_refusal;
  const Transaction& last_transaction = last_.txn;
  Applied last_applied;
};

inline Bytes snapshot_of(SnapshotCursor& cursor, size_t chunk = 1 << 16) {
  Bytes out;
  while (cursor.next(chunk, &out)) {
  }
  return out;
}

}  // namespace conclave::state::testing
