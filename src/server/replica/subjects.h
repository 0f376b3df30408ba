// What the description of a transaction (state/txn/text.h) names, so that the console can decide who may read it. Pure.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include "base/overloaded.h"
#include "state/txn/transaction.h"

namespace conclave::server {

struct Subjects {
  std::vector<std::string> paths;  // of nodes
  bool keyspace = false;           // keys, users or roles of the etcd v3 API
};

// A new kind of fact without a path does not compile until it is listed here.
inline Subjects subjects_of(const state::Transaction& txn) {
  Subjects subjects;
  const Overloaded note{[](const state::EpochStartTxn&) {},
                        [](const state::CellTxn&) {},
                        [](const state::CreateSessionTxn&) {},
                        [](const state::MoveSessionTxn&) {},
                        [](const state::CloseSessionTxn&) {},  // its description only counts the nodes
                        [&](const state::KeysTxn&) { subjects.keyspace = true; },
                        [&](const auto& fact) { subjects.paths.push_back(fact.path); }};
  for (const state::FactBody& fact : txn.facts) std::visit(note, fact);
  return subjects;
}

}  // namespace conclave::server
