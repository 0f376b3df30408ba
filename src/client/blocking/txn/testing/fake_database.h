// For tests: a database in memory that can be lost, and whose connections can be.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "client/blocking/txn/participant.h"

namespace conclave::txn {

struct FakeStore {
  explicit FakeStore(std::string its_name) : name(std::move(its_name)) {}

  const std::string name;
  std::string run;                        // of the server
  std::mutex mutex;                       // of all that follows
  std::set<std::string> prepared;         // names of branches
  std::map<std::string, Decision> ended;  // those that were prepared
  bool answers = true;                    // false: every call fails
  std::set<std::string> held;             // by the connections that have prepared them, as MariaDB has it
  std::set<std::string> abandoned;        // by those connections
  std::function<void()> on_recovery;      // before it answers a recovery
  std::function<void()> on_recovery_end;  // before it ends a branch for a recovery
  std::function<void()> on_prepare;       // when it has prepared
  bool refuses = false;                   // to prepare
  bool breaks_after_prepare = false;      // the connection
  std::atomic<bool> interrupted = false;
};

class FakeParticipant final : public Participant {
 public:
  explicit FakeParticipant(FakeStore& store) : store_(store) {}

  Result<std::string> begin(const Branch& branch) override {
    const std::lock_guard lock(store_.mutex);
    if (!store_.answers) return lost();
    name_ = name_of(branch);
    return store_.name;
  }
  std::string run() const override { return store_.run; }
  Result<> prepare() override {
    {
      const std::lock_guard lock(store_.mutex);
      if (!store_.answers) return lost();
      if (store_.refuses) return fail(ErrorKind::invalid_argument, "refused");
      store_.prepared.insert(name_);
      broken_ = store_.breaks_after_prepare;
    }
    if (store_.on_prepare) store_.on_prepare();
    return {};
  }
  Result<> end(Decision decision) override {
    const std::lock_guard lock(store_.mutex);
    if (!store_.answers || broken_) return lost();
    if (store_.prepared.erase(name_) > 0) store_.ended[name_] = decision;
    return {};
  }
  void let_go() override {
    const std::lock_guard lock(store_.mutex);
    store_.held.erase(name_);
  }
  void interrupt() override { store_.interrupted = true; }

 private:
  static std::unexpected<Error> lost() { return fail(ErrorKind::unavailable, "the connection is lost"); }

  FakeStore& store_;
  std::string name_;
  bool broken_ = false;
};

class FakeDatabase final : public Database {
 public:
  explicit FakeDatabase(FakeStore& store) : store_(store) {}

  Result<std::string> name() override {
    if (store_.on_recovery) store_.on_recovery();
    const std::lock_guard lock(store_.mutex);
    if (!store_.answers) return fail(ErrorKind::unavailable, "the server is gone");
    return store_.name;
  }
  std::string run() const override { return store_.run; }
  Result<std::vector<std::string>> prepared() override {
    const std::lock_guard lock(store_.mutex);
    return std::vector<std::string>(store_.prepared.begin(), store_.prepared.end());
  }
  bool abandoned(const Branch& branch) override {
    const std::lock_guard lock(store_.mutex);
    return store_.abandoned.contains(name_of(branch));
  }
  Result<bool> end(const Branch& branch, Decision decision, bool by_force) override {
    if (store_.on_recovery_end) store_.on_recovery_end();
    const std::lock_guard lock(store_.mutex);
    const std::string name = name_of(branch);
    if (by_force) store_.held.erase(name);
    if (store_.held.contains(name)) return false;
    if (store_.prepared.erase(name) > 0) store_.ended[name] = decision;
    return true;
  }

 private:
  FakeStore& store_;
};

}  // namespace conclave::txn
