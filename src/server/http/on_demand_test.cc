#include "server/http/on_demand.h"

#include <atomic>
#include <gtest/gtest.h>
#include <thread>
#include <vector>

namespace conclave::server {
namespace {

using std::chrono::milliseconds;

// Time passes only when the test advances it.
struct ManualClock : std::chrono::steady_clock {
  using time_point = std::chrono::time_point<ManualClock, duration>;
  static time_point now() { return time_point(milliseconds(elapsed_ms.load())); }
  static inline std::atomic<int64_t> elapsed_ms = 0;
};

// A loop that turns when the test says so.
class Loop final : public env::Executor {
 public:
  void post(Task task) override {
    const std::lock_guard lock(mutex_);
    tasks_.push_back(std::move(task));
  }
  env::TimerId schedule(Duration, Task) override { return 0; }
  void cancel(env::TimerId) override {}

  bool has_tasks() {
    const std::lock_guard lock(mutex_);
    return !tasks_.empty();
  }
  size_t run() {
    std::vector<Task> tasks;
    {
      const std::lock_guard lock(mutex_);
      tasks.swap(tasks_);
    }
    for (Task& task : tasks) task();
    return tasks.size();
  }

 private:
  std::mutex mutex_;
  std::vector<Task> tasks_;
};

TEST(OnDemand, ManyWhoAskCostTheLoopOneVisit) {
  Loop loop;
  uint64_t taken = 0;
  OnDemand<uint64_t, ManualClock> times(loop, [&] { return ++taken; });
  std::atomic<int> answered{0};
  std::vector<std::thread> readers;
  readers.reserve(8);
  for (int i = 0; i < 8; ++i) {
    readers.emplace_back([&] { answered += *times.get() == 1; });
  }
  while (loop.run() == 0) std::this_thread::yield();
  for (std::thread& reader : readers) reader.join();
  EXPECT_EQ(answered, 8);
  EXPECT_EQ(taken, 1U);
  EXPECT_EQ(loop.run(), 0U);
}

TEST(OnDemand, ALoopThatStandsStillIsWaitedForOnce) {
  Loop loop;
  uint64_t taken = 0;
  OnDemand<uint64_t, ManualClock> times(loop, [&] { return ++taken; }, milliseconds(30));
  std::thread first([&] { EXPECT_EQ(times.get(), nullptr); });
  while (!loop.has_tasks()) std::this_thread::yield();
  ManualClock::elapsed_ms += 30;
  first.join();
  // The clock does not advance, so a call that waited again would never return.
  for (int i = 0; i < 100; ++i) EXPECT_EQ(times.get(), nullptr);
  EXPECT_EQ(loop.run(), 1U);
  EXPECT_EQ(*times.get(), 1U) << "it turns again";
}

TEST(OnDemand, NobodyWaitsForALoopThatHasEnded) {
  Loop loop;
  uint64_t taken = 0;
  OnDemand<uint64_t, ManualClock> times(loop, [&] { return ++taken; }, std::chrono::hours(1));
  std::thread reader([&] { EXPECT_EQ(times.get(), nullptr); });
  while (!loop.has_tasks()) std::this_thread::yield();
  times.close();
  reader.join();
  EXPECT_EQ(times.get(), nullptr);
  loop.run();
  EXPECT_EQ(taken, 0U) << "what they are taken from may be gone";
}

}  // namespace
}  // namespace conclave::server
