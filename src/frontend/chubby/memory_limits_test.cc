// Handles, waiters, cached names and events are in the memory account, and stay within their shares of it.
#include "env/memory.h"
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

}  // namespace conclave::frontend::chubby::memory_limits_test
