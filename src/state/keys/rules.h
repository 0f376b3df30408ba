// What a transaction must be like, and which rights it needs, whatever the keys are. Pure.
#pragma once

#include <cstddef>

#include "state/keys/code.h"
#include "state/keys/operations.h"
#include "state/keys/users.h"

namespace conclave::keys {

// The default limit on compares, and on operations in a branch. A nested transaction has what its parent's longest list
// leaves of them.
inline constexpr size_t kOperationsMax = 128;
// Of compares and operations together, at all levels.
inline constexpr size_t kOperationsInAllMax = 10'000;

// Keys are given, options fit together, the lists are not too long, and no branch writes a key twice.
Code check_form(const TxnRequest& txn, size_t operations_max = kOperationsMax);
// No branch has a put or a deletion.
bool only_reads(const TxnRequest& txn);
// It has ranges, and all of them accept a state that may be old.
bool is_serializable(const TxnRequest& txn);
// The caller may do all that any branch does to keys. REQUIRES: admitted.
bool is_permitted(const TxnRequest& txn, const Users& users, const Caller& caller);

// Calls `visit(const Operation&)` for every operation of both branches, nested ones too, until it returns false.
template <class Visit>
bool all_operations(const TxnRequest& txn, const Visit& visit) {
  for (const auto* const branch : {&txn.success, &txn.failure}) {
    for (const Operation& operation : *branch) {
      const auto* const nested = std::get_if<TxnRequest>(&operation.request);
      if (!visit(operation) || (nested != nullptr && !all_operations(*nested, visit))) return false;
    }
  }
  return true;
}

}  // namespace conclave::keys
