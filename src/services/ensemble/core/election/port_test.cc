// Servers on machines of their own: one connection for each pair, whoever begins, and the last message is never lost.
#include "services/ensemble/core/election/port.h"

#include <gtest/gtest.h>
#include <map>

#include "sim/world/world.h"

namespace conclave::ensemble::port_test {
namespace {

using wire::apache::Notification;

constexpr uint16_t kPort = 3888;

class ElectionPortTest : public ::testing::Test {
 protected:
  ElectionPort& server(int64_t self, const std::vector<int64_t>& knows) {
    const env::World env = world.host(static_cast<uint32_t>(self)).env();
    std::map<int64_t, Addresses> servers;
    for (const int64_t other : knows) servers[other] = {sim::World::address(static_cast<uint32_t>(other), kPort)};
    ports[self] = std::make_unique<ElectionPort>(
        env.executor, env.network,
        ElectionPort::Settings{.self = self,
                               .listen = {{.host = "", .port = kPort}},
                               .addresses = {sim::World::address(static_cast<uint32_t>(self), kPort)},
                               .servers = std::move(servers)},
        [this, self](int64_t sender, const Notification& said) { heard[{sender, self}] = said.round; });
    EXPECT_TRUE(ports[self]->listen());
    return *ports[self];
  }
  void run() { world.run_for(Duration::seconds(1)); }

  sim::World world{1};
  std::map<int64_t, std::unique_ptr<ElectionPort>> ports;
  std::map<std::pair<int64_t, int64_t>, int64_t> heard;  // the last round, from one to the other
};

TEST_F(ElectionPortTest, EitherSideMayBegin) {
  for (const int64_t first : {1, 2}) {
    heard.clear();
    server(1, {2});
    server(2, {1});
    ports[first]->send(3 - first, {.round = 5});
    run();
    EXPECT_EQ((heard[{first, 3 - first}]), 5);
    ports[3 - first]->send(first, {.round = 6});
    run();
    EXPECT_EQ((heard[{3 - first, first}]), 6) << "over the same connection";
    ports.clear();
    run();
  }
}

TEST_F(ElectionPortTest, BothMayBeginAtOnce) {
  server(1, {2}).send(2, {.round = 1});
  server(2, {1}).send(1, {.round = 2});
  run();
  EXPECT_EQ((heard[{1, 2}]), 1);
  EXPECT_EQ((heard[{2, 1}]), 2);
  ports[1]->send(2, {.round = 3});
  run();
  EXPECT_EQ((heard[{1, 2}]), 3);
}

TEST_F(ElectionPortTest, OneThatNobodyListsIsCalledBack) {
  server(2, {});
  server(1, {2}).send(2, {.round = 1});
  run();
  EXPECT_EQ((heard[{1, 2}]), 1);
  ports[2]->send(1, {.round = 4});
  run();
  EXPECT_EQ((heard[{2, 1}]), 4);
}

TEST_F(ElectionPortTest, ABrokenConnectionIsMadeAnewByTheNextMessage) {
  server(1, {2}).send(2, {.round = 1});
  server(2, {1});
  ports[1]->send(2, {.round = 2});
  run();
  ports[1]->send(2, {.round = 3});
  run();
  EXPECT_EQ((heard[{1, 2}]), 3);
  for (int64_t round = 4; round < 8; ++round) {
    world.reset_connections(1, 2);
    run();
    ports[1 + round % 2]->send(2 - round % 2, {.round = round});
    run();
    EXPECT_EQ((heard[{1 + round % 2, 2 - round % 2}]), round);
  }
}

// One of its networks is down.
TEST_F(ElectionPortTest, AServerIsReachedAtWhicheverAddressAnswers) {
  server(1, {2});
  server(2, {1});
  const env::Address nowhere = sim::World::address(9, kPort);
  ports[1]->know({{2, {nowhere, sim::World::address(2, kPort)}}});
  ports[1]->send(2, {.round = 5});
  run();
  EXPECT_EQ((heard[{1, 2}]), 5);
}

TEST_F(ElectionPortTest, StrangersAreSentAway) {
  server(2, {1});
  const env::World env = world.host(1).env();
  std::unique_ptr<env::Stream> silent, wrong;
  struct Handler final : env::StreamHandler {
    void on_data(BytesView) override {}
    void on_closed(const Error&) override { closed = true; }
    bool closed = false;
  } silence, noise;
  env.network.connect(sim::World::address(2, kPort), Duration::seconds(1), [&](auto stream) {
    silent = *std::move(stream);
    silent->set_handler(&silence);
  });
  env.network.connect(sim::World::address(2, kPort), Duration::seconds(1), [&](auto stream) {
    wrong = *std::move(stream);
    wrong->set_handler(&noise);
    wrong->write(Bytes("GET / HTTP/1.1\r\n\r\n and more"));
  });
  run();
  EXPECT_TRUE(noise.closed);
  EXPECT_FALSE(silence.closed);
  world.run_for(ElectionPort::kHelloTimeout);
  EXPECT_TRUE(silence.closed);
}

}  // namespace
}  // namespace conclave::ensemble::port_test
