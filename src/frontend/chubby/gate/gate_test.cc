// The gate alone; how whole changes and fail-overs go through it is in invalidation_test.cc and fail_over_test.cc.
#include "frontend/chubby/gate/gate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "env/testing/fakes.h"
#include "replica/testing/fake_replica.h"

namespace conclave::frontend::chubby::gate_test {

using testing::IsEmpty;
using testing::Optional;

class GateTest : public testing::Test {
 protected:
  GateTest() { make("/f", state::NodeKind::file); }
  void make(const std::string& path, state::NodeKind kind) {
    replica.apply(state::CreateRequest{.path = path, .data = {}, .acl = {}, .kind = kind, .inherit_acl = true}, {},
                  state::super_identities());
  }
  // Of the contents of /f.
  state::Transaction change() {
    state::Transaction txn;
    txn.zxid = Zxid(Epoch(2), ++counter);
    txn.facts.emplace_back(state::SetDataTxn{.path = "/f", .data = {}});
    return txn;
  }
  void begin() {
    for (const auto& [id, session] : sessions) gate.take_over(id);
    gate.begin();
  }
  // Nothing: the change is made now. Otherwise, who is told to drop what.
  std::optional<std::vector<CacheTable::Invalidation>> hold(const state::Transaction& txn, uint64_t ticket) {
    if (gate.admit(txn, ticket)) return std::nullopt;
    executor.run();
    return std::exchange(told, {});
  }

  std::vector<CacheTable::Invalidation> told;
  env::FakeClock clock;
  env::FakeExecutor executor{&clock};
  replica::FakeReplica replica{&executor};
  Sessions sessions;
  FailOverSteps steps;
  Gate gate{executor,          replica,
            sessions,          steps,
            /*cached_max=*/10, [this](SessionId id, std::string path) { told.push_back({id, std::move(path)}); }};
  uint32_t counter = 1;
};

TEST_F(GateTest, H3_AChangeWaitsForEverySessionOfBefore) {
  sessions[SessionId(1)];
  sessions[SessionId(2)];
  begin();
  EXPECT_THAT(hold(change(), 1), Optional(IsEmpty())) << "there is nobody to tell";
  gate.acted_on(SessionId(1), {}, /*fail_over=*/true);
  executor.run();
  EXPECT_EQ(gate.held_changes(), 1u);
  EXPECT_TRUE(steps.reached(FailOverStep::waiting));
  sessions.erase(SessionId(2));
  gate.ended(SessionId(2));
  executor.run();
  EXPECT_EQ(gate.held_changes(), 0u);
  EXPECT_EQ(hold(change(), 2), std::nullopt);
}

TEST_F(GateTest, G2_ANameStaysUncacheableUntilTheReleasedChangeIsEvaluated) {
  begin();
  sessions[SessionId(1)];
  replica.delays_releases = true;
  ASSERT_TRUE(gate.let_cache(SessionId(1), "/f", state::NodeKind::file));
  ASSERT_TRUE(hold(change(), 1));
  gate.acted_on(SessionId(1), {"/f"}, /*fail_over=*/false);
  executor.run();
  EXPECT_FALSE(gate.let_cache(SessionId(1), "/f", state::NodeKind::file));
  ASSERT_TRUE(replica.after_release);
  replica.after_release();
  EXPECT_TRUE(gate.let_cache(SessionId(1), "/f", state::NodeKind::file));
}

TEST_F(GateTest, WhoMayHaveTheNameIsNamed) {
  begin();
  sessions[SessionId(1)];
  ASSERT_TRUE(gate.let_cache(SessionId(1), "/f", state::NodeKind::file));
  const auto held = hold(change(), 1);
  ASSERT_TRUE(held);
  ASSERT_EQ(held->size(), 1u);
  EXPECT_EQ(held->front().session, SessionId(1));
  EXPECT_EQ(held->front().path, "/f");
  gate.acted_on(SessionId(1), {"/f"}, /*fail_over=*/false);
  executor.run();
  EXPECT_EQ(hold(change(), 2), std::nullopt);
}

TEST_F(GateTest, AP_04_EveryChangeOfAListWaitsForTheNodesThatNameIt) {
  replica.apply(state::SetAclRequest{.path = "/f", .acl = {{31, "aclfile", "staff"}}}, {}, state::super_identities());
  begin();
  sessions[SessionId(1)];
  ASSERT_TRUE(gate.let_cache(SessionId(1), "/f", state::NodeKind::file));
  state::Transaction txn = change();
  std::get<state::SetDataTxn>(txn.facts.front()).path = "/acl/staff";
  EXPECT_THAT(hold(txn, 1), Optional(testing::SizeIs(1)));
  EXPECT_THAT(hold(txn, 2), Optional(IsEmpty()));
  EXPECT_EQ(gate.held_changes(), 2u);
  gate.acted_on(SessionId(1), {"/f"}, /*fail_over=*/false);
  executor.run();
  EXPECT_EQ(gate.held_changes(), 0u);
  ASSERT_TRUE(gate.let_cache(SessionId(1), "/f", state::NodeKind::file));
  EXPECT_THAT(hold(txn, 3), Optional(testing::SizeIs(1))) << "it was cached again since the search";
}

// Of a transaction over several databases: its record, what its recovery marks, and what a cell has promised. Of a
// process group and a flow: their records, and the lock of a process.
constexpr const char* kNeverCached[] = {"/txn/0123456789abcdef01234567",
                                        "/txn/mark-0123456789abcdef01234567",
                                        "/txn/held/conclave-a-0123456789abcdef01234567-1",
                                        "/groups/prices",
                                        "/flows/words",
                                        "/flows/words.count"};

TEST_F(GateTest, TransactionsGroupsAndFlowsWaitForNobody) {
  for (const char* directory : {"/txn", "/txn/held", "/groups", "/flows"}) make(directory, state::NodeKind::directory);
  sessions[SessionId(1)];
  begin();
  for (const char* path : kNeverCached) {
    make(path, state::NodeKind::file);
    state::Transaction txn = change();
    std::get<state::SetDataTxn>(txn.facts.front()).path = path;
    EXPECT_EQ(hold(txn, counter), std::nullopt) << "though a session of before has not acknowledged the fail-over";
  }
  EXPECT_TRUE(hold(change(), counter));
}

// Programs may keep them there: txn::Options::directory.
TEST_F(GateTest, RecordsInAnotherDirectoryAreKnownByWhatTheySay) {
  const std::string record = "/mine/0123456789abcdef01234567", document = "/mine/89abcdef0123456701234567";
  const std::map<std::string, std::string> contents = {{record, "conclave transaction 1\nstate open\n"},
                                                       {document, "a document"}};
  const auto waits = [this](state::FactBody fact) {
    state::Transaction txn = change();
    txn.facts = {std::move(fact)};
    return hold(txn, counter).has_value();
  };
  make("/mine", state::NodeKind::directory);
  sessions[SessionId(1)];
  begin();
  for (const auto& [path, text] : contents) {
    const bool others_wait = path == document;
    EXPECT_EQ(waits(state::CreateTxn{.path = path, .data = text, .acl = {}}), others_wait) << path;
    EXPECT_FALSE(gate.let_cache_absence(SessionId(1), path)) << "one that is made would have to wait";
    make(path, state::NodeKind::file);
    replica.apply(state::SetDataRequest{.path = path, .data = text}, {}, state::super_identities());
    EXPECT_EQ(waits(state::SetDataTxn{.path = path, .data = {}}), others_wait) << path;
    EXPECT_EQ(waits(state::DeleteTxn{.path = path}), others_wait) << path;
  }
  gate.acted_on(SessionId(1), {}, /*fail_over=*/true);
  executor.run();
  EXPECT_FALSE(gate.let_cache(SessionId(1), record, state::NodeKind::file));
}

TEST_F(GateTest, NobodyCachesWhatTransactionsGroupsAndFlowsWrite) {
  for (const char* directory : {"/txn", "/txn/held", "/groups", "/flows"}) make(directory, state::NodeKind::directory);
  begin();
  sessions[SessionId(1)];
  for (const char* path : kNeverCached) {
    EXPECT_FALSE(gate.let_cache(SessionId(1), path, state::NodeKind::file)) << path;
    EXPECT_FALSE(gate.let_cache_absence(SessionId(1), path)) << path;
  }
  EXPECT_TRUE(gate.let_cache(SessionId(1), "/f", state::NodeKind::file));
}

}  // namespace conclave::frontend::chubby::gate_test
