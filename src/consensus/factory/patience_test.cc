// What every engine must do on machines that have much to do: the cell changes its master for a reason only (FD-02),
// and when there is one, it does so at once.
#include <algorithm>
#include <gtest/gtest.h>
#include <utility>

#include "consensus/factory/testing/engines.h"

namespace conclave::consensus::harness::patience_test {
namespace {

class Busy : public EveryEngine {};
INSTANTIATE_TEST_SUITE_P(Engines, Busy, kEngines, name_of_engine);

unsigned any(Cell& cell) {
  return static_cast<unsigned>(cell.random().between(1, cell.size()));
}

// One process or another stands still for up to `longest`, again and again.
void work(Cell& cell, Duration how_long, Duration longest) {
  const int64_t until = cell.now_us() + how_long.us;
  while (cell.now_us() < until) {
    const auto most = static_cast<uint64_t>(longest.us);
    cell.stand_still(any(cell), Duration::micros(static_cast<int64_t>(cell.random().below(most))));
    cell.run(Duration::micros(static_cast<int64_t>(cell.random().below(most))));
  }
  cell.run(longest);
}

TEST_P(Busy, ProcessesThatStandStillAgainAndAgainChangeNoMaster) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    Cell cell({.kind = kind(), .voters = seed % 2 ? 3u : 5u, .seed = seed});
    const unsigned master = cell.elect();
    work(cell, Duration::seconds(2), Duration::millis(100));
    work(cell, Duration::seconds(20), Duration::millis(300));
    EXPECT_EQ(cell.leads(), 1u) << "seed " << seed;
    EXPECT_TRUE(commits(cell, master, "x")) << "seed " << seed;
  }
}

// As when the machine itself is not run for a while. What each reads first when it goes on is a matter of chance.
TEST_P(Busy, AMachineThatStandsStillAsAWholeChangesNoMaster) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    Cell cell({.kind = kind(), .voters = 3, .seed = seed});
    const unsigned master = cell.elect();
    cell.run(Duration::millis(static_cast<int64_t>(1000 + seed * 3)));
    for (unsigned id = 1; id <= 3; ++id) cell.stand_still(id, Duration::seconds(3));
    cell.run(Duration::seconds(5));
    EXPECT_EQ(cell.leads(), 1u) << "seed " << seed;
    EXPECT_TRUE(commits(cell, master, "x")) << "seed " << seed;
  }
}

// It reads the answers of the others when it goes on: it has not lost its quorum.
TEST_P(Busy, AMasterThatStoodStillDoesNotTakeTheOthersToBeSilent) {
  Cell cell({.kind = kind(), .voters = 2});
  const unsigned master = cell.elect();
  cell.run(Duration::seconds(1));
  cell.stand_still(master, Duration::seconds(2));
  cell.run(Duration::seconds(3));
  EXPECT_EQ(cell.leads(), 1u);
  EXPECT_EQ(cell.master(), master);
}

TEST_P(Busy, AMasterThatStandsStillForLongIsReplaced) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    Cell cell({.kind = kind(), .voters = 3, .seed = seed});
    const unsigned master = cell.elect();
    work(cell, Duration::seconds(5), Duration::millis(150));
    ASSERT_EQ(cell.leads(), 1u) << "seed " << seed;
    cell.stand_still(master, Duration::seconds(20));
    EXPECT_TRUE(cell.run_until([&] { return cell.leads() == 2; }, kElection * 2 + Duration::seconds(1)))
        << "seed " << seed;
  }
}

TEST_P(Busy, QuietShortensTheTimeoutsAgain) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    Cell cell({.kind = kind(), .voters = 3, .seed = seed});
    const unsigned master = cell.elect();
    work(cell, Duration::seconds(3), Duration::millis(140));
    EXPECT_GT(status(cell, master).distance, Duration::millis(100)) << "seed " << seed;
    cell.run(Duration::seconds(10));
    EXPECT_EQ(status(cell, master).distance, Duration{0}) << "seed " << seed;
    cell.crash(master);
    EXPECT_NE(cell.elect(Config().election_timeout_max + Duration::millis(100)), 0u) << "seed " << seed;
  }
}

// A hint says that the process is gone: there is nothing to be patient for.
TEST_P(Busy, AKilledMasterIsReplacedAtOnce) {
  int split_votes = 0;  // two candidates at once: they try again after a while
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    Cell cell({.kind = kind(), .voters = 3, .seed = seed});
    const unsigned master = cell.elect();
    work(cell, Duration::seconds(3), Duration::millis(140));
    ASSERT_EQ(cell.leads(), 1u) << "seed " << seed;
    cell.crash(master);
    cell.hint_down(master);
    if (cell.elect(Duration::millis(200)) != 0) continue;
    ++split_votes;
    EXPECT_NE(cell.elect(Duration::seconds(1)), 0u) << "seed " << seed;
  }
  EXPECT_LE(split_votes, 2);
}

// Replicas whose election timeout has not expired stop campaigning after a second without a quorum.
TEST_P(Busy, ABrokenConnectionOverridesALongElectionTimeoutOnlyBriefly) {
  Config config;
  config.election_timeout_min = Duration::seconds(4);
  config.election_timeout_max = Duration::seconds(5);
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    Cell cell({.kind = kind(), .voters = 3, .seed = seed, .config = config});
    unsigned master = cell.elect(Duration::seconds(20));
    cell.run(Duration::seconds(1));
    cell.crash(master);
    cell.hint_down(master);
    const unsigned old = std::exchange(master, cell.elect(Duration::seconds(1)));
    ASSERT_NE(master, 0u) << "seed " << seed;

    cell.restart(old);
    cell.run(Duration::seconds(10));
    cell.isolate(old);
    cell.crash(master);
    cell.hint_down(master);
    cell.run(Duration::seconds(2));
    cell.heal();
    EXPECT_EQ(cell.elect(Duration::millis(1500)), 0u) << "seed " << seed;
    EXPECT_NE(cell.elect(Duration::seconds(3)), 0u) << "seed " << seed;
  }
}

size_t campaigns(Cell& cell) {
  size_t count = 0;
  for (unsigned id = 1; id <= cell.size(); ++id) {
    count += static_cast<size_t>(std::ranges::count(cell[id].roles, Role::candidate, &RoleChange::role));
  }
  return count;
}

// Who promised or voted gives the candidate its time: otherwise its own campaign ends the one that is about to be won.
TEST_P(Busy, AFailOverTakesOneCampaign) {
  constexpr uint64_t kSeeds = 301;
  size_t all = 0;
  std::vector<int64_t> times;  // ms
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    Cell cell({.kind = kind(), .voters = 3, .seed = seed});
    cell.faults().disk_min_us = 20'000;  // so that a campaign takes its time
    cell.faults().disk_max_us = 40'000;
    const unsigned master = cell.elect();
    cell.run(Duration::millis(static_cast<int64_t>(1000 + seed)));
    const int64_t dead_at = cell.now_us();
    const size_t before = campaigns(cell);
    cell.crash(master);
    ASSERT_NE(cell.elect(), 0u) << "seed " << seed;
    all += campaigns(cell) - before;
    times.push_back((cell.now_us() - dead_at) / 1000);
  }
  std::ranges::sort(times);
  printf("%zu campaigns of %zu fail-overs; median %ld ms, longest %ld ms\n", all, times.size(),
         static_cast<long>(times[kSeeds / 2]), static_cast<long>(times.back()));
  EXPECT_LE(all, kSeeds * 14 / 10);
  EXPECT_LE(times[kSeeds / 2], 450);
}

}  // namespace
}  // namespace conclave::consensus::harness::patience_test
