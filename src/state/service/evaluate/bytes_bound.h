// An upper bound on the encoded size of a change to nodes, found without encoding it. Pure.
#pragma once

#include <variant>

#include "base/overloaded.h"
#include "state/txn/transaction.h"

namespace conclave::state {

inline size_t bytes_bound(const Transaction& txn) {
  size_t bytes = 96;
  const auto add_acl = [&](const Acl& acl) {
    for (const AclEntry& entry : acl) bytes += entry.scheme.size() + entry.id.size() + 16;
  };
  for (const FactBody& fact : txn.facts) {
    bytes += 64;
    std::visit(Overloaded{[&](const CreateTxn& t) {
                            bytes += t.path.size() + t.data.size();
                            add_acl(t.acl);
                          },
                          [&](const DeleteTxn& t) { bytes += t.path.size(); },
                          [&](const SetDataTxn& t) { bytes += t.path.size() + t.data.size(); },
                          [&](const SetAclTxn& t) {
                            bytes += t.path.size();
                            add_acl(t.acl);
                          },
                          [&](const CheckTxn& t) { bytes += t.path.size(); },
                          [&](const AcquireLockTxn& t) { bytes += t.path.size(); },
                          [&](const ReleaseLockTxn& t) { bytes += t.path.size(); }, [](const auto&) {}},
               fact);
  }
  return bytes;
}

}  // namespace conclave::state
