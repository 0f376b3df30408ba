// Many sockets at once: the calls themselves, and streams that use them.
#include "os/socket_calls.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <gtest/gtest.h>
#include <sys/uio.h>

#include "os/network/network.h"
#include "os/testing/world.h"

namespace conclave::os {
namespace {

struct Pair {
  Pair() {
    std::array<int, 2> both{};
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, both.data()), 0);
    here = Fd(both[0]);
    there = Fd(both[1]);
  }
  Fd here, there;
};

// One alone is called as ever, several by io_uring: nobody can tell.
TEST(SocketCalls, ReturnWhatTheCallsAloneWould) {
  SocketCalls calls;
  for (const size_t rounds : {1u, 20u}) {
    std::array<Pair, 3> pairs;
    pairs[1].there.reset();
    Bytes text = "hello";
    iovec part{.iov_base = text.data(), .iov_len = text.size()};
    msghdr message{};
    message.msg_iov = &part;
    message.msg_iovlen = 1;
    std::array<char, 16> into{};
    for (size_t i = 0; i < rounds; ++i) calls.send(pairs[0].here.get(), &message);
    for (const ssize_t n : calls.run()) EXPECT_EQ(n, 5);
    for (size_t i = 0; i < rounds; ++i) calls.send(pairs[1].here.get(), &message);
    for (const ssize_t n : calls.run()) EXPECT_EQ(n, -EPIPE) << "and no signal";
    for (size_t i = 0; i < rounds; ++i) calls.receive(pairs[0].there.get(), into.data(), 5);
    for (const ssize_t n : calls.run()) EXPECT_EQ(n, 5);
    EXPECT_EQ(BytesView(into.data(), 5), "hello");
    for (size_t i = 0; i < rounds; ++i) calls.receive(pairs[2].there.get(), into.data(), into.size());
    for (const ssize_t n : calls.run()) EXPECT_EQ(n, -EAGAIN) << "it does not wait";
    EXPECT_TRUE(calls.run().empty());
  }
}

// Streams of which each end answers what comes with the next number, until both are at kRounds.
class ManyStreams : public testing::Test {
 protected:
  static constexpr size_t kStreams = 150;  // more than go into one call
  static constexpr int kRounds = 20;

  struct End final : env::StreamHandler {
    void on_data(BytesView bytes) override {
      text += bytes;
      if (text.size() % 4 == 0 && text.size() < 4 * kRounds) stream->write(Bytes(4, 'x'));
      if (on_bytes) on_bytes();
    }
    void on_closed(const Error&) override {
      closed = true;
      if (on_end) on_end();
    }
    std::unique_ptr<env::Stream> stream;
    std::string text;
    bool closed = false;
    std::function<void()> on_bytes, on_end;
  };

  void connect_all() {
    listener_ =
        network_.listen({.host = "127.0.0.1", .port = 0}, [this](auto stream) { add(&servers_, stream); }).value();
    for (size_t i = 0; i < kStreams; ++i) {
      network_.connect(listener_->local(), kHangTimeout, [this](auto stream) { add(&clients_, *stream); });
    }
    ASSERT_TRUE(run_until(loop_, [&] { return servers_.size() == kStreams && clients_.size() == kStreams; }));
  }
  static void add(std::vector<std::unique_ptr<End>>* ends, std::unique_ptr<env::Stream>& stream) {
    ends->push_back(std::make_unique<End>());
    ends->back()->stream = std::move(stream);
    ends->back()->stream->set_handler(ends->back().get());
  }
  void begin() {
    for (const auto& client : clients_) client->stream->write(Bytes(4, 'x'));
  }

  Loop loop_;
  Network network_{loop_};
  std::unique_ptr<env::Listener> listener_;
  std::vector<std::unique_ptr<End>> servers_, clients_;
};

TEST_F(ManyStreams, EachGetsItsOwn) {
  connect_all();
  begin();
  const auto done = [](const auto& end) { return end->text.size() >= 4 * (kRounds - 1); };
  EXPECT_TRUE(
      run_until(loop_, [&] { return std::ranges::all_of(servers_, done) && std::ranges::all_of(clients_, done); }));
}

// What is received and sent together may end while the others of the same call are served.
TEST_F(ManyStreams, OneMayDestroyOthersOfTheSameCall) {
  connect_all();
  for (size_t i = 0; i + 1 < kStreams; i += 2) {
    servers_[i]->on_bytes = [this, i] {
      if (servers_[i]->text.size() == 40) servers_[i + 1]->stream.reset();
    };
  }
  begin();
  EXPECT_TRUE(run_until(loop_, [&] {
    return std::ranges::count_if(clients_, [](const auto& end) { return end->closed; }) == kStreams / 2 &&
           std::ranges::count_if(clients_, [](const auto& end) { return end->text.size() >= 4 * (kRounds - 1); }) >=
               static_cast<ptrdiff_t>(kStreams / 2);
  }));
}

TEST_F(ManyStreams, ABrokenOneMayDestroyOthersThatSendWithIt) {
  connect_all();
  for (const auto& client : clients_) client->stream->pause_reading();
  for (const auto& server : servers_) server->stream->write("never read");
  for (size_t i = 0; i + 1 < kStreams; i += 2) {
    servers_[i]->on_end = [this, i] { servers_[i + 1].reset(); };
  }
  ASSERT_TRUE(run_until(loop_, [&] {
    return std::ranges::all_of(servers_, [](const auto& end) { return end->stream->unsent_bytes() == 0; });
  }));
  loop_.post([this] {
    clients_.clear();  // with something unread: a reset
    for (const auto& server : servers_) server->stream->write("to nobody");
  });
  EXPECT_TRUE(run_until(loop_, [&] {
    return std::ranges::count_if(servers_, [](const auto& end) { return end == nullptr; }) == kStreams / 2;
  }));
}

}  // namespace
}  // namespace conclave::os
