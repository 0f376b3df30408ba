// The real loop and its worker. Real time passes here, but no test depends on how much.
#include "os/loop.h"

#include <algorithm>
#include <csignal>
#include <deque>
#include <gtest/gtest.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <thread>
#include <vector>

#include "os/signals.h"
#include "os/worker.h"

namespace conclave::os {
namespace {

TEST(Loop, TasksRunInOrderAndLaterOnesInLaterTurns) {
  Loop loop;
  std::string order;
  loop.post([&] {
    order += 'a';
    loop.post([&] {
      order += 'c';
      loop.stop();
    });
  });
  loop.post([&] { order += 'b'; });
  loop.run();
  EXPECT_EQ(order, "abc");
}

TEST(Loop, TimersRunByTimeNeverEarlyAndCancel) {
  Loop loop;
  Clock clock;
  const Instant start = clock.now();
  std::string order;
  loop.schedule(Duration::seconds(3'600), [&] { order += 'z'; });  // set first, but due last
  loop.schedule(Duration::micros(300), [&] { order += 'a'; });
  const auto dropped = loop.schedule(Duration::micros(500), [&] { order += 'x'; });
  loop.schedule(Duration::micros(2500), [&] {
    order += 'b';
    EXPECT_GE((clock.now() - start).us, 2500);
    loop.stop();
  });
  EXPECT_NE(dropped, 0u);
  loop.cancel(dropped);
  loop.cancel(dropped);
  loop.cancel(0);
  loop.run();
  EXPECT_EQ(order, "ab");
}

TEST(Loop, TimerMayCancelAnotherThatIsDue) {
  Loop loop;
  int ran = 0;
  env::TimerId second = 0;
  loop.schedule(Duration{0}, [&] {
    ++ran;
    loop.cancel(second);
    loop.schedule(Duration{0}, [&] { loop.stop(); });
  });
  second = loop.schedule(Duration{0}, [&] { ++ran; });
  loop.run();
  EXPECT_EQ(ran, 1);
}

TEST(Loop, PostsFromManyThreadsAllArrive) {
  Loop loop;
  constexpr int kThreads = 4, kPosts = 5000;
  int arrived = 0;
  std::vector<int> last(kThreads, -1);
  std::vector<std::thread> threads;
  for (int t = 0; t < kThreads; ++t) {
    threads.emplace_back([&, t] {
      for (int i = 0; i < kPosts; ++i) {
        loop.post([&, t, i] {
          EXPECT_EQ(last[static_cast<size_t>(t)] + 1, i) << "in the order of each thread";
          last[static_cast<size_t>(t)] = i;
          if (++arrived == kThreads * kPosts) loop.stop();
        });
      }
    });
  }
  loop.run();
  for (auto& thread : threads) thread.join();
  EXPECT_EQ(arrived, kThreads * kPosts);
}

TEST(Loop, FlushesOnceAtTheEndOfTheTurn) {
  struct Output final : Flusher {
    void flush() override { ++flushes; }
    int flushes = 0;
  };
  Loop loop;
  Output output, forgotten;
  loop.post([&] {
    loop.flush_later(&output);
    loop.flush_later(&output);
    loop.flush_later(&forgotten);
    loop.forget(&forgotten);
    EXPECT_EQ(output.flushes, 0);
  });
  const auto second_task = [&] {
    EXPECT_EQ(output.flushes, 0) << "same turn";
    loop.post([&] {
      EXPECT_EQ(output.flushes, 1);
      loop.stop();
    });
  };
  // A task that the loop's own thread posts is in a separate batch, so it runs in this turn however slow the first is.
  loop.schedule({}, [&] { loop.post(second_task); });
  loop.run();
  EXPECT_EQ(output.flushes, 1);
  EXPECT_EQ(forgotten.flushes, 0);
}

TEST(Loop, DestroyedTasksMayStillCallTheLoop) {
  struct Noisy {
    explicit Noisy(Loop& l) : loop(l), timer(l.schedule(Duration::seconds(1), [] {})) {}
    ~Noisy() {
      loop.cancel(timer);
      loop.post([] {});
    }
    Loop& loop;
    env::TimerId timer;
  };
  Loop loop;
  loop.post([owned = std::make_unique<Noisy>(loop)] {});
  loop.schedule(Duration::seconds(1), [owned = std::make_unique<Noisy>(loop)] {});
}

TEST(Worker, WorkIsInOrderOffTheLoopAndDoneOnIt) {
  Loop loop;
  Worker worker(loop, "test");
  std::string order;
  const auto loop_thread = std::this_thread::get_id();
  for (char c : {'a', 'b', 'c'}) {
    worker.submit(
        [&, c] {
          EXPECT_NE(std::this_thread::get_id(), loop_thread);
          order += c;
        },
        [&, c] {
          EXPECT_EQ(std::this_thread::get_id(), loop_thread);
          if (c == 'c') loop.stop();
        });
  }
  loop.run();
  EXPECT_EQ(order, "abc");
}

TEST(Worker, FullQueueMakesSubmitWaitAndShutdownDrains) {
  Loop loop;
  int done = 0;
  {
    Worker worker(loop, "test", /*queue_max=*/2);
    for (int i = 0; i < 100; ++i) worker.submit([&] { ++done; }, [] {});
  }
  EXPECT_EQ(done, 100);
}

TEST(Signals, ArriveOnTheLoop) {
  Loop loop;
  {
    Signals signals(loop);
    int got = 0;
    signals.on({SIGUSR1, SIGUSR2}, [&](int signal) {
      got = signal;
      loop.stop();
    });
    raise(SIGUSR2);
    loop.run();
    EXPECT_EQ(got, SIGUSR2);
  }
  Signals again(loop);  // the process-wide place is free again
}

TEST(Clock, NeverGoesBackAndEntropyVaries) {
  Clock clock;
  Instant last = clock.now();
  for (int i = 0; i < 1000; ++i) {
    const Instant now = clock.now();
    ASSERT_GE(now, last);
    last = now;
  }
  EXPECT_GT(clock.wall_ms(), 1'700'000'000'000);
  Entropy entropy;
  EXPECT_EQ(entropy.bytes(33).size(), 33u);
  EXPECT_NE(entropy.bytes(16), entropy.bytes(16));
  EXPECT_NE(entropy.u64(), entropy.u64());
}

// Passwords of sessions are drawn so.
TEST(Entropy, AMillionPasswordsDiffer) {
  Entropy entropy;
  std::vector<Bytes> passwords(1'000'000);
  for (Bytes& password : passwords) password = entropy.bytes(16);
  std::ranges::sort(passwords);
  EXPECT_EQ(std::ranges::adjacent_find(passwords), passwords.end());
}

// Is always ready, and uses up the whole time that a turn has for clients.
struct Busy final : Watcher, Flusher {
  Busy(Loop& its_loop, char its_letter, std::string* its_log) : loop(its_loop), letter(its_letter), log(its_log) {
    loop.watch(fd.get(), EPOLLIN, this);
  }
  ~Busy() override { loop.unwatch(fd.get(), this); }
  bool may_wait() const override { return letter != 'P'; }
  void on_ready(uint32_t) override { flush(); }
  void flush() override {
    *log += letter;
    if (may_wait()) std::this_thread::sleep_for(std::chrono::milliseconds(2));
  }

  Loop& loop;
  const char letter;
  std::string* const log;
  Fd fd{eventfd(1, 0)};
};

class LoopTurns : public ::testing::Test {
 protected:
  void run(int turns) {
    std::function<void()> count = [&] {
      log += '|';
      --turns == 0 ? loop.stop() : loop.post(count);
    };
    loop.post(count);
    loop.run();
  }

  Loop loop;
  std::string log;
  std::deque<Busy> sockets;
};

TEST_F(LoopTurns, ClientsTakeTurnsAndPeersAreServedInEach) {
  for (const char letter : {'a', 'b', 'c', 'P'}) sockets.emplace_back(loop, letter, &log);
  run(5);
  EXPECT_EQ(log, "Pa|Pb|Pc|Pa|Pb|");
}

TEST_F(LoopTurns, APeerIsServedHoweverManyClientsAreReady) {
  for (int i = 0; i < 600; ++i) sockets.emplace_back(loop, 'c', &log);
  loop.set_always_served(&sockets.emplace_back(loop, 'P', &log), true);
  run(2);
  EXPECT_EQ(log, "Pc|Pc|");
}

// Returns a task that uses up the whole time that a turn has for its queue.
Task slow_task(std::string* log, char letter) {
  return [log, letter] {
    *log += letter;
    std::this_thread::sleep_for(std::chrono::milliseconds(2));
  };
}

TEST_F(LoopTurns, DueTimersAreSpreadOverTurnsAndAnUrgentOneOvertakesThem) {
  sockets.emplace_back(loop, 'P', &log);
  for (const char letter : {'a', 'b', 'c'}) loop.schedule({}, slow_task(&log, letter));
  loop.schedule_urgent({}, [&] { log += 'U'; });
  run(3);
  EXPECT_EQ(log, "PUa|Pb|Pc|");
}

TEST_F(LoopTurns, TasksAreSpreadOverTurnsInOrder) {
  sockets.emplace_back(loop, 'P', &log);
  loop.post([&] {
    for (const char letter : {'c', 'd'}) loop.post(slow_task(&log, letter));
    loop.post([&] { loop.stop(); });
    slow_task(&log, 'a')();
  });
  loop.post(slow_task(&log, 'b'));
  loop.run();
  EXPECT_EQ(log, "PaPbPcPdP");
}

TEST_F(LoopTurns, ATaskFromAnotherThreadDoesNotWaitForABacklog) {
  loop.post([&] {
    loop.post([&] {
      std::thread([&] { loop.post([&] { log += 'R'; }); }).join();
      slow_task(&log, 'a')();
    });
    loop.post(slow_task(&log, 'b'));
    loop.post([&] { loop.stop(); });
  });
  loop.run();
  EXPECT_EQ(log, "aRb");
}

TEST_F(LoopTurns, OutputToClientsIsSpreadOverTurnsInOrder) {
  for (const char letter : {'a', 'b', 'P'}) {
    Busy& socket = sockets.emplace_back(loop, letter, &log);
    loop.rewatch(socket.fd.get(), 0, &socket);
    loop.flush_later(&socket, socket.may_wait());
  }
  run(3);
  EXPECT_EQ(log, "|Pa|b|");
}

}  // namespace
}  // namespace conclave::os
