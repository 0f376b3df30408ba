// Small reads of many clients are received in one call, but need not be handled in one turn.
#include <deque>
#include <gtest/gtest.h>
#include <set>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>

#include "os/network/stream.h"
#include "os/testing/world.h"

namespace conclave::os::costly_input_test {
namespace {

struct Client final : env::StreamHandler {
  Client(Loop& loop, const int& its_turn) : turn(its_turn) {
    int fds[2];
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    other_end = Fd(fds[0]);
    stream = std::make_unique<TcpStream>(loop, Fd(fds[1]), env::Address{});
    stream->set_priority(env::Priority::client);
    stream->set_handler(this);
  }
  void send(char byte) const { EXPECT_EQ(write(other_end.get(), &byte, 1), 1); }
  // An 'x' takes longer than a turn has for input.
  void on_data(BytesView bytes) override {
    text += bytes;
    if (!bytes.contains('x')) return;
    costly_in = turn;
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }
  void on_closed(const Error&) override { text += '.'; }

  const int& turn;
  Fd other_end;
  std::unique_ptr<TcpStream> stream;
  std::string text;
  int costly_in = 0;
};

class CostlyInput : public testing::Test {
 protected:
  void SetUp() override {
    for (int i = 0; i < 8; ++i) clients.emplace_back(loop, turn).send('a');
    run(8);
    for (const Client& client : clients) client.send('x');
    run(1);
  }
  void run(int turns) {
    for (; turns > 0; --turns) {
      ++turn;
      loop.post([this] { loop.stop(); });
      loop.run();
    }
  }

  Loop loop;
  int turn = 0;
  std::deque<Client> clients;
};

TEST_F(CostlyInput, EachTurnHandlesOneAndLaterInputKeepsItsOrder) {
  for (Client& client : clients) {
    client.send('b');
    client.other_end = Fd();
  }
  run(40);
  std::set<int> turns;
  for (const Client& client : clients) {
    EXPECT_EQ(client.text, "axb.");
    turns.insert(client.costly_in);
  }
  EXPECT_EQ(turns.size(), clients.size());
}

TEST_F(CostlyInput, ReadNowTakesTheKeptBytesAndThenThoseInTheSocket) {
  for (Client& client : clients) {
    client.send('b');
    client.stream->read_now();
    EXPECT_EQ(client.text, "axb");
  }
}

// It is served before the clients, as the mailbox of a network thread is.
struct Poller final : Watcher {
  void on_ready(uint32_t) override {
    std::exchange(poll, [] {})();
  }
  std::function<void()> poll;
};

TEST_F(CostlyInput, AStreamThatIsReadEarlyInATurnGetsOneReceiveInIt) {
  const Fd ready(eventfd(1, 0));
  Poller poller;
  const std::string more = 'x' + std::string(Loop::kSmallBytes - 1, '1') + 'x';
  poller.poll = [&] {
    for (Client& client : clients) {
      client.stream->read_now();
      EXPECT_EQ(write(client.other_end.get(), more.data(), more.size()), std::ssize(more));
    }
  };
  loop.watch(ready.get(), EPOLLIN, &poller);
  for (size_t i = 0; i < 4; ++i) clients[i].stream->read_now();  // These make the loop receive together.
  for (const Client& client : clients) client.send('b');
  run(40);
  loop.unwatch(ready.get(), &poller);
  for (const Client& client : clients) EXPECT_TRUE(client.text == "axb" + more);
}

TEST_F(CostlyInput, AStreamWithInputLeftCanBePausedOrDestroyed) {
  std::vector<Client*> waiting;
  for (Client& client : clients) {
    if (client.text == "a") waiting.push_back(&client);
  }
  ASSERT_EQ(waiting.size(), 7u);
  waiting[0]->stream.reset();
  waiting[1]->stream->pause_reading();
  run(10);
  EXPECT_EQ(waiting[1]->text, "a");
  EXPECT_EQ(waiting[2]->text, "ax");
  waiting[1]->stream->resume_reading();
  run(1);
  EXPECT_EQ(waiting[1]->text, "ax");
}

}  // namespace
}  // namespace conclave::os::costly_input_test
