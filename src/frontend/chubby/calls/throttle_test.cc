#include "frontend/chubby/calls/throttle.h"

#include "frontend/chubby/testing/world.h"

namespace conclave::frontend::chubby {
namespace {

class TenantCallsTest : public ChubbyTest {
 protected:
  // /t belongs to a tenant with these limits.
  void lead_with(tenants::Limits limits) {
    all->define({{.name = "t", .subtrees = {"/t"}, .limits = limits}});
    lead(2, {.listen = {}, .tenants = all});
  }
  const tenants::Usage& usage() const { return all->defined().front()->usage; }

  std::shared_ptr<tenants::Tenants> all = std::make_shared<tenants::Tenants>();
};

TEST_F(TenantCallsTest, WaitInOrderWhileLeasesAndOthersGoOn) {
  lead_with({.operations_per_second = 1});
  TestClient greedy = client(), other = client();
  ASSERT_EQ(greedy.make(1, "/t").code(), wire::OK);
  ASSERT_EQ(greedy.acquire(1).code(), wire::OK);
  for (int n = 1; n <= 30; ++n) greedy.ask(TestClient::set_call(1, std::to_string(n)));
  const uint64_t release = greedy.ask(TestClient::release_call(1));
  EXPECT_EQ(other.make(1, "/elsewhere").code(), wire::OK);
  int leases = 0;
  for (int second = 1; second <= 30; ++second) {
    EXPECT_FALSE(greedy.reply(release));
    advance(Duration::seconds(1));
    while (greedy.lease()) {
      ++leases;
      greedy.keep_alive();
    }
    EXPECT_EQ(contents("/t"), std::to_string(second));
  }
  EXPECT_GE(leases, 2);
  EXPECT_TRUE(greedy.reply(release));
}

TEST_F(TenantCallsTest, AWaitForALockIsCancelledBeforeItsTurn) {
  lead_with({.operations_per_second = 1});
  TestClient one = client();
  ASSERT_EQ(one.make(1, "/t").code(), wire::OK);
  ASSERT_EQ(one.get(1).code(), wire::OK);
  const uint64_t wait = one.await(1), read = one.ask(TestClient::get_call(1));
  one.cancel(wait);
  EXPECT_EQ(one.reply(wait).value_or(wire::Reply()).code(), wire::CANCELLED);
  advance(Duration::seconds(2));
  EXPECT_TRUE(one.reply(read));
  one.ask(TestClient::get_call(1));
  expire(one);
  advance(Duration::seconds(5));
  EXPECT_EQ(usage().operations, 3u);
}

TEST_F(TenantCallsTest, SessionsAndHandlesAreLimitedButSurviveAFailOver) {
  lead_with({.sessions = 1, .watches = 1});
  TestClient first = client(), second = client();
  const wire::Reply made = first.make(1, "/t");
  EXPECT_EQ(second.open(1, "/t").message(), "the tenant t has reached its limit of 1 sessions");
  EXPECT_EQ(first.make(2, "/t/x").message(), "the tenant t has reached its limit of 1 watches and handles");
  EXPECT_FALSE(exists("/t/x"));

  fail_over();
  EXPECT_EQ(usage().sessions + usage().watches, 0u);
  TestClient back = come_back(first), other_back = come_back(second);
  EXPECT_THAT(back.reopen({made.opened().handle()}), testing::ElementsAre(wire::OK));
  EXPECT_EQ(back.get(1).code(), wire::OK);
  EXPECT_EQ(usage().watches, 1u);
  EXPECT_EQ(back.close(1), wire::OK);
  EXPECT_EQ(other_back.open(2, "/t").code(), wire::OK);
  EXPECT_EQ(usage().sessions, 2u);
}

TEST_F(TenantCallsTest, AnOpenThatIsRefusedHasCreatedNothing) {
  lead_with({.watches = 2});
  TestClient one = client();
  ASSERT_EQ(one.make_directory(1, "/t").code(), wire::OK);
  std::map<std::string, uint64_t> calls;
  for (uint64_t handle = 2; handle <= 4; ++handle) {
    const std::string path = "/t/" + std::to_string(handle);
    wire::Call call = TestClient::open_call(handle, path);
    call.mutable_open()->set_creation(wire::Open::MUST);
    calls[path] = one.ask(call, /*run=*/handle == 4);
  }
  for (const auto& [path, number] : calls) EXPECT_EQ(one.code(number) == wire::OK, exists(path)) << path;
  EXPECT_TRUE(exists("/t/2"));
  EXPECT_EQ(one.make(5, "/t/5").code(), wire::BAD_ARGUMENT);
}

}  // namespace
}  // namespace conclave::frontend::chubby
