// The contract of env::Stream for connections on network threads. The clients are ordinary streams on the test's loop.
#include "os/threads/pool.h"

#include <algorithm>
#include <deque>
#include <filesystem>
#include <fstream>
#include <gtest/gtest.h>
#include <optional>
#include <thread>
#include <unistd.h>

#include "base/random.h"
#include "env/offloaded_stream.h"
#include "env/testing/fakes.h"
#include "os/testing/world.h"
#include "os/threads/mailbox.h"
#include "os/threads/output_queue.h"
#include "os/threads/read_window.h"

namespace conclave::os::threads {
namespace {

struct Party final : env::StreamHandler {
  void on_data(BytesView bytes) override {
    EXPECT_FALSE(closed || data_ended);
    text += bytes;
    if (on_bytes) on_bytes(bytes);
  }
  bool wants_little() const override { return lacks_memory; }
  bool on_data_end() override {
    EXPECT_FALSE(std::exchange(data_ended, true));
    return answers;
  }
  void on_closed(const Error& reason) override {
    EXPECT_FALSE(closed);
    closed = reason;
  }

  std::unique_ptr<env::Stream> stream;
  std::function<void(BytesView)> on_bytes;
  Bytes text;
  std::optional<Error> closed;
  bool lacks_memory = false;
  bool answers = false;
  bool data_ended = false;
};

// Returns when the other threads have done all that they can do without this one, however late they are scheduled.
void wait_until_threads_block() {
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
    if (task.path().filename() == std::to_string(gettid())) continue;
    for (std::string stat; std::getline(std::ifstream(task.path() / "stat"), stat) && !stat.contains(") S ");) {
      std::this_thread::sleep_for(std::chrono::microseconds(100));
    }
  }
}

class PoolTest : public testing::Test {
 protected:
  void start(size_t threads, size_t connections) {
    pool_ = Pool::start(loop_, network_, threads).value();
    const auto accept = [this](std::unique_ptr<env::Stream> stream) {
      servers_.emplace_back().stream = std::move(stream);
      on_accept_(servers_.back());
    };
    listener_ = network_.listen({.host = "127.0.0.1", .port = 0}, accept).value();
    while (clients_.size() < connections) connect();
  }
  void connect() {
    Party& client = clients_.emplace_back();
    network_.connect(listener_->local(), kHangTimeout, [&client](auto stream) {
      client.stream = std::move(stream).value();
      client.stream->set_handler(&client);
    });
    ASSERT_TRUE(until([&] { return client.stream != nullptr && servers_.size() == clients_.size(); }));
  }
  bool until(const std::function<bool()>& reached) { return run_until(loop_, reached); }
  // Gives something that must not happen the time to happen.
  void linger() {
    for (int round = 0; round < 50; ++round) {
      wait_until_threads_block();
      loop_.schedule(Duration::millis(2), [this] { loop_.stop(); });
      loop_.run();
    }
  }
  // Opens the read windows fully.
  void warm_up() {
    for (size_t i = 0; i < clients_.size(); ++i) {
      clients_[i].stream->write(bulk_);
      ASSERT_TRUE(until([&] { return servers_[i].text.size() == bulk_.size(); }));
      servers_[i].text.clear();
    }
  }
  // All clients send a lot, and each server pauses at its first input. Returns how much arrives nevertheless.
  size_t flood() {
    for (Party& server : servers_) server.on_bytes = [&server](BytesView) { server.stream->pause_reading(); };
    for (Party& client : clients_) client.stream->write(bulk_);
    loop_.post([this] { loop_.stop(); });
    loop_.run();
    wait_until_threads_block();  // the loop is busy while the threads read
    EXPECT_TRUE(until([&] { return std::ranges::none_of(servers_, &Bytes::empty, &Party::text); }));
    linger();
    size_t arrived = 0;
    for (const Party& server : servers_) arrived += server.text.size();
    return arrived;
  }

  const Bytes bulk_ = Bytes(1 << 20, 'x');
  Loop loop_;
  Network network_{loop_};
  std::unique_ptr<Pool> pool_;
  std::unique_ptr<env::Listener> listener_;
  std::deque<Party> servers_, clients_;
  std::function<void(Party&)> on_accept_ = [](Party& server) { server.stream->set_handler(&server); };
};

TEST_F(PoolTest, EchoesEveryByteInOrderWhileServersPauseAtRandom) {
  start(3, 12);
  Random random(59);
  for (Party& server : servers_) {
    server.on_bytes = [&, own = &server](BytesView bytes) {
      while (!bytes.empty()) {
        const BytesView piece = bytes.substr(0, random.between(1, 4'000));
        own->stream->write(Bytes(piece));
        bytes.remove_prefix(piece.size());
      }
      own->lacks_memory = random.chance(1, 8);
      if (!random.chance(1, 4)) return;
      own->stream->pause_reading();
      loop_.schedule(Duration::micros(300), [own] { own->stream->resume_reading(); });
    };
  }
  std::vector<Bytes> expected(clients_.size());
  for (size_t i = 0; i < clients_.size(); ++i) {
    while (expected[i].size() < 400'000) expected[i] += std::to_string(random.u64());
    clients_[i].stream->write(expected[i]);
  }
  for (size_t i = 0; i < clients_.size(); ++i) {
    ASSERT_TRUE(until([&] { return clients_[i].text.size() >= expected[i].size(); }));
    EXPECT_TRUE(clients_[i].text == expected[i]);
    EXPECT_TRUE(until([&] { return servers_[i].stream->unsent_bytes() == 0; }));
  }
}

TEST_F(PoolTest, RunsLayersOnAllThreads) {
  std::array<std::thread::id, 3> seen{};
  on_accept_ = [&](Party& server) {
    dynamic_cast<env::OffloadedStream&>(*server.stream)
        .add_layer([id = &seen.at(servers_.size() - 1)](env::Executor&, std::unique_ptr<env::Stream> socket) {
          *id = std::this_thread::get_id();
          return socket;
        });
    server.stream->set_handler(&server);
  };
  start(3, 3);
  pool_.reset();
  EXPECT_EQ((std::set{seen[0], seen[1], seen[2], std::this_thread::get_id(), std::thread::id()}).size(), 5u);
}

TEST_F(PoolTest, CountsBytesAsUnsentUntilTheSocketTakesThem) {
  start(1, 1);
  env::Stream& stream = *servers_[0].stream;
  clients_[0].stream->pause_reading();
  for (int i = 0; i < 32; ++i) stream.write(bulk_);
  EXPECT_EQ(stream.unsent_bytes(), 32 * bulk_.size());
  linger();
  EXPECT_GT(stream.unsent_bytes(), 16 * bulk_.size());
  clients_[0].stream->resume_reading();
  ASSERT_TRUE(until([&] { return stream.unsent_bytes() == 0; }));
  stream.write("a short response is reported too");
  EXPECT_TRUE(until([&] { return stream.unsent_bytes() == 0; }));
}

TEST(OutputQueueTest, ConnectionsTakeTurnsAndWaitForRoom) {
  env::FakeClock clock;
  env::FakeExecutor executor{&clock};
  const auto pipe = std::make_shared<env::Pipe>(), other_pipe = std::make_shared<env::Pipe>();
  pipe->stuck = true;
  env::FakeStream stream(pipe, {}), other_stream(other_pipe, {});
  bool is_empty = false;
  size_t written_before_other = 0;
  OutputQueue busy(executor, stream, stream, [&] { is_empty = true; });
  OutputQueue other(executor, other_stream, other_stream, [&] { written_before_other = stream.unsent_bytes(); });
  for (int i = 0; i < 100; ++i) busy.add(Bytes(OutputQueue::kShareBytes, 'x'));
  other.add("short");
  executor.run();
  EXPECT_EQ(written_before_other, OutputQueue::kShareBytes);
  EXPECT_EQ(busy.bytes(), 96 * OutputQueue::kShareBytes);
  busy.drain();
  executor.run();
  EXPECT_TRUE(is_empty);
  EXPECT_EQ(stream.unsent_bytes(), 100 * OutputQueue::kShareBytes);
}

TEST_F(PoolTest, ReadsLittleAheadOfANewConnection) {
  start(1, 1);
  EXPECT_LE(flood(), 2 * ReadWindow::kSmallBytes);
}

TEST_F(PoolTest, ReadsOneWindowAheadOfAPause) {
  start(1, 1);
  warm_up();
  EXPECT_LE(flood(), ReadWindow::kBytesMax + ReadWindow::kFirstBytes);
  servers_[0].on_bytes = nullptr;
  servers_[0].stream->resume_reading();
  EXPECT_TRUE(until([&] { return servers_[0].text.size() == bulk_.size(); }));
}

TEST_F(PoolTest, ShrinksAllWindowsWhenMemoryRunsShort) {
  start(1, 64);
  warm_up();
  for (Party& server : servers_) server.lacks_memory = true;
  EXPECT_LE(flood(), 2 * Mailbox::kQueuedBytes + servers_.size() * 2 * ReadWindow::kSmallBytes);
}

TEST_F(PoolTest, HoldsBackTheEndOfDataWhilePaused) {
  start(1, 1);
  Party& server = servers_[0];
  server.on_bytes = [&](BytesView) {
    wait_until_threads_block();  // the thread reads the FIN meanwhile
    server.stream->pause_reading();
  };
  clients_[0].stream->write("requests");
  clients_[0].stream->end_data();
  ASSERT_TRUE(until([&] { return server.text == "requests"; }));
  linger();
  EXPECT_FALSE(server.data_ended);
  server.stream->resume_reading();
  ASSERT_TRUE(until([&] { return server.closed && clients_[0].closed; }));
  EXPECT_TRUE(server.data_ended);
}

TEST_F(PoolTest, AnswersAfterTheEndOfData) {
  start(1, 1);
  servers_[0].answers = true;
  clients_[0].stream->end_data();
  ASSERT_TRUE(until([&] { return servers_[0].data_ended; }));
  for (int i = 0; i < 8; ++i) servers_[0].stream->write(bulk_);
  servers_[0].stream->close_after_writes();
  ASSERT_TRUE(until([&] { return servers_[0].closed && clients_[0].closed; }));
  EXPECT_EQ(clients_[0].text.size(), 8 * bulk_.size());
}

TEST_F(PoolTest, SendsARefusalWithoutAHandler) {
  on_accept_ = [](Party& server) {
    server.stream->write("too many connections");
    server.stream.reset();
  };
  start(1, 1);
  ASSERT_TRUE(until([&] { return clients_[0].closed.has_value(); }));
  EXPECT_EQ(clients_[0].text, "too many connections");
}

TEST_F(PoolTest, DoesNotGiveTheInputOfADestroyedStreamToItsSuccessor) {
  start(1, 1);
  clients_[0].stream->write("for the first");
  network_.connect(listener_->local(), kHangTimeout,
                   [&](auto stream) { clients_.emplace_back().stream = std::move(stream).value(); });
  loop_.post([this] { loop_.stop(); });
  loop_.run();
  wait_until_threads_block();  // the input and the next client now wait for the loop
  servers_[0].stream.reset();
  ASSERT_TRUE(until([&] { return servers_.size() == 2 && clients_.size() == 2; }));
  clients_[1].stream->write("for the second");
  ASSERT_TRUE(until([&] { return servers_[1].text.ends_with("second"); }));
  EXPECT_EQ(servers_[1].text, "for the second");
}

TEST_F(PoolTest, ClosesTheOldestSilentConnection) {
  network_.limit_newcomers({.in_all = 2, .per_address = 2});
  start(2, 2);
  servers_[0].stream->keep();
  connect();
  connect();
  ASSERT_TRUE(until([&] { return clients_[1].closed.has_value(); }));
  EXPECT_EQ(servers_[1].closed.value_or(closed_by_peer()).kind, ErrorKind::limit);
  EXPECT_FALSE(servers_[0].closed || servers_[2].closed || servers_[3].closed);
}

TEST_F(PoolTest, StopsWhileAThreadWaitsForTheLoop) {
  start(1, 8);
  warm_up();
  for (Party& client : clients_) client.stream->write(bulk_);
  loop_.post([this] { loop_.stop(); });
  loop_.run();
  wait_until_threads_block();
  pool_.reset();
  servers_[0].stream->write("ignored");
  EXPECT_TRUE(until([&] { return clients_[0].closed.has_value(); }));
  EXPECT_FALSE(servers_[0].closed);
}

}  // namespace
}  // namespace conclave::os::threads
