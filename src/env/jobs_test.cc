#include "env/jobs.h"

#include <gtest/gtest.h>
#include <optional>
#include <string>

#include "env/testing/fakes.h"

namespace conclave::env::jobs_test {

class JobsTest : public ::testing::Test {
 protected:
  JobsTest() { executor.jobs().set_slice(Duration::micros(400)); }

  // Writes the letter so many times, for 100 microseconds each.
  Job::Step writes(char letter, int times) {
    return [this, letter, times](Budget& budget) mutable {
      for (; times > 0 && !budget.is_spent(); --times, budget.spend(100'000)) written += letter;
      return done_if(times == 0);
    };
  }
  std::string turns() {
    while (executor.run_turn()) written += '|';
    return written;
  }

  FakeClock clock;
  FakeExecutor executor{&clock};
  std::string written;
};

TEST_F(JobsTest, AllJobsShareOneSliceOfEachTurn) {
  Job a(executor, "a", writes('a', 9)), b(executor, "b", writes('b', 5)), c(executor, "c", writes('c', 1));
  for (Job* job : {&a, &b, &c, &a}) job->wake();
  EXPECT_EQ(turns(), "aaaa|bbbb|caaa|baa|");
}

TEST_F(JobsTest, EventsGetMoreButDoNotStarveOthers) {
  Job a(executor, "a", writes('a', 5)), b(executor, "b", writes('b', 17), Lane::events);
  a.wake();
  b.wake();
  EXPECT_EQ(turns(), std::string(16, 'b') + "aaaa|ba|");
}

TEST_F(JobsTest, RequestsShareABudgetThatTheNextTurnRenews) {
  const auto take_all = [this] {
    return executor.jobs().within_turn([](Budget& budget) {
      const int64_t granted = budget.left();
      budget.spend(static_cast<size_t>(granted));
      return granted;
    });
  };
  for (int i = 0; i < 8; ++i) EXPECT_EQ(take_all(), 200'000);
  EXPECT_EQ(take_all(), 2000);
  executor.run_turn();
  EXPECT_EQ(take_all(), 200'000);
}

TEST_F(JobsTest, ChargedWorkCountsForTheLaneThatIsRunning) {
  Jobs& jobs = executor.jobs();
  const auto left = [&] { return jobs.within_lane(Lane::applying, [](Budget& budget) { return budget.left(); }); };
  EXPECT_EQ(left(), 1'600'000);
  EXPECT_TRUE(jobs.within_lane(Lane::applying, [&](Budget& budget) {
    jobs.charge(1'600'000);
    return budget.is_spent();
  }));
  EXPECT_EQ(left(), 0);
  executor.run_turn();
  EXPECT_EQ(left(), 1'600'000);
}

TEST_F(JobsTest, ADestroyedJobDoesNotRunAgain) {
  std::optional<Job> canceled(std::in_place, executor, "a", writes('a', 9)), self;
  self.emplace(executor, "b", [&](Budget&) {
    self.reset();
    written += 'b';
    return Progress::more;
  });
  canceled->run_now();
  canceled.reset();
  self->run_now();
  EXPECT_EQ(turns(), "aab|");
}

TEST_F(JobsTest, ABlockedJobIsPolledLessAndLessOften) {
  int polls = 0;
  Job job(executor, "a", [&](Budget&) { return ++polls, Progress::blocked; });
  job.wake();
  executor.advance(Duration::millis(1));
  EXPECT_EQ(polls, 2);
  executor.advance(Duration::seconds(1));
  polls = 0;
  executor.advance(Duration::seconds(1));
  EXPECT_EQ(polls, 10);
}

}  // namespace conclave::env::jobs_test
