#include "env/clients/client_buffers.h"

#include <deque>
#include <gtest/gtest.h>

#include "env/testing/fakes.h"

namespace conclave::env::client_buffers_test {

constexpr size_t kMiB = 1 << 20;

// The front end's side of a connection whose requests have 1 MiB each.
struct Client final : ClientHoldings, StreamHandler {
  explicit Client(ClientBuffers& buffers)
      : stream(buffers.track(std::make_unique<FakeStream>(pipe, Address{"10.0.0.1", 1}), *this)) {
    pipe->stuck = true;
    stream->set_handler(this);
  }
  size_t held_bytes() const override { return received % kMiB; }
  std::optional<size_t> expected_bytes() const override { return kMiB; }
  size_t queued_bytes() const override { return 0; }
  void on_data(BytesView bytes) override { received += bytes.size(); }
  void on_closed(const Error&) override { stream.reset(); }

  std::shared_ptr<Pipe> pipe = std::make_shared<Pipe>();
  std::unique_ptr<ClientStream> stream;
  size_t received = 0;
};

class ClientBuffersTest : public ::testing::Test {
 protected:
  ClientBuffersTest() { executor.memory().set_limits({.total = 64 * kMiB, .state = 32 * kMiB}); }

  FakeClock clock;
  FakeExecutor executor{&clock};
  ClientBuffers buffers{clock, executor, {}}, others{clock, executor, {}};
};

TEST_F(ClientBuffersTest, AStalledClientIsDisconnectedAndASlowOneIsNot) {
  Client slow(buffers), stalled(buffers), prompt(buffers);
  slow.stream->write(Bytes(7 * kMiB, 'x'));
  stalled.stream->write(Bytes(6 * kMiB, 'x'));
  EXPECT_TRUE(prompt.stream->lacks_memory_for(kMiB));
  EXPECT_FALSE(prompt.stream->lacks_memory_for(100));
  for (int tick = 0; tick < 40; ++tick, --slow.pipe->unsent) {
    executor.advance(Duration::millis(100));
    ASSERT_TRUE(tick >= 29 || !stalled.pipe->closed) << "it gets three seconds";
  }
  EXPECT_TRUE(stalled.pipe->closed);
  EXPECT_FALSE(slow.pipe->closed);
  EXPECT_FALSE(prompt.stream->lacks_memory_for(kMiB));
}

TEST_F(ClientBuffersTest, FrontEndsShareTheAccount) {
  Client stalled(buffers), elsewhere(others);
  stalled.stream->write(Bytes(11 * kMiB, 'x'));
  executor.advance(Duration::seconds(10));
  EXPECT_FALSE(stalled.pipe->closed) << "nobody needs its memory";
  elsewhere.stream->write(Bytes(7 * kMiB, 'x'));
  executor.advance(Duration::millis(200));
  EXPECT_TRUE(stalled.pipe->closed);
  elsewhere.pipe->unsent = 0;
  executor.advance(Duration::millis(200));
  EXPECT_EQ(executor.memory().total(), ClientBuffers::kConnectionBytes);
}

TEST_F(ClientBuffersTest, LargeRequestsTakeTurnsAndAllArrive) {
  std::deque<Client> clients;
  for (int i = 0; i < 100; ++i) clients.emplace_back(buffers);
  const Bytes piece(32 << 10, 'x');
  size_t peak = 0;
  for (int ms = 0; ms < 3000; ++ms, executor.advance(Duration::millis(1))) {
    for (const Client& client : clients) {
      ASSERT_FALSE(client.pipe->closed);
      const size_t size = std::min(client.pipe->handler->wants_little() ? 4096 : piece.size(), kMiB - client.received);
      if (!client.pipe->paused && size > 0) client.pipe->handler->on_data(BytesView(piece).substr(0, size));
    }
    peak = std::max(peak, executor.memory().used(Use::requests));
  }
  EXPECT_LT(peak, 16 * kMiB);
  for (const Client& client : clients) EXPECT_EQ(client.received, kMiB);
}

TEST_F(ClientBuffersTest, ConnectionsTakeAThirdOfTheBuffersAtMost) {
  std::deque<Client> clients;
  while (buffers.has_room_for_connection() && clients.size() < 10'000) clients.emplace_back(buffers);
  EXPECT_EQ(clients.size(), 32 * kMiB / 3 / ClientBuffers::kConnectionBytes);
  clients.pop_back();
  EXPECT_TRUE(others.has_room_for_connection());
}

}  // namespace conclave::env::client_buffers_test
