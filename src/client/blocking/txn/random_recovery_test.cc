// Transactions and recoveries as programs have them, in the world of the simulator, with databases that answer late, do
// what they were asked for and lose the connection, or never answer; and a cell that does not answer for a while.
// Programs are lost at any moment, at times with their machine. A failover brings back branches that had ended, and
// settle() is called at any moment. Whatever happens, a transaction ends alike everywhere, as every verdict said, and
// nothing stays prepared.
#include <algorithm>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/assert.h"
#include "client/blocking/client.h"
#include "client/blocking/testing/stage.h"
#include "client/blocking/txn/outcome_file.h"
#include "client/blocking/txn/recovery.h"
#include "client/blocking/txn/transaction.h"
#include "client/chubby/fake.h"

namespace conclave::txn::random_recovery_test {
namespace {

using blocking::Stage;

constexpr uint64_t kSeeds = 8;  // --gtest_random_seed=N has others
constexpr Duration kFaults = Duration::seconds(15);
constexpr Duration kRest = Duration::seconds(12);      // then nothing is prepared any more
constexpr Duration kPatience = Duration::seconds(10);  // of a client library, unless it is interrupted before
constexpr Duration kForEver = Duration::seconds(int64_t{100} * 365 * 86'400);

// A connection. Its server learns of its end later, or not for a long time if its machine is lost.
struct Wire {
  bool cut = false;   // here
  bool gone = false;  // at the server
};

struct Run {
  explicit Run(uint64_t seed) : world(seed), stage(world), random(seed), keeps(random.chance(1, 2)) {}
  Duration up_to(Duration most) { return Duration::micros(static_cast<int64_t>(random.below(uint64_t(most.us)) + 1)); }

  sim::World world;
  Stage stage;
  Random random;
  const bool keeps;  // the records of what has ended
  chubby::FakeCell cell;
  bool faults = true;
  std::vector<std::string> begun;  // all transactions
};

class Store {
 public:
  Store(Run& run, std::string its_name, bool holds) : name(std::move(its_name)), run_(run), holds_(holds) {}

  // Has the server do something. An error: nobody knows whether it has, or will.
  Result<> call(const std::shared_ptr<Wire>& wire, const std::function<void()>& work) {
    const uint64_t fate = run_.faults ? run_.random.below(100) : 99;
    const bool never = fate < 3, late = fate < 10, loses_answer = fate < 20, loses_question = fate < 30;
    const Duration way = never ? kForEver : late ? run_.up_to(Duration::seconds(6)) : run_.up_to(Duration::millis(3));
    run_.stage.give_way([&] { return wire->cut; }, run_.stage.now() + std::min(way, kPatience));
    if (way > kPatience && !wire->cut) lose(wire);
    if (wire->cut && run_.random.chance(1, 2)) {  // it is on its way all the same
      run_.world.scheduler().after(run_.up_to(Duration::seconds(3)), work);
    }
    if (!wire->cut && (loses_answer || !loses_question)) work();
    if (!wire->cut && !never && !late && (loses_answer || loses_question)) lose(wire);
    if (wire->cut) return fail(ErrorKind::unavailable, "the connection is lost");
    return {};
  }
  void lose(const std::shared_ptr<Wire>& wire, Duration until_known = Duration::seconds(1)) {
    wire->cut = true;
    run_.world.scheduler().after(run_.up_to(until_known), [wire] { wire->gone = true; });
  }

  // --- at the server
  void prepare(const std::string& branch, const std::shared_ptr<Wire>& by) {
    prepared_[branch] = by;
    ever_.insert(branch);
  }
  // False: another connection holds it.
  bool end(const std::string& branch, Decision decision, const std::shared_ptr<Wire>& by) {
    const auto found = prepared_.find(branch);
    if (found == prepared_.end()) return true;
    if (holds_ && found->second != by && !found->second->gone) return false;
    prepared_.erase(found);
    const auto [ended, is_first] = ended_.emplace(branch, decision);
    EXPECT_TRUE(is_first || ended->second == decision) << name << ": " << branch;
    return true;
  }
  void close_holder(const std::string& branch) {
    const auto found = prepared_.find(branch);
    if (found != prepared_.end()) found->second->cut = found->second->gone = true;
  }
  // The promoted standby has every PREPARE, but may lack the end of any branch.
  void fail_over() {
    for (const auto& [branch, decision] : ended_) {
      if (run_.random.chance(1, 8)) prepared_[branch] = std::make_shared<Wire>(true, true);
    }
  }
  const std::map<std::string, std::shared_ptr<Wire>>& prepared() const { return prepared_; }
  // How the branches of each transaction have ended.
  std::map<std::string, std::set<Decision>> ends() const {
    std::map<std::string, std::set<Decision>> ends;
    for (const auto& [branch, decision] : ended_) ends[parse_branch(branch)->transaction].insert(decision);
    return ends;
  }

  const std::string name;

 private:
  Run& run_;
  const bool holds_;  // as MariaDB: as long as the connection lives nobody else can end its branch
  std::map<std::string, std::shared_ptr<Wire>> prepared_;
  std::map<std::string, Decision> ended_;
  std::set<std::string> ever_;
};

class Part final : public Participant {
 public:
  Part(Store& store, std::shared_ptr<Wire> wire) : store_(store), wire_(std::move(wire)) {}

  Result<std::string> begin(const Branch& branch) override {
    branch_ = name_of(branch);
    if (auto done = store_.call(wire_, [] {}); !done) return std::unexpected(done.error());
    return store_.name;
  }
  Result<> prepare() override {
    may_be_prepared_ = true;
    return store_.call(wire_, [&store = store_, branch = branch_, wire = wire_] {
      if (!wire->gone) store.prepare(branch, wire);
    });
  }
  Result<> end(Decision decision) override {
    if (!may_be_prepared_) return {};
    return store_.call(
        wire_, [&store = store_, branch = branch_, decision, wire = wire_] { store.end(branch, decision, wire); });
  }
  void let_go() override { store_.lose(wire_); }
  void interrupt() override { store_.lose(wire_); }

 private:
  Store& store_;
  const std::shared_ptr<Wire> wire_;
  std::string branch_;
  bool may_be_prepared_ = false;
};

class Seen final : public Database {
 public:
  explicit Seen(Store& store) : store_(store) {}

  Result<std::string> name() override {
    if (wire_->cut) wire_ = std::make_shared<Wire>();
    if (auto done = store_.call(wire_, [] {}); !done) return std::unexpected(done.error());
    return store_.name;
  }
  Result<std::vector<std::string>> prepared() override {
    const auto names = std::make_shared<std::vector<std::string>>();
    const auto abandoned = std::make_shared<std::set<std::string>>();
    auto done = store_.call(wire_, [&store = store_, names, abandoned] {
      for (const auto& [branch, holder] : store.prepared()) {
        names->push_back(branch);
        if (holder->gone) abandoned->insert(branch);
      }
    });
    if (!done) return std::unexpected(done.error());
    abandoned_ = *abandoned;
    return *names;
  }
  bool abandoned(const Branch& branch) override { return abandoned_.contains(name_of(branch)); }
  Result<bool> end(const Branch& branch, Decision decision, bool by_force) override {
    const auto ended = std::make_shared<bool>(false);
    auto done = store_.call(wire_, [&store = store_, name = name_of(branch), decision, by_force, ended, wire = wire_] {
      if (by_force) store.close_holder(name);
      *ended = store.end(name, decision, wire);
    });
    if (!done) return std::unexpected(done.error());
    return *ended;
  }

 private:
  Store& store_;
  std::shared_ptr<Wire> wire_ = std::make_shared<Wire>();
  std::set<std::string> abandoned_;
};

// A session whose answers come late, at times too late: what was asked for is done all the same.
class LateCell final : public chubby::LockService {
 public:
  template <class T>
  using Done = chubby::Completion<T>;
  using Id = chubby::HandleId;

  LateCell(Run& run, env::Executor& executor) : fake(run.cell, executor), run_(run), executor_(executor) {}

  void on_session(std::function<void(chubby::SessionEvent)> listener) override { fake.on_session(std::move(listener)); }
  chubby::SessionState session_state() const override { return fake.session_state(); }
  void restart() override { fake.restart(); }
  Id root() const override { return fake.root(); }
  chubby::CallId open(std::string_view name, chubby::OpenOptions options, Done<chubby::Opened> done) override {
    return late<chubby::Opened>(std::move(done),
                                [&](auto then) { return fake.open(name, std::move(options), std::move(then)); });
  }
  chubby::CallId open(Id parent, std::string_view name, chubby::OpenOptions options,
                      Done<chubby::Opened> done) override {
    return fake.open(parent, name, std::move(options), std::move(done));
  }
  void close(Id handle, Done<void> done) override { fake.close(handle, std::move(done)); }
  void poison(Id handle) override { fake.poison(handle); }
  chubby::CallId get_contents(Id handle, Done<chubby::Contents> done) override {
    return fake.get_contents(handle, std::move(done));
  }
  chubby::CallId get_stat(Id handle, Done<chubby::Stat> done) override {
    return fake.get_stat(handle, std::move(done));
  }
  chubby::CallId read_directory(Id handle, Done<chubby::Directory> done) override {
    return fake.read_directory(handle, std::move(done));
  }
  chubby::CallId set_contents(Id handle, BytesView contents, std::optional<uint64_t> generation,
                              Done<chubby::Stat> done) override {
    return late<chubby::Stat>(
        std::move(done), [&](auto then) { return fake.set_contents(handle, contents, generation, std::move(then)); });
  }
  chubby::CallId set_acl(Id handle, const chubby::AclNames& acl, std::optional<uint64_t> generation,
                         Done<chubby::Stat> done) override {
    return fake.set_acl(handle, acl, generation, std::move(done));
  }
  chubby::CallId remove(Id handle, Done<void> done) override { return fake.remove(handle, std::move(done)); }
  chubby::CallId acquire(Id handle, chubby::LockMode mode, Done<chubby::Acquired> done) override {
    return fake.acquire(handle, mode, std::move(done));
  }
  chubby::CallId try_acquire(Id handle, chubby::LockMode mode, Done<chubby::Acquired> done) override {
    return fake.try_acquire(handle, mode, std::move(done));
  }
  chubby::CallId release(Id handle, Done<void> done) override { return fake.release(handle, std::move(done)); }
  chubby::Outcome<std::string> get_sequencer(Id handle) const override { return fake.get_sequencer(handle); }
  void set_sequencer(Id handle, std::string_view sequencer) override { fake.set_sequencer(handle, sequencer); }
  chubby::CallId check_sequencer(std::string_view sequencer, Done<bool> done) override {
    return fake.check_sequencer(sequencer, std::move(done));
  }
  bool cancel(chubby::CallId call) override {
    if (const auto found = given_up_.extract(call)) found.mapped()();
    return fake.cancel(call);
  }

  chubby::Fake fake;

 private:
  template <class T, class Start>
  chubby::CallId late(Done<T> done, const Start& start) {
    const auto open = std::make_shared<Done<T>>(std::move(done));
    const auto answer = [open](chubby::Outcome<T> outcome) {
      if (*open) std::exchange(*open, nullptr)(std::move(outcome));
    };
    const bool is_late = run_.faults && run_.random.chance(1, 10);
    const Duration way = run_.up_to(is_late ? Duration::seconds(6) : Duration::millis(2));
    const chubby::CallId call = start(Done<T>([this, way, answer](chubby::Outcome<T> outcome) {
      executor_.schedule(way, [answer, outcome = std::move(outcome)]() mutable { answer(std::move(outcome)); });
    }));
    given_up_[call] = [answer] { answer(chubby::failed(chubby::CallCode::cancelled)); };
    return call;
  }

  Run& run_;
  env::Executor& executor_;
  std::map<chubby::CallId, std::function<void()>> given_up_;
};

// One session with the cell.
struct Session {
  explicit Session(Run& run)
      : loop(run.stage.make_loop(run.world.client(0))), client(loop, [&](env::Executor& executor) {
          auto made = std::make_unique<LateCell>(run, executor);
          fake = &made->fake;
          return made;
        }) {}

  chubby::Fake* fake = nullptr;
  blocking::LoopThread loop;
  blocking::Client client;
};

class Program {
 public:
  Program(Run& run, std::vector<std::unique_ptr<Store>>& stores) : run_(run), stores_(stores), session_(run) {}

  struct Told {
    std::string name;
    Outcome outcome;
  };

  void work() {
    while (run_.faults) {
      run_.stage.sleep(run_.up_to(Duration::millis(400)));
      if (session_.client.session_state() == chubby::SessionState::expired) session_.client.restart();
      lost_ = false;
      transfer();
    }
  }
  // Its machine, too: then servers do not learn for a long time that its connections are gone.
  void lose(bool machine) {
    lost_ = true;
    session_.fake->expire();
    for (const auto& [store, wire] : wires_) store->lose(wire, machine ? Duration::seconds(60) : Duration::millis(10));
  }
  void strike() {
    if (run_.random.chance(1, 3)) return lose(run_.random.chance(1, 2));
    session_.fake->jeopardize();
    run_.world.scheduler().after(run_.up_to(Duration::seconds(5)), [this] {
      if (session_.fake->session_state() == chubby::SessionState::jeopardy) session_.fake->make_safe();
    });
  }

  const std::vector<Told>& told() const { return told_; }

 private:
  void transfer() {
    wires_.clear();
    Transaction transaction(session_.client);
    const std::string& name = transaction.name();
    if (const auto cell = Ledger(session_.client).cell({.timeout = kPatience}); cell && is_dated_by(name, *cell)) {
      run_.begun.push_back(name);
    }
    for (const auto& store : stores_) {
      if (run_.random.chance(1, 4)) continue;
      const auto wire = std::make_shared<Wire>();
      wires_.emplace_back(store.get(), wire);
      if (!transaction.enlist(std::make_unique<Part>(*store, wire))) return;
    }
    if (wires_.empty()) return;
    Outcome outcome = transaction.commit().outcome;
    if (lost_) return;  // there is nobody to be told
    while (outcome == Outcome::undecided && !lost_) {
      if (session_.client.session_state() == chubby::SessionState::expired) session_.client.restart();
      const auto settled = settle(session_.client, transaction.name(), {}, {.timeout = Duration::seconds(1)});
      if (settled) outcome = *settled;
    }
    if (!lost_) told_.push_back({.name = transaction.name(), .outcome = outcome});
  }

  Run& run_;
  std::vector<std::unique_ptr<Store>>& stores_;
  Session session_;
  std::vector<std::pair<Store*, std::shared_ptr<Wire>>> wires_;
  bool lost_ = false;
  std::vector<Told> told_;
};

void recover(Run& run, const std::vector<std::unique_ptr<Store>>& stores, const bool& over) {
  Session session(run);
  std::vector<std::unique_ptr<Database>> databases;
  databases.reserve(stores.size());
  for (const auto& store : stores) databases.push_back(std::make_unique<Seen>(*store));
  Recovery recovery(session.client, std::move(databases), {.kept = run.keeps ? kForEver : Duration()});
  while (!over) {
    (void)recovery.round({.timeout = Duration::seconds(2)});
    run.stage.sleep(Duration::millis(500));
  }
}

// Asks about transactions that have just begun, and about earlier ones.
void audit(Run& run, std::vector<Program::Told>* told) {
  const Session session(run);
  (void)Ledger(session.client).cell();
  while (run.faults) {
    run.stage.sleep(run.up_to(Duration::seconds(1)));
    if (run.begun.empty()) continue;
    const std::string name = run.random.chance(1, 2) ? run.begun.back() : run.begun[run.random.below(run.begun.size())];
    const auto outcome = settle(session.client, name, {}, {.timeout = Duration::seconds(1)});
    if (outcome) told->push_back({.name = name, .outcome = *outcome});
  }
}

// Returns what programs were told, line by line.
std::vector<std::string> run_one(uint64_t seed) {
  Run run(seed);
  std::vector<std::unique_ptr<Store>> stores;
  for (const char* name : {"alice", "bob", "carol"}) {
    stores.push_back(std::make_unique<Store>(run, name, /*holds=*/stores.size() == 2));
  }
  std::list<Program> programs;
  std::vector<std::jthread> threads;
  bool over = false;
  for (int i = 0; i < 3; ++i) programs.emplace_back(run, stores);
  for (Program& program : programs) threads.push_back(run.stage.begin([&program] { program.work(); }));
  for (int i = 0; i < 2; ++i) threads.push_back(run.stage.begin([&] { recover(run, stores, over); }));
  std::vector<Program::Told> told;
  for (int i = 0; i < 2; ++i) threads.push_back(run.stage.begin([&] { audit(run, &told); }));
  const Instant end = run.stage.now() + kFaults;
  while (run.stage.now() < end) {
    run.stage.run_until([] { return false; }, run.up_to(Duration::seconds(3)));
    auto struck = programs.begin();
    std::advance(struck, run.random.below(programs.size()));
    struck->strike();
    if (run.random.chance(1, 3)) stores[run.random.below(stores.size())]->fail_over();
  }
  run.faults = false;
  run.stage.run_until([] { return false; }, kRest);
  for (const auto& store : stores) {
    for (const auto& [branch, holder] : store->prepared()) ADD_FAILURE() << store->name << " still holds " << branch;
  }
  over = true;
  const bool all_ended = run.stage.run_until([&] { return run.stage.size() == 0; }, Duration::seconds(60));
  CONCLAVE_ASSERT(all_ended);  // else nobody could wait for them

  std::map<std::string, std::set<Decision>> ends;
  for (const auto& store : stores) {
    for (const auto& [transaction, states] : store->ends()) ends[transaction].insert(states.begin(), states.end());
  }
  for (const auto& [transaction, states] : ends) EXPECT_EQ(states.size(), 1u) << transaction << " is torn";
  std::vector<std::string> lines;
  for (const Program& program : programs) told.append_range(program.told());
  for (const auto& [name, outcome] : told) {
    lines.push_back(fmt::format("{} {}", name, to_string(outcome)));
    const bool is_committed = ends.contains(name) && ends.at(name).contains(Decision::committed);
    EXPECT_EQ(outcome, is_committed ? Outcome::committed : Outcome::aborted) << lines.back();
  }
  return lines;
}

TEST(RandomRecovery, EveryTransactionEndsAlikeAndAsItsProgramWasTold) {
  const auto first = static_cast<uint64_t>(GTEST_FLAG_GET(random_seed)) * kSeeds;
  int64_t committed = 0;
  for (uint64_t seed = first; seed < first + kSeeds && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    committed +=
        std::ranges::count_if(run_one(seed), [](const std::string& line) { return line.ends_with(" committed"); });
  }
  EXPECT_GT(committed, 20);
}

TEST(RandomRecovery, ARunFollowsFromItsSeed) {
  EXPECT_EQ(run_one(1), run_one(1));
}

}  // namespace
}  // namespace conclave::txn::random_recovery_test
