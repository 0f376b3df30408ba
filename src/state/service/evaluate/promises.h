// Promises of changes, and their decisions (PrepareRequest, DecideRequest), as facts that every release supports: a
// promise is a node, and its decision deletes that node, with or without the changes. Private to state/service. Pure
// except for the overlay.
#pragma once

#include <expected>
#include <vector>

#include "state/service/evaluate/held_nodes.h"
#include "state/service/evaluate/overlay.h"
#include "state/service/evaluate/planner.h"

namespace conclave::state {

class Promises {
 public:
  using Facts = std::expected<std::vector<FactBody>, Code>;

  Promises(const ServiceState& state, const Overlay& overlay) : held_(state), overlay_(overlay) {}

  const HeldNodes& held() const { return held_; }
  bool read_some(Budget& budget) { return held_.read_some(budget); }
  void proposed(const Transaction& txn) { held_.proposed(txn); }

  // The steps of a PrepareRequest, in this order. end_trial() may also come early.
  Code begin_trial(const PrepareRequest& prepare);
  // Plans the next change, which is to be rolled back.
  std::expected<FactBody, Code> try_next(const PrepareRequest& prepare, Planner& planner);
  // Returns true when the nodes of all changes are held.
  bool hold_some(const PrepareRequest& prepare, Budget& budget);
  // Makes the node of what was tried. The facts point to data here, until the next call.
  Facts promise(const PrepareRequest& prepare, Planner& planner);
  void end_trial() { held_.drop_ahead(); }

  // Returns the changes that a decision makes before it deletes the node. They are valid until the next request.
  std::expected<const MultiRequest*, Code> changes_of(const DecideRequest& decide, const Planner& planner);
  // Logs that they cannot be made, and returns the error for the client.
  static Code cannot_commit(const DecideRequest& decide, Code reason);

 private:
  Code check(const MultiRequest::Op& op, Zxid content) const;

  HeldNodes held_;
  const Overlay& overlay_;
  MultiRequest changes_;  // as they will be made
  size_t changes_held_ = 0;
  std::vector<CreateRequest> made_;  // the node of a promise, and directories that were missing
};

}  // namespace conclave::state
