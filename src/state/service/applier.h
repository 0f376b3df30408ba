// Applies one transaction to the state: facts in, changed nodes, outcomes and events out. It accepts every transaction
// that an Evaluator made; a fact that does not fit the state asserts. Private to state/service. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "state/service/service_state.h"

namespace conclave::state {

class Applier {
 public:
  Applier(ServiceState& state, const Transaction& txn, Applied* applied, Outcomes outcomes = Outcomes::all)
      : state_(state),
        txn_(txn),
        applied_(*applied),
        has_outcomes_(outcomes == Outcomes::all || txn.call.number != 0) {}

  void run();
  // Frees compacted keys, so that the state does not grow while some are left: the master has admitted a transaction by
  // what it had freed itself, and a replay runs faster than any background job. Frees `at_least` versions if the budget
  // allows. Returns false if it must be called again before the transaction.
  static bool make_room(ServiceState& state, size_t at_least, Budget& budget);
  // Applies a slice of a fact of the keyspace ahead of run(). Returns true when it is complete.
  static bool prepare(ServiceState& state, const KeysTxn& fact, Budget& budget);
  // Whether all facts of the transaction are of the kinds that the next function takes.
  static bool can_slice(const Transaction& txn);
  // Applies a slice of a multi ahead of run(). Returns true when it is complete.
  static bool prepare_multi(ServiceState& state, const Transaction& txn, Budget& budget);

 private:
  void finish_multi();
  void apply(const EpochStartTxn& fact);
  void apply(const CreateTxn& fact);
  void apply(const DeleteTxn& fact);
  void apply(const SetDataTxn& fact);
  void apply(const SetAclTxn& fact);
  void apply(const CheckTxn& fact);
  void apply(const CreateSessionTxn& fact);
  void apply(const MoveSessionTxn& fact);
  void apply(const CloseSessionTxn& fact);
  void apply(const AcquireLockTxn& fact);
  void apply(const ReleaseLockTxn& fact);
  void apply(const KeysTxn& fact);
  void apply(const CellTxn& fact);

  void remove(const DeleteTxn& fact);
  void release_lock(std::string_view path, LockHolder holder);
  void outcome(OpKind kind, std::string_view path, const Node* with_stat = nullptr);
  void event(NodeEventKind kind, std::string_view path, const Node& node);
  // Keeps the figures of the quota that covers `path` (DataTree.updateQuotaStat).
  void charge_quota(std::string_view path, int64_t bytes, int64_t nodes);
  // A new figures node starts with the subtree as it is (DataTree.updateQuotaForPath).
  void count_subtree(std::string_view subtree);

  ServiceState& state_;
  const Transaction& txn_;
  Applied& applied_;
  const bool has_outcomes_;
};

}  // namespace conclave::state
