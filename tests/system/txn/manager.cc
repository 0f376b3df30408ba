#include "manager.h"

#include <thread>
#include <utility>

namespace conclave::transfers {
namespace {

constexpr Duration kSettleTimeout = Duration::seconds(1);

class CellTransaction final : public GlobalTransaction {
 public:
  CellTransaction(const blocking::Client& client, Steps& steps, Duration timeout)
      : client_(client), steps_(steps), transaction_(client, {.timeout = timeout}) {}

  const std::string& name() const override { return transaction_.name(); }
  Result<> enlist(Bank& bank, const Change& change) override {
    auto participant = bank.participant(change);
    if (!participant) return std::unexpected(std::move(participant.error()));
    return transaction_.enlist(steps_.follow(*std::move(participant)));
  }
  txn::Ended commit() override {
    txn::Ended ended = transaction_.commit();
    while (ended.outcome == txn::Outcome::undecided) {
      const auto settled = txn::settle(client_, name(), {}, {.timeout = kSettleTimeout});
      if (settled) ended.outcome = *settled;
    }
    return ended;
  }
  void roll_back() override { transaction_.roll_back(); }

 private:
  const blocking::Client& client_;
  Steps& steps_;
  txn::Transaction transaction_;
};

class CellManager final : public Manager {
 public:
  CellManager(std::shared_ptr<blocking::Client> client, Steps& steps, Duration timeout)
      : steps_(steps), client_(std::move(client)), timeout_(timeout) {}
  std::unique_ptr<GlobalTransaction> begin() override {
    return std::make_unique<CellTransaction>(*client_, steps_, timeout_);
  }

 private:
  Steps& steps_;
  const std::shared_ptr<blocking::Client> client_;
  const Duration timeout_;
};

class SingleCommits final : public GlobalTransaction {
 public:
  const std::string& name() const override { return name_; }
  Result<> enlist(Bank& bank, const Change& /*change*/) override {
    banks_.push_back(&bank);
    return bank.run("BEGIN");
  }
  txn::Ended commit() override { return end("COMMIT"); }
  void roll_back() override { end("ROLLBACK"); }

 private:
  // At both at once, as the managers do it.
  txn::Ended end(const std::string& how) {
    std::vector<Result<>> results(banks_.size());
    {
      std::vector<std::jthread> others;
      for (size_t i = 1; i < banks_.size(); ++i) others.emplace_back([&, i] { results[i] = banks_[i]->run(how); });
      results[0] = banks_[0]->run(how);
    }
    for (const Result<>& result : results) {
      if (!result) return {.outcome = txn::Outcome::undecided, .why = result.error().message};
    }
    return {.outcome = txn::Outcome::committed, .everywhere = true};
  }

  const std::string name_ = txn::random_digits(txn::kTransactionDigits);
  std::vector<Bank*> banks_;
};

class NoManager final : public Manager {
 public:
  std::unique_ptr<GlobalTransaction> begin() override { return std::make_unique<SingleCommits>(); }
};

}  // namespace

std::unique_ptr<Manager> cell_manager(std::shared_ptr<blocking::Client> client, Steps& steps, Duration timeout) {
  return std::make_unique<CellManager>(std::move(client), steps, timeout);
}

std::unique_ptr<Manager> no_manager() {
  return std::make_unique<NoManager>();
}

}  // namespace conclave::transfers
