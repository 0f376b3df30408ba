#include "frontend/chubby/tunnels/tunnels.h"

#include "base/random.h"
#include "frontend/chubby/testing/world.h"

namespace conclave::frontend::chubby {
namespace tunnels_test {

constexpr ReplicaId kMaster{1}, kFollower{2};

// One end of a connection between two replicas. Frames wait until the test lets them pass.
class PeerEnd final : public env::PeerNetwork {
 public:
  void set_peers(env::PeerTable) override {}
  void start() override {}
  bool connected(ReplicaId) const override { return true; }
  uint64_t features(ReplicaId) const override { return features_of_peer; }
  size_t queued_bytes(ReplicaId, env::PeerLane) const override {
    size_t bytes = 0;
    for (const Bytes& frame : frames) bytes += frame.size();
    return bytes;
  }
  using PeerNetwork::deliver, PeerNetwork::tell_down;

  std::deque<Bytes> frames;
  uint64_t features_of_peer = env::kForwardsLocks;

 private:
  void transmit(ReplicaId, Bytes frame, env::PeerLane) override { frames.push_back(std::move(frame)); }
};

class ForwardingTest : public ChubbyTest {
 protected:
  ForwardingTest() {
    lead();
    server->forward_through(at_master);
    follower_replica.self = kFollower;
    follower_replica.master = kMaster;
    follower_replica.peers = replica.peers;
    Settings settings;
    settings.listen = {{"0.0.0.0", 7000}};
    follower.emplace(clock, executor, entropy, follower_replica, std::move(settings));
    follower->forward_through(at_follower);
    EXPECT_TRUE(follower->listen(follower_network));
  }
  ~ForwardingTest() override { server.reset(); }

  void pass() {
    for (executor.run(); !at_master.frames.empty() || !at_follower.frames.empty(); advance(Duration::millis(5))) {
      for (const Bytes& frame : std::exchange(at_follower.frames, {})) at_master.deliver(kFollower, frame);
      for (const Bytes& frame : std::exchange(at_master.frames, {})) at_follower.deliver(kMaster, frame);
    }
  }
  TestClient greet(bool asks_for_forwarding = true) {
    TestClient client(&executor, follower_network.connect({"10.7.7.7", 999}));
    wire::Hello hello;
    hello.set_forward(asks_for_forwarding);
    hello.set_no_cache(true);
    client.hello(hello);
    pass();
    return client;
  }
  wire::Reply call(TestClient& client, wire::Call body) {
    const uint64_t number = client.ask(std::move(body));
    pass();
    return client.reply(number).value();
  }

  PeerEnd at_master, at_follower;
  env::FakeNetwork follower_network;
  replica::FakeReplica follower_replica{&executor};
  std::optional<Server> follower;
};

TEST_F(ForwardingTest, TheMasterServesTheClientUnderItsOwnAddress) {
  TestClient client = greet();
  ASSERT_TRUE(client.welcomed());
  EXPECT_EQ(server->client_of(SessionId(client.session)), "10.7.7.7:999");
  ASSERT_EQ(call(client, TestClient::open_call(1, "/f", kReadWrite, wire::Open::MUST)).code(), wire::OK);
  Random random(1);
  for (const size_t size : {size_t{1}, size_t{40'000}, wire::kFileBytesMax}) {
    std::string contents(size, ' ');
    for (char& byte : contents) byte = static_cast<char>(random.below(256));
    ASSERT_EQ(call(client, TestClient::set_call(1, contents)).code(), wire::OK);
    EXPECT_EQ(call(client, TestClient::get_call(1)).contents().contents(), contents);
  }
  hang_up(client);
  pass();
  EXPECT_EQ(server->figures().connections, 0);
  EXPECT_EQ(follower->figures().forwarded, 0);
}

TEST_F(ForwardingTest, ItRedirectsUnlessTheClientAsksAndTheMasterCanTakeIt) {
  EXPECT_EQ(greet(/*asks_for_forwarding=*/false).elsewhere().value().master_host(), "one");
  at_follower.features_of_peer = 0;
  EXPECT_EQ(greet().elsewhere().value().master_host(), "one");
}

TEST_F(ForwardingTest, TheConnectionEndsWithTheMasterTheLinkOrADroppedFrame) {
  const std::vector<std::function<void(TestClient&)>> faults{
      [&](TestClient&) { follower->on_role({.master = ReplicaId(3)}); },
      [&](TestClient&) { at_follower.tell_down(kMaster); },
      [&](TestClient& client) {
        client.keep_alive();
        at_follower.frames.clear();
        client.cancel(1);
      },
      [&](TestClient&) { replica.end_mastership(); }};
  for (const auto& fault : faults) {
    TestClient client = greet();
    ASSERT_TRUE(client.welcomed());
    EXPECT_FALSE(client.closed());
    fault(client);
    pass();
    EXPECT_TRUE(client.closed()) << &fault - faults.data();
  }
}

TEST_F(ForwardingTest, AMasterThatRequiresTlsTakesNoPlaintextClient) {
  server->forward_through(at_master, /*requires_tls=*/true);
  EXPECT_TRUE(greet().closed());
}

TEST_F(ForwardingTest, TheMasterDropsAnExpiredClientThatTakesNoResponses) {
  TestClient client = greet();
  ASSERT_TRUE(client.welcomed());
  call(client, TestClient::open_call(1, "/f", kReadWrite, wire::Open::MUST));
  call(client, TestClient::set_call(1, std::string(wire::kFileBytesMax, 'x')));
  client.ask(TestClient::get_call(1));
  for (const Bytes& frame : std::exchange(at_follower.frames, {})) at_master.deliver(kFollower, frame);
  executor.run();
  expire(client);
  EXPECT_EQ(server->figures().connections, 1);
  advance(Duration::seconds(11));
  EXPECT_EQ(server->figures().connections, 0);
}

TEST_F(ForwardingTest, ASlowLinkHoldsClientsBack) {
  std::vector<TestClient> clients;
  while (clients.size() < 10) {
    ASSERT_TRUE(clients.emplace_back(greet()).welcomed());
    call(clients.back(), TestClient::open_call(1, "/f", kReadWrite, wire::Open::IF_MISSING));
  }
  for (TestClient& client : clients) client.ask(TestClient::set_call(1, std::string(wire::kFileBytesMax, 'x')));
  EXPECT_LT(at_follower.queued_bytes(kMaster, env::PeerLane::ordered), 300 << 10);
  EXPECT_TRUE(clients.back().pipe().paused);
  pass();
  for (TestClient& client : clients) {
    EXPECT_EQ(client.code(client.last_call), wire::OK);
    EXPECT_FALSE(client.pipe().paused);
  }
}

}  // namespace tunnels_test
}  // namespace conclave::frontend::chubby
