// Promised changes: all can be made or nothing is promised, what they need stays as it is, and they are made whenever
// that is decided.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "state/service/testing/loading.h"
#include "state/service/testing/support.h"

namespace conclave::state::promises_test {
namespace {

using ::testing::ElementsAre;

const Identities kAlice = {{"ip", "10.0.0.1"}, {"digest", "alice:x"}};
const Identities kBob = {{"digest", "bob:x"}};
const Identities kSuper = {{"super", ""}};

PrepareRequest promise(std::string name, std::vector<MultiRequest::Op> ops) {
  const size_t count = ops.size();
  return {.name = std::move(name), .changes = {std::move(ops)}, .contents = std::vector<Zxid>(count)};
}
CreateRequest file(std::string path, Bytes data = {}) {
  return {.path = std::move(path), .data = std::move(data), .acl = testing::kOpen, .kind = NodeKind::file};
}

class PromisesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    cell.open();
    for (const char* path : {"/a", "/b", "/c", "/d", "/e"}) ASSERT_EQ(cell.create(path), Code::ok);
  }
  Code prepare(std::string name, std::vector<MultiRequest::Op> ops, Identities who = kAlice) {
    return cell.client(promise(std::move(name), std::move(ops)), std::move(who)).code;
  }
  Code decide(std::string name, bool commit, Identities who = kAlice) {
    return cell.client(DecideRequest{std::move(name), commit}, std::move(who)).code;
  }
  // The node that must be gone before this is done; empty: nothing holds it up. Then it is not done here either.
  std::string waits_for(RequestBody body) {
    class Nothing final : public Admission {
      bool admits(const Transaction&) override { return false; }
    } nothing;
    const Request request{testing::kClient, kSuper, std::move(body)};
    const auto result = cell.evaluator->evaluate(request, {cell.now_ms, cell.origin, &nothing});
    const auto* const held = std::get_if<NotAdmitted>(&result);
    EXPECT_TRUE(held) << "refused";
    return held != nullptr ? held->until_gone : "refused";
  }
  std::vector<std::string> promised() const {
    std::vector<std::string> names;
    for (const auto& [name, since] : cell.service.promises()) names.emplace_back(name);
    return names;
  }

  testing::Cell cell;
};

TEST_F(PromisesTest, AreKeptWhenThatIsDecided) {
  ASSERT_EQ(prepare("one", {SetDataRequest{"/a", "new"}, file("/d/f", "text"), DeleteRequest{"/e"}}), Code::ok);
  EXPECT_EQ(cell.data("/a"), "");
  EXPECT_THAT(promised(), ElementsAre("one"));
  const Outcome outcome = cell.client(DecideRequest{"one", true}, kAlice);
  EXPECT_EQ(outcome.code, Code::ok);
  EXPECT_EQ(outcome.ops.size(), 4u) << "in one transaction";
  EXPECT_EQ(cell.data("/a"), "new");
  EXPECT_EQ(cell.data("/d/f"), "text");
  EXPECT_FALSE(cell.service.exists("/e"));
  EXPECT_THAT(promised(), ElementsAre());
  EXPECT_EQ(decide("one", true), Code::no_node);
}

TEST_F(PromisesTest, AreMadeAndKeptInSlicesAndLeaveNoTraceIfInterrupted) {
  const auto completes_in = [&](const Request& request, int steps) {
    for (int step = 0; step < steps; ++step) {
      Budget budget(1);
      const auto result = cell.evaluator->evaluate(
          request, {.time_ms = cell.now_ms, .origin = cell.origin, .budget = &budget, .continues = step > 0});
      if (std::holds_alternative<NotAdmitted>(result)) continue;
      cell.evaluator->on_applied(cell.service.apply(std::get<Transaction>(result)).zxid);
      return true;
    }
    return false;
  };
  const Request preparing{testing::kClient, kAlice,
                          promise("one", {SetDataRequest{"/a", "new"}, file("/d/f", "text"), DeleteRequest{"/e"}})};
  int steps = 1;
  for (; steps < 99 && !completes_in(preparing, steps); ++steps) EXPECT_EQ(waits_for(SetDataRequest{"/a", "", 0}), "");
  EXPECT_GT(steps, 6);
  const Request deciding{testing::kClient, kAlice, DecideRequest{"one", true}};
  for (steps = 1; steps < 99 && !completes_in(deciding, steps); ++steps)
    EXPECT_THAT(waits_for(SetDataRequest{"/a", "", 0}), ::testing::EndsWith("/one"));
  EXPECT_EQ(steps, 3);
  EXPECT_EQ(cell.data("/d/f"), "text");
  EXPECT_EQ(waits_for(SetDataRequest{"/a", "", 1}), "");
}

TEST_F(PromisesTest, AreGivenUpWithoutATrace) {
  ASSERT_EQ(prepare("one", {SetDataRequest{"/a", "new"}, file("/d/f")}), Code::ok);
  EXPECT_EQ(decide("one", false), Code::ok);
  EXPECT_EQ(cell.data("/a"), "");
  EXPECT_FALSE(cell.service.exists("/d/f"));
  EXPECT_EQ(waits_for(SetDataRequest{"/a", "x"}), "");
}

TEST_F(PromisesTest, HoldWhatTheyNeedAndNothingElse) {
  ASSERT_EQ(prepare("one", {SetDataRequest{"/a", "new"}, CheckRequest{"/c"}, file("/d/f"), DeleteRequest{"/e"}}),
            Code::ok);
  const std::string node = "/txn/held/one";
  EXPECT_EQ(waits_for(SetDataRequest{"/a", "x"}), node);
  EXPECT_EQ(waits_for(SetAclRequest{"/a", testing::kOpen}), node);
  EXPECT_EQ(waits_for(DeleteRequest{"/a"}), node);
  EXPECT_EQ(waits_for(SetDataRequest{"/c", "x"}), node);
  EXPECT_EQ(waits_for(file("/d/f")), node);
  EXPECT_EQ(waits_for(DeleteRequest{"/d"}), node);
  EXPECT_EQ(waits_for(file("/e/x")), node);
  EXPECT_EQ(waits_for(MultiRequest{{SetDataRequest{"/b", "x"}, CheckRequest{"/a"}}}), node);

  EXPECT_EQ(waits_for(SetDataRequest{"/b", "x"}), "");
  EXPECT_EQ(waits_for(file("/a/x")), "");
  EXPECT_EQ(waits_for(file("/d/g")), "");
  EXPECT_EQ(waits_for(SetDataRequest{"/d", "x"}), "");
  EXPECT_EQ(waits_for(MultiRequest{{SetDataRequest{"/b", "x"}, CheckRequest{"/c"}}}), "");
  EXPECT_EQ(waits_for(AcquireLockRequest{.path = "/a"}), "");
}

TEST_F(PromisesTest, OfWhatOthersHoldAreRefusedAtOnce) {
  ASSERT_EQ(prepare("one", {SetDataRequest{"/a", "1"}, CheckRequest{"/c"}}), Code::ok);
  const Outcome refused = cell.client(promise("two", {SetDataRequest{"/b", "2"}, DeleteRequest{"/a"}}), kAlice);
  EXPECT_EQ(refused.code, Code::lock_held);
  ASSERT_EQ(refused.ops.size(), 2u);
  EXPECT_EQ(refused.ops[1].code, Code::lock_held) << "it says which";
  EXPECT_EQ(waits_for(SetDataRequest{"/b", "x"}), "");
  EXPECT_EQ(prepare("three", {CheckRequest{"/c"}, SetDataRequest{"/b", "3"}}), Code::ok) << "both read it";
  EXPECT_EQ(prepare("three", {SetDataRequest{"/b", "3"}}), Code::node_exists) << "not held by others";
  EXPECT_EQ(decide("one", true), Code::ok);
  EXPECT_EQ(waits_for(SetDataRequest{"/c", "x"}), "/txn/held/three");
  EXPECT_EQ(decide("three", true), Code::ok);
  EXPECT_EQ(waits_for(SetDataRequest{"/c", "x"}), "");
}

TEST_F(PromisesTest, AreMadeOnlyIfAllCouldBeKeptNow) {
  cell.create("/a/child");
  cell.create("/container", NodeKind::container);
  cell.create("/ephemeral", NodeKind::ephemeral);
  cell.client(CreateRequest{.path = "/mine", .acl = {{kRead, "world", "anyone"}}});
  CreateRequest sequential = file("/d/n");
  sequential.sequential = true;
  const Zxid before = cell.service.last_zxid();
  const std::pair<MultiRequest::Op, Code> wrong[] = {{SetDataRequest{"/none", "x"}, Code::no_node},
                                                     {SetDataRequest{"/a", "x", 7}, Code::bad_version},
                                                     {SetDataRequest{"/mine", "x"}, Code::no_auth},
                                                     {DeleteRequest{"/a"}, Code::not_empty},
                                                     {file("/a"), Code::node_exists},
                                                     {file("/none/x"), Code::no_node},
                                                     {SetDataRequest{"/ephemeral", "x"}, Code::bad_arguments},
                                                     {file("/container/x"), Code::bad_arguments},
                                                     {sequential, Code::bad_arguments},
                                                     {SetDataRequest{"/zookeeper/config", "x"}, Code::bad_arguments},
                                                     {file("/txn/x"), Code::bad_arguments},
                                                     {CheckRequest{"no path"}, Code::bad_arguments}};
  for (const auto& [op, code] : wrong) {
    const Outcome refused = cell.client(promise("one", {SetDataRequest{"/b", "x"}, op}), kAlice);
    EXPECT_EQ(refused.code, code);
    ASSERT_EQ(refused.ops.size(), 2u);
    EXPECT_EQ(refused.ops[1].code, code);
    EXPECT_EQ(waits_for(SetDataRequest{"/b", "x"}), "");
  }
  EXPECT_EQ(prepare("one", {}), Code::bad_arguments);
  EXPECT_EQ(prepare("a/b", {SetDataRequest{"/b", "x"}}), Code::no_node);
  PrepareRequest other = promise("one", {SetDataRequest{"/b", "x"}});
  other.contents = {Zxid(Epoch(1), 1)};
  EXPECT_EQ(cell.client(other, kAlice).code, Code::bad_version) << "another generation";
  EXPECT_EQ(cell.service.last_zxid(), before);
  other.contents = {cell.stat("/b").mzxid};
  EXPECT_EQ(cell.client(other, kAlice).code, Code::ok);
}

TEST_F(PromisesTest, ChangesOfOnePromiseBuildOnEachOther) {
  EXPECT_EQ(prepare("one", {DeleteRequest{"/a"}, file("/a", "again"),
                            CreateRequest{.path = "/new", .acl = testing::kOpen, .kind = NodeKind::directory},
                            file("/new/f", "x")}),
            Code::ok);
  EXPECT_EQ(decide("one", true), Code::ok);
  EXPECT_EQ(cell.data("/a"), "again");
  EXPECT_EQ(cell.data("/new/f"), "x");
}

// Quotas, limits and rights of now do not count, nor who leads.
TEST(Promises, AreKeptWhateverHasChanged) {
  testing::Cell cell({.enforce_quota = true});
  cell.open();
  for (const char* path : {"/q", "/zookeeper/quota/q"}) ASSERT_EQ(cell.create(path), Code::ok);
  ASSERT_EQ(
      cell.create("/zookeeper/quota/q/zookeeper_limits", NodeKind::persistent, "count=-1,bytes=-1=;countHardLimit=2"),
      Code::ok);
  ASSERT_EQ(cell.create("/zookeeper/quota/q/zookeeper_stats"), Code::ok);
  ASSERT_EQ(cell.client(promise("one", {file("/q/f", "text")}), kAlice).code, Code::ok);
  EXPECT_EQ(cell.client(promise("two", {file("/q/f1"), file("/q/f2")}), kAlice).code, Code::quota_exceeded);
  ASSERT_EQ(cell.create("/q/last"), Code::ok);
  EXPECT_EQ(cell.create("/q/more"), Code::quota_exceeded);
  ASSERT_EQ(cell.client(SetAclRequest{"/q", {{kRead, "world", "anyone"}}}).code, Code::ok);

  cell.run({testing::kClient, {}, CloseSessionRequest{.expired = true}});
  cell.evaluator = std::make_unique<Evaluator>(
      cell.service, Epoch(2),
      EvaluatorSettings{.transaction_bytes_max = 50, .multi_ops_max = 0, .path_bytes_max = 2, .enforce_quota = true});
  cell.run({SessionId(), {}, EpochStartRequest{}});
  EXPECT_EQ(cell.run({SessionId(), kAlice, DecideRequest{"one", true}}).code, Code::ok);
  EXPECT_EQ(cell.data("/q/f"), "text");
  EXPECT_THAT(cell.data("/zookeeper/quota/q/zookeeper_stats"), ::testing::HasSubstr("count=3"));
}

TEST_F(PromisesTest, HoldUnderTheNextMasterToo) {
  ASSERT_EQ(prepare("one", {SetDataRequest{"/a", "new"}}), Code::ok);
  cell.next_epoch();
  EXPECT_EQ(waits_for(SetDataRequest{"/a", "x"}), "/txn/held/one");
  EXPECT_EQ(prepare("two", {SetDataRequest{"/a", "x"}}), Code::lock_held);
  EXPECT_EQ(decide("one", true), Code::ok);
  EXPECT_EQ(cell.data("/a"), "new");
}

TEST_F(PromisesTest, HoldUnderOneThatHasThemFromASnapshot) {
  ASSERT_EQ(prepare("one", {SetDataRequest{"/a", "new"}}), Code::ok);
  testing::Cell next;
  ASSERT_TRUE(testing::load(next.service, testing::snapshot_of(*cell.service.begin_snapshot())));
  next.next_epoch();
  EXPECT_EQ(next.client(promise("two", {SetDataRequest{"/a", "x"}}), kAlice).code, Code::lock_held);
  EXPECT_EQ(next.client(DecideRequest{"one", true}, kAlice).code, Code::ok);
  EXPECT_EQ(next.data("/a"), "new");
}

// Nothing of it need be applied: the next request sees what was proposed.
TEST(Promises, AreMadeAndKeptAheadOfTheLog) {
  testing::Cell cell({}, /*lag=*/100);
  cell.open();
  cell.create("/a");
  cell.client(promise("one", {SetDataRequest{"/a", "1"}}), kAlice);
  EXPECT_EQ(cell.client(promise("two", {SetDataRequest{"/a", "2"}}), kAlice).code, Code::lock_held);
  cell.client(DecideRequest{"one", true}, kAlice);
  EXPECT_FALSE(cell.refused);
  cell.client(promise("two", {SetDataRequest{"/a", "2"}}), kAlice);
  EXPECT_FALSE(cell.refused);
  cell.client(DecideRequest{"two", true}, kAlice);
  EXPECT_FALSE(cell.refused);
  cell.apply_all();
  EXPECT_EQ(cell.data("/a"), "2");
}

TEST_F(PromisesTest, AreDecidedByWhoMadeThem) {
  ASSERT_EQ(prepare("one", {SetDataRequest{"/a", "new"}}), Code::ok);
  EXPECT_EQ(decide("one", true, kBob), Code::no_auth);
  EXPECT_EQ(decide("one", false, {}), Code::no_auth);
  EXPECT_EQ(decide("one", false, kSuper), Code::ok);
  ASSERT_EQ(prepare("two", {SetDataRequest{"/a", "new"}}, {{"ip", "10.0.0.1"}}), Code::ok);
  EXPECT_EQ(decide("two", true, kBob), Code::ok) << "nobody had proved who he is";
}

TEST_F(PromisesTest, CannotBeForged) {
  ASSERT_EQ(prepare("one", {SetDataRequest{"/a", "new"}}), Code::ok);
  CreateRequest forged = file("/txn/held/two", "x");
  EXPECT_EQ(cell.client(forged, kAlice).code, Code::no_auth);
  forged.acl = {{kAllPermissions, "super", ""}};
  EXPECT_EQ(cell.client(forged, kSuper).code, Code::invalid_acl);
  EXPECT_EQ(cell.client(SetDataRequest{"/txn/held/one", "x"}, kAlice).code, Code::no_auth);
  EXPECT_EQ(cell.client(DeleteRequest{"/txn/held/one"}, kAlice).code, Code::no_auth);
  ASSERT_EQ(cell.client(file("/txn/held/two"), kSuper).code, Code::ok) << "a file, and no promise";
  EXPECT_EQ(decide("two", true, kSuper), Code::no_node);
  EXPECT_EQ(waits_for(SetDataRequest{"/txn/held/one", "x"}), "/txn/held/one");
  EXPECT_EQ(cell.client(DeleteRequest{"/txn/held/one"}, kSuper).code, Code::ok) << "given up by hand";
  EXPECT_EQ(waits_for(SetDataRequest{"/a", "x"}), "");
}

TEST_F(PromisesTest, AreSafeInADirectoryThatSomebodyMade) {
  for (const char* path : {"/txn", "/txn/held"}) ASSERT_EQ(cell.create(path), Code::ok);
  ASSERT_EQ(prepare("one", {SetDataRequest{"/a", "new"}}), Code::ok);
  EXPECT_EQ(cell.client(DeleteRequest{"/txn/held/one"}, kBob).code, Code::no_auth);
  EXPECT_EQ(cell.client(SetAclRequest{"/txn/held", testing::kOpen}, kBob).code, Code::no_auth);
  EXPECT_EQ(decide("one", true), Code::ok);
}

TEST_F(PromisesTest, AreRefusedIfATransactionCouldNotHoldThem) {
  testing::Cell small({.transaction_bytes_max = 1000, .multi_ops_max = 2});
  small.open();
  EXPECT_EQ(small.client(promise("one", {file("/f", Bytes(1000, 'x'))}), kAlice).code, Code::too_large);
  EXPECT_EQ(small.client(promise("one", {file("/f"), file("/g"), file("/h")}), kAlice).code, Code::too_large);
  EXPECT_EQ(small.client(promise("one", {file("/f"), file("/g")}), kAlice).code, Code::ok);
}

// Whatever else is asked for meanwhile.
TEST(Promises, CanAlwaysBeKept) {
  Random random(1);
  const auto path = [&] {
    static constexpr const char* kPaths[] = {"/a", "/b", "/a/a", "/a/b", "/b/a", "/a/a/a"};
    return std::string(kPaths[random.below(6)]);
  };
  const auto change = [&]() -> MultiRequest::Op {
    switch (random.below(5)) {
      case 0:
        return SetDataRequest{path(), "x"};
      case 1:
        return DeleteRequest{path()};
      case 2:
        return CheckRequest{path()};
      default:
        return CreateRequest{.path = path(), .acl = testing::kOpen};
    }
  };
  size_t kept = 0;
  for (int run = 0; run < 200; ++run) {
    testing::Cell cell;
    cell.open();
    for (int step = 0; step < 60; ++step) {
      const std::string name(1, static_cast<char>('a' + random.below(3)));
      Request request{testing::kClient, {}, MultiRequest{{change()}}};
      if (random.chance(1, 4)) request.body = promise(name, {change(), change()});
      if (random.chance(1, 8)) request.body = DecideRequest{name, random.chance(2, 3)};
      const auto promises = cell.service.promises();
      const bool decides =
          std::holds_alternative<DecideRequest>(request.body) &&
          std::ranges::find(promises, name, [](const auto& one) { return one.first; }) != promises.end();
      const auto result = cell.evaluator->evaluate(request, {cell.now_ms, cell.origin});
      if (const auto* txn = std::get_if<Transaction>(&result)) {
        const testing::Stored stored(*txn);
        cell.service.apply(stored.txn);
        cell.evaluator->on_applied(stored.txn.zxid);
      }
      ASSERT_TRUE(!decides || std::holds_alternative<Transaction>(result)) << "run " << run << ", step " << step;
      kept += decides ? 1 : 0;
    }
  }
  EXPECT_GT(kept, 100u);
}

}  // namespace
}  // namespace conclave::state::promises_test
