#include "security/tls/turnstile.h"

#include <gtest/gtest.h>
#include <string>

#include "env/testing/fakes.h"
#include "security/tls/testing/ends.h"

namespace conclave::tls::turnstile_test {
namespace {

TEST(Turnstile, OneATurnInTheirOrder) {
  env::FakeClock clock;
  env::FakeExecutor executor(&clock);
  Turnstile turnstile(clock, executor);
  std::string seen;
  for (char name = 'a'; name <= 'f'; ++name) {
    if (turnstile.enter()) {
      seen += name;
    } else {
      turnstile.wait([&, name] { seen += name; }, /*begun=*/false);
    }
  }
  EXPECT_EQ(seen, "a");
  std::function<void(int)> others = [&](int turns) {  // what else the loop has to do
    seen += '|';
    if (turns > 1) executor.post([&, turns] { others(turns - 1); });
  };
  executor.post([&] { others(3); });
  executor.run();
  EXPECT_EQ(seen, "ab|c|d|ef");
  EXPECT_TRUE(turnstile.enter());
}

TEST(Turnstile, WhoHasBegunGoesFirst) {
  env::FakeClock clock;
  env::FakeExecutor executor(&clock);
  Turnstile turnstile(clock, executor);
  std::string seen;
  ASSERT_TRUE(turnstile.enter());
  for (const char name : {'a', 'b'}) turnstile.wait([&, name] { seen += name; }, /*begun=*/false);
  for (const char name : {'C', 'D'}) turnstile.wait([&, name] { seen += name; }, /*begun=*/true);
  executor.run();
  EXPECT_EQ(seen, "CDab");
}

// How many steps of a millisecond there are in ten seconds, if so many wait.
int steps_in_ten_seconds(bool complete) {
  env::FakeClock clock;
  env::FakeExecutor executor(&clock);
  Turnstile turnstile(clock, executor);
  int steps = 0;
  EXPECT_TRUE(turnstile.enter());
  for (int i = 0; i < 9'000; ++i) {
    turnstile.wait(
        [&] {
          ++steps;
          clock.time = clock.time + Duration::millis(1);
          turnstile.spend(Duration::millis(1));
          if (complete) turnstile.give_back(Duration::millis(1));
        },
        /*begun=*/false);
  }
  executor.advance(Duration::seconds(10));
  return steps;
}

TEST(Turnstile, HandshakesThatComeToNothingGetATenthOfTheTime) {
  EXPECT_EQ(steps_in_ten_seconds(true), 9'000);
  EXPECT_NEAR(steps_in_ten_seconds(false), 1'500, 10) << "half a second at once";
}

TEST(Turnstile, InAFloodTheLastToComeGoesFirst) {
  env::FakeClock clock;
  env::FakeExecutor executor(&clock);
  Turnstile turnstile(clock, executor);
  std::string seen;
  turnstile.spend(Turnstile::kDebtMax + Duration::millis(1));
  EXPECT_FALSE(turnstile.enter());
  for (const char name : {'a', 'b', 'c'}) {
    turnstile.wait(
        [&, name] {
          seen += name;
          turnstile.spend(Duration::millis(1));
        },
        /*begun=*/false);
  }
  executor.run();
  EXPECT_EQ(seen, "");
  executor.advance(Duration::millis(10));
  EXPECT_EQ(seen, "c");
  executor.advance(Duration::millis(20));
  EXPECT_EQ(seen, "cba");
}

class ManyTest : public EndsTest {};

TEST_F(ManyTest, HandshakesOfOneTurnWaitForEachOther) {
  env::FakeClock clock;
  env::FakeExecutor executor(&clock);
  env::FakeNetwork under;
  std::vector<std::unique_ptr<End>> servers;
  Network network(clock, executor, under, context(server_credentials()), {});
  const auto listening = network.listen({.host = "", .port = kPort}, [&](auto stream) {
    servers.push_back(std::make_unique<End>());
    servers.back()->take(std::move(stream));
  });
  const auto first = under.connect({"10.0.0.1", 1}), second = under.connect({"10.0.0.2", 1});
  for (const auto& pipe : {first, second}) pipe->handler->on_data("\x16");
  EXPECT_FALSE(first->paused);
  EXPECT_TRUE(second->paused);
  executor.run();
  EXPECT_FALSE(second->paused);
}

TEST_F(ManyTest, AllWhoComeAtOnceAreServed) {
  constexpr size_t kClients = 60;
  std::vector<std::unique_ptr<End>> servers, clients;
  const env::World env = server_world();
  Network network(env.clock, env.executor, env.network, context(server_credentials()), {});
  const auto listening = network.listen({.host = "", .port = kPort}, [&](auto stream) {
    servers.push_back(std::make_unique<End>());
    servers.back()->take(std::move(stream));
  });
  const env::World from = client_world();
  Network theirs(from.clock, from.executor, from.network, context(client_credentials()), {});
  for (size_t i = 0; i < kClients; ++i) {
    theirs.connect(sim::World::address(1, kPort), Duration::seconds(1), [&](auto stream) {
      clients.push_back(std::make_unique<End>());
      clients.back()->take(std::move(*stream));
      clients.back()->write("hello");
    });
  }
  run();
  ASSERT_EQ(servers.size(), kClients);
  for (const auto& server : servers) EXPECT_EQ(server->text, "hello");
}

}  // namespace
}  // namespace conclave::tls::turnstile_test
