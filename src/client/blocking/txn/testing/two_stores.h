// For tests: transactions and recoveries over two stores in memory, in virtual time.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "client/blocking/testing/staged.h"
#include "client/blocking/txn/recovery.h"
#include "client/blocking/txn/testing/fake_database.h"
#include "client/blocking/txn/transaction.h"

namespace conclave::txn {

class TwoStoresTest : public blocking::StagedTest {
 protected:
  // A transaction over both stores.
  std::unique_ptr<Transaction> begin(Options options = {}) {
    auto transaction = std::make_unique<Transaction>(*a, std::move(options));
    for (FakeStore* store : {&alice, &bob}) {
      const auto in = transaction->enlist(std::make_unique<FakeParticipant>(*store));
      EXPECT_TRUE(in) << in.error().message;
    }
    return transaction;
  }
  std::unique_ptr<Recovery> recovery(const std::vector<FakeStore*>& stores, RecoveryOptions options = {}) {
    std::vector<std::unique_ptr<Database>> databases;
    databases.reserve(stores.size());
    for (FakeStore* store : stores) databases.push_back(std::make_unique<FakeDatabase>(*store));
    return std::make_unique<Recovery>(*b, std::move(databases), std::move(options));
  }
  static RecoveryReport round(const std::unique_ptr<Recovery>& recovery) {
    auto report = recovery->round();
    EXPECT_TRUE(report);
    return report ? *std::move(report) : RecoveryReport();
  }
  std::vector<std::string> records() {
    settle();
    return Ledger(*b).list().value();
  }
  // How all that was prepared at a store has ended.
  static std::vector<Decision> ends(const FakeStore& store) {
    std::vector<Decision> states;
    states.reserve(store.ended.size());
    for (const auto& [name, state] : store.ended) states.push_back(state);
    return states;
  }

  FakeStore alice{"alice"}, bob{"bob"};
};

}  // namespace conclave::txn
