// Applies the transactions of committed log entries to the state, in slices: while a replica serves, while it heals,
// and at its start. Loop thread only.
#pragma once

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "base/work/budget.h"
#include "consensus/api/entry.h"
#include "state/service/service.h"
#include "state/txn/batch.h"

namespace conclave::replica {

class EntryApplier {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    virtual bool needs_outcome(const state::RequestTag& origin) const = 0;
    // `bytes` is the size of the transaction, and `complete` the last entry that is wholly applied. Returns false if
    // the next transaction has to wait. It may take the outcome.
    virtual bool on_applied(state::Applied& applied, size_t bytes, Index complete) = 0;
  };

  explicit EntryApplier(state::Service& service, Listener* listener = nullptr)
      : service_(service), listener_(listener) {}

  // Returns false if it must be called again with the same entry. It may overdraw the budget by two slices, so that
  // ordinary entries are applied in one step. Other kinds of entries are only checked. After an error the replica must
  // stop, because a newer release has written the entry.
  Result<bool> apply(const consensus::Entry& entry, int64_t slice, Budget& budget);

  // The state lies between two log indexes, so it can have no snapshot and no digest to compare.
  bool is_within_entry() const { return transaction_.has_value(); }
  // Returns the number of transactions in the entry that was just completed. Any other entry counts as one.
  size_t transactions() const { return transactions_; }
  // Gives up the current entry, after the state was replaced.
  void reset();

 private:
  void begin_transaction();
  bool finish_transaction(Index index);

  state::Service& service_;
  Listener* const listener_;
  Blob payload_;
  state::BatchReader batch_;
  std::optional<state::TransactionReader> transaction_;
  size_t transaction_bytes_ = 0;
  size_t transactions_ = 0;
};

// Returns an error if this release cannot read the membership in the entry.
Result<> check_membership(const consensus::Entry& entry);

}  // namespace conclave::replica
