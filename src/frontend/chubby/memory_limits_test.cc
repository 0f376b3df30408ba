// Handles, waiters, cached names and events are in the memory account, and stay within their shares of it.
#include "env/memory.h"
#include "frontend/chubby/leases/notices.h"
#include "frontend/chubby/testing/world.h"

namespace conclave::frontend::chubby::memory_limits_test {

using testing::ElementsAre;
using testing::StartsWith;

class MemoryLimitsTest : public ChubbyTest {
 protected:
  static constexpr size_t kBuffers = 1 << 20;

  MemoryLimitsTest() {
    lead();
    executor.memory().set_limits({.total = kBuffers});
  }
  size_t used(env::Use use) { return executor.memory().used(use); }
  TestClient subscriber() {
    TestClient one = client();
    EXPECT_EQ(one.make(1, "/z", "", wire::EVENT_CONTENT_CHANGED).code(), wire::OK);
    return one;
  }
  void change() {
    replica.apply(state::SetDataRequest{.path = "/z", .data = "new"});
    executor.run();
  }
};

TEST_F(MemoryLimitsTest, ASessionThatLeaksHandlesIsRefusedAndOthersAreServed) {
  TestClient leaking = client();
  wire::Reply reply;
  for (uint64_t n = 1; n < 5000 && reply.code() == wire::OK; ++n) reply = leaking.open(n, "/");
  EXPECT_THAT(reply.message(), StartsWith("no room"));
  EXPECT_EQ(leaking.code(leaking.await(1)), wire::BAD_ARGUMENT);
  EXPECT_LT(used(env::Use::watches), kBuffers / 3);

  TestClient other = client();
  EXPECT_EQ(other.make(1, "/f").code(), wire::OK);
  const size_t before = used(env::Use::watches);
  other.await(1);
  EXPECT_GT(used(env::Use::watches), before);
  expire(leaking);
  expire(other);
  EXPECT_EQ(used(env::Use::watches), 0u);
}

TEST_F(MemoryLimitsTest, ARepeatedOpenThatHasCreatedItsFileIsNotRefused) {
  TestClient one = client();
  wire::Call create = TestClient::open_call(1, "/f");
  create.mutable_open()->set_creation(wire::Open::MUST);
  create.set_number(one.ask(create));
  ASSERT_TRUE(exists("/f"));
  fail_over();
  TestClient back = come_back(one);
  env::Reservation watches(executor.memory(), env::Use::watches);
  watches.set(kBuffers / 2);
  back.send_call(create);
  EXPECT_EQ(back.code(create.number()), wire::OK);
  EXPECT_THAT(back.open(2, "/f").message(), StartsWith("no room"));
}

TEST(LostEventsTest, TheNextFailOverIsStillDueAfterAReconnect) {
  Notices notices;
  notices.events_lost(/*told=*/0);
  notices.events_lost(/*told=*/1);
  notices.events_lost(/*told=*/0);  // on a new connection
  notices.acknowledge(1);
  ASSERT_EQ(notices.size(), 1u);
  EXPECT_TRUE(notices.waiting().back().has_fail_over());
}

TEST_F(MemoryLimitsTest, AbsentNamesAreCachedOnlyWhileThereIsRoom) {
  TestClient one = client();
  one.make_directory(1, "/d");
  size_t cached = 0;
  for (int n = 0; n < 200; ++n) {
    const wire::Reply reply = one.open(2, fmt::format("/d/{:010000}", n));
    ASSERT_EQ(reply.code(), wire::NO_NODE);
    cached += reply.cacheable() ? 1 : 0;
  }
  EXPECT_GT(cached, 0u);
  EXPECT_LT(cached * 10'000, kBuffers / 6);
  expire(one);
  EXPECT_EQ(used(env::Use::watches), 0u);
}

TEST_F(MemoryLimitsTest, OnlyTheClientThatIsBehindLosesEvents) {
  make_by_zookeeper("/z");
  TestClient stopped = subscriber();
  TestClient healthy = subscriber();
  for (int n = 0; n < 900; ++n) {
    change();
    ASSERT_THAT(healthy.told(), ElementsAre("1 content"));
    healthy.keep_alive();
  }
  EXPECT_LT(used(env::Use::responses), kBuffers / 16);
  stopped.heed();
  EXPECT_EQ(stopped.told().back(), "fail-over");

  // The client may have read again before this change, so it must be told once more.
  executor.memory().set_limits({.total = kBuffers / 2});
  change();
  stopped.keep_alive();
  EXPECT_THAT(stopped.told(), ElementsAre("fail-over"));
  expire(healthy);
  EXPECT_EQ(used(env::Use::responses), 0u);
}

TEST_F(MemoryLimitsTest, ASessionThatCachesManyNamesLeavesRoomForOthers) {
  TestClient greedy = client();
  greedy.make_directory(1, "/d");
  for (int n = 0; n < 1000; ++n) greedy.open(2, fmt::format("/d/{}", n));
  EXPECT_FALSE(greedy.open(2, "/d/more").cacheable());
  EXPECT_TRUE(client().open(1, "/d/more").cacheable());
}

TEST_F(MemoryLimitsTest, AHolderLearnsOfConflictsAndDeletionWhileOthersHang) {
  make_by_zookeeper("/z");
  make_by_zookeeper("/lock");
  std::vector<TestClient> hung;
  while (hung.size() < 10) hung.push_back(subscriber());
  for (int n = 0; n < 100; ++n) change();
  TestClient holder = client(), other = client();
  holder.make(1, "/lock", "", wire::EVENT_LOCK_CONFLICT);
  ASSERT_EQ(holder.acquire(1).code(), wire::OK);
  other.open(1, "/lock");
  other.acquire(1);
  other.acquire(1);
  write(state::DeleteRequest{.path = "/lock"});
  holder.heed();
  EXPECT_THAT(holder.told(), ElementsAre("1 lock-conflict", "1 handle-invalid"));
}

TEST_F(MemoryLimitsTest, ChangesWithoutRoomAreBusyAndKeepTheirOrder) {
  make_by_zookeeper("/z");
  TestClient one = client(), other = client();
  one.open(1, "/z");
  other.open(1, "/z");
  wire::Call large = TestClient::set_call(1, std::string(100'000, 'x')), small = TestClient::set_call(1, "last");
  replica.hold = true;
  const uint64_t first = one.ask(large);
  large.set_number(one.ask(large));
  EXPECT_EQ(one.code(large.number()), wire::BUSY);
  const uint64_t modest = other.ask(small);
  replica.hold = false;
  replica.let_go();
  executor.run();
  EXPECT_EQ(one.code(first), wire::OK);
  EXPECT_EQ(other.code(modest), wire::OK);

  small.set_number(one.ask(small));
  EXPECT_EQ(one.code(small.number()), wire::BUSY) << "there is room, but it must not overtake";
  for (const wire::Call& call : {large, small}) {
    one.send_call(call);
    EXPECT_EQ(one.code(call.number()), wire::OK);
  }
  EXPECT_EQ(contents("/z"), "last");
}

TEST_F(MemoryLimitsTest, LargeWritesThatWaitLeaveRoomForModestOnesAndForDecisions) {
  make_by_zookeeper("/z");
  std::vector<TestClient> writers;
  while (writers.size() < 6) writers.push_back(subscriber());
  replica.hold = true;
  for (TestClient& one : writers) one.ask(TestClient::set_call(1, std::string(22'000, 'x')));
  TestClient &first = writers.front(), &last = writers.back();
  ASSERT_EQ(last.code(last.last_call), wire::BUSY);
  last.answered_below = last.last_call + 1;
  const uint64_t modest = last.ask(TestClient::set_call(1, std::string(2000, 'x')));
  wire::Call decide;
  decide.mutable_decide()->set_name("unknown");
  const uint64_t decision = first.ask(decide);
  replica.hold = false;
  replica.let_go();
  executor.run();
  EXPECT_EQ(last.code(modest), wire::OK);
  EXPECT_EQ(first.code(decision), wire::NO_NODE);
}

TEST_F(MemoryLimitsTest, ConnectionsAreRefusedBeyondTheirShare) {
  std::vector<TestClient> all;
  while (all.size() < 50) all.push_back(connect());
  EXPECT_FALSE(all.front().elsewhere());
  EXPECT_TRUE(all.back().elsewhere());
}

TEST_F(MemoryLimitsTest, KeptRepliesAndSharedHoldersCountAsState) {
  const std::string path = "/" + std::string(10'000, 'n');
  const auto bytes = [&] { return replica.state().memory_bytes(); };
  TestClient one = client();
  const uint64_t empty = bytes();
  one.make(1, path);
  one.open(2, path);
  one.acquire(1, /*shared=*/true);
  const uint64_t with_one_holder = bytes();
  one.acquire(2, /*shared=*/true);
  EXPECT_GT(bytes(), with_one_holder + path.size());
  replica.apply(state::DeleteRequest{.path = path});
  EXPECT_GT(bytes(), empty + path.size());
  expire(one);
  EXPECT_LT(bytes(), empty + 1000);
}

}  // namespace conclave::frontend::chubby::memory_limits_test
