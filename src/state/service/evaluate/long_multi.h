// A multi that is planned and encoded over several turns of the event loop. Its edits of the overlay stay open
// meanwhile. Pure.
#pragma once

#include <expected>
#include <optional>
#include <span>
#include <utility>
#include <variant>

#include "base/work/budget.h"
#include "state/service/evaluate/evaluator.h"
#include "state/service/evaluate/overlay.h"
#include "state/service/evaluate/planner.h"
#include "state/txn/in_parts.h"

namespace conclave::state {

constexpr size_t kOperationCost = 3 * cost::kUpdate / 2;

class LongMulti {
 public:
  LongMulti(const Request& request, Transaction head, Overlay& overlay, const EvaluatorSettings& settings)
      : txn(std::move(head)),
        ops_(std::get<MultiRequest>(request.body).ops),
        asker_{.session = request.session, .identities = request.identities},
        planner_(overlay, settings, asker_, txn) {
    constexpr size_t kUsualFactBytes = 64;
    txn.facts.reserve(ops_.size());
    encoded.reserve(ops_.size() * kUsualFactBytes);
    encode_multi_head(txn, ops_.size(), &encoded);
    overlay.begin();
    overlay.reserve(ops_.size() + 1);
  }

  bool is_for(const MultiRequest& multi) const { return multi.ops.data() == ops_.data(); }

  // Returns true after the last operation, or the error of the operation that follows those in `txn`.
  std::expected<bool, Code> plan_some(Budget& budget, size_t bytes_max) {
    while (txn.facts.size() < ops_.size()) {
      if (budget.is_spent()) return false;
      auto fact = std::visit([this](const auto& op) { return planner_.plan(op); }, ops_[txn.facts.size()]);
      if (!fact) return std::unexpected(fact.error());
      const size_t before = encoded.size();
      if (before <= bytes_max) encode_fact(*fact, &encoded);  // A longer transaction will be refused.
      budget.spend(kOperationCost + encoded.size() - before);
      txn.facts.push_back(*std::move(fact));
    }
    return true;
  }

  Transaction txn;
  Bytes encoded;
  std::optional<Refusal> refusal;  // It is returned when the edits are undone.

 private:
  std::span<const MultiRequest::Op> ops_;
  Request asker_;  // without the body
  Planner planner_;
};

}  // namespace conclave::state
