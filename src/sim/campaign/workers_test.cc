// Child processes: results come back, and a child that dies or stays too long is a result too.
#include "sim/campaign/workers.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <gtest/gtest.h>
#include <map>
#include <unistd.h>

namespace conclave::cli {
namespace {

void use_cpu(Duration time) {
  const std::clock_t end = std::clock() + (time.ms() * CLOCKS_PER_SEC / 1000);
  while (std::clock() < end) {
  }
}

Bytes work(BytesView job) {
  if (job == "die") ::abort();
  if (job == "leave") ::_exit(7);
  if (job == "stay") {
    for (;;) ::pause();
  }
  if (job == "spin") use_cpu(Duration::seconds(10));
  if (job == "compute") use_cpu(Duration::millis(50));
  if (job == "pid") return std::to_string(::getpid());
  return "did " + Bytes(job);
}

// Waits until that many jobs are done.
std::map<uint64_t, Workers::Done> gather(Workers& workers, size_t count) {
  std::map<uint64_t, Workers::Done> all;
  while (all.size() < count && workers.busy() > 0) {
    for (Workers::Done& done : workers.wait(Duration::millis(10))) all[done.ticket] = std::move(done);
  }
  return all;
}

TEST(Workers, EachJobHasItsResult) {
  Workers workers(2, work, Duration::seconds(60));
  EXPECT_EQ(workers.idle(), 2u);
  workers.give(1, "a");
  workers.give(2, "b");
  EXPECT_EQ(workers.busy(), 2u);
  const auto all = gather(workers, 2);
  ASSERT_EQ(all.size(), 2u);
  EXPECT_EQ(all.at(1).result, "did a");
  EXPECT_EQ(all.at(2).result, "did b");
  EXPECT_EQ(workers.idle(), 2u);
  workers.give(3, Bytes(1 << 20, 'x'));  // more than a pipe holds
  EXPECT_EQ(gather(workers, 1).at(3).result->size(), (1u << 20) + 4);
}

TEST(Workers, AChildThatDiesIsToldAndReplaced) {
  Workers workers(1, work, Duration::seconds(60));
  workers.give(1, "die");
  const auto died = gather(workers, 1);
  ASSERT_EQ(died.size(), 1u);
  EXPECT_FALSE(died.at(1).result);
  EXPECT_FALSE(died.at(1).overstayed);
  EXPECT_NE(died.at(1).why.find("signal 6"), std::string::npos) << died.at(1).why;
  workers.give(2, "leave");
  EXPECT_NE(gather(workers, 1).at(2).why.find("exit code 7"), std::string::npos);
  workers.give(3, "c");
  EXPECT_EQ(gather(workers, 1).at(3).result, "did c");
}

TEST(Workers, AChildThatStaysTooLongIsStopped) {
  Workers workers(1, work, Duration::millis(300));
  workers.give(1, "stay");
  const auto stopped = gather(workers, 1);
  ASSERT_EQ(stopped.size(), 1u);
  EXPECT_TRUE(stopped.at(1).overstayed);
  EXPECT_FALSE(stopped.at(1).result);
  workers.give(2, "d");
  EXPECT_EQ(gather(workers, 1).at(2).result, "did d");
}

TEST(Workers, AJobThatUsesTooMuchCpuTimeIsStopped) {
  Workers workers(1, work, Duration::millis(100));
  workers.give(1, "spin");
  EXPECT_TRUE(gather(workers, 1).at(1).overstayed);
}

TEST(Workers, TheCpuTimeOfEarlierJobsDoesNotCount) {
  Workers workers(1, work, Duration::millis(300));
  for (uint64_t ticket = 1; ticket <= 8; ++ticket) {
    workers.give(ticket, "compute");
    EXPECT_EQ(gather(workers, 1).at(ticket).result, "did compute");
  }
}

TEST(Workers, AJobThatGetsNoCpuIsNotHung) {
  Workers workers(1, work, Duration::millis(300));
  workers.give(1, "pid");
  const pid_t child = std::stoi(gather(workers, 1).at(1).result.value_or("no result"));
  ASSERT_EQ(::kill(child, SIGSTOP), 0);
  workers.give(2, "a");
  ASSERT_TRUE(workers.wait(Duration::millis(600)).empty());
  ASSERT_EQ(::kill(child, SIGCONT), 0);
  EXPECT_EQ(gather(workers, 1).at(2).result, "did a");
}

}  // namespace
}  // namespace conclave::cli
