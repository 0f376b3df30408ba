// A list of changes that is planned and encoded over several turns of the event loop: a multi, or a transaction that is
// being prepared or committed. Its edits of the overlay stay open meanwhile. Pure.
#pragma once

#include <optional>
#include <span>
#include <utility>

#include "base/work/budget.h"
#include "state/service/evaluate/evaluator.h"
#include "state/service/evaluate/overlay.h"
#include "state/service/evaluate/planner.h"
#include "state/txn/in_parts.h"

namespace conclave::state {

constexpr size_t kOperationCost = 3 * cost::kUpdate / 2;

class LongMulti {
 public:
  // The caller will add() `more` facts after those of `changes`, whose operations must stay in place.
  LongMulti(const Request& request, const MultiRequest& changes, size_t more, Transaction head, Overlay& overlay,
            const EvaluatorSettings& settings)
      : asker{.session = request.session, .identities = request.identities},
        txn(std::move(head)),
        planner(overlay, settings, asker, txn),
        ops_(changes.ops),
        bytes_max_(settings.transaction_bytes_max) {
    constexpr size_t kUsualFactBytes = 64;
    txn.multi = true;
    txn.facts.reserve(ops_.size() + more);
    encoded.reserve(ops_.size() * kUsualFactBytes);
    encode_multi_head(txn, ops_.size() + more, &encoded);
    overlay.begin();
    overlay.reserve(ops_.size() + 1);
  }

  // Calls `plan(op)` for the next operations. An error belongs to the operation that follows those in `txn`.
  template <class Plan>
  Code plan_some(Budget& budget, Plan plan) {
    while (!is_planned() && !budget.is_spent()) {
      auto fact = plan(ops_[txn.facts.size()]);
      if (!fact) return fact.error();
      const size_t before = encoded.size();
      add(*std::move(fact));
      budget.spend(kOperationCost + encoded.size() - before);
    }
    return Code::ok;
  }
  void add(FactBody fact) {
    if (!is_too_large()) encode_fact(fact, &encoded);
    txn.facts.push_back(std::move(fact));
  }

  bool is_planned() const { return txn.facts.size() >= ops_.size(); }
  // If it is, `encoded` may be incomplete.
  bool is_too_large() const { return encoded.size() > bytes_max_; }

  const Request asker;  // without the body
  Transaction txn;
  Planner planner;
  Bytes encoded;
  std::optional<Refusal> refusal;  // It is returned when the edits are undone.

 private:
  std::span<const MultiRequest::Op> ops_;
  size_t bytes_max_;
};

}  // namespace conclave::state
