// Whole runs: the same plan is the same run, a healthy cell has nothing to be found, and what a run is judged by is
// really there. That broken code is found out is shown by the planted bugs (docs/internals/planted-bugs.md).
#include "sim/cluster/run.h"

#include <gtest/gtest.h>

#include "sim/cluster/plan/draw.h"
#include "sim/cluster/plan/lost_in_turn.h"
#include "sim/cluster/plan/removal.h"

namespace conclave::sim {
namespace {

std::string text_of(const RunResult& result) {
  std::string text;
  for (const check::Violation& violation : result.violations) text += violation.checker + ": " + violation.what + "\n";
  return text;
}

Plan short_plan(uint64_t seed) {
  return draw_plan(seed, Profile::swarm, Duration::seconds(10));
}

TEST(Run, TheSamePlanIsTheSameRun) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    const RunResult first = run(short_plan(seed));
    const RunResult second = run(short_plan(seed));
    EXPECT_EQ(first.trace_hash, second.trace_hash) << seed;
    EXPECT_EQ(first.figures.events, second.figures.events) << seed;
  }
  EXPECT_NE(run(short_plan(1)).trace_hash, run(short_plan(2)).trace_hash);
}

TEST(Run, ManySeedsPass) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    const RunResult result = run(short_plan(seed));
    EXPECT_EQ(result.verdict, Verdict::passed) << "seed " << seed << "\n"
                                               << text_of(result) << to_text(short_plan(seed));
  }
}

TEST(Run, AHealthyCellServesEverySizeOfIt) {
  for (const int64_t replicas : {1, 2, 3, 5, 7}) {
    Plan plan;
    plan.replicas = replicas;
    plan.safety = Duration::seconds(5);
    const RunResult result = run(plan);
    EXPECT_EQ(result.verdict, Verdict::passed) << text_of(result);
    EXPECT_EQ(result.figures.masters, 1u) << replicas;
    const auto closed = static_cast<uint64_t>(plan.clients);  // at the end; of that no answer is written down
    EXPECT_EQ(result.figures.answered + closed, result.figures.operations) << replicas;
    EXPECT_GT(result.figures.linear_checked, 20u);
    EXPECT_GT(result.figures.digests_compared, static_cast<uint64_t>(replicas));
  }
}

TEST(Run, NoProgressIsFound) {
  Plan plan;
  plan.safety = Duration::seconds(1);
  plan.settle_bound = Duration::seconds(1);
  plan.clients = 1;
  plan.latency_min = plan.latency_max = Duration::seconds(2);  // nobody can be elected
  const RunResult result = run(plan);
  EXPECT_EQ(result.verdict, Verdict::no_liveness);
  ASSERT_FALSE(result.violations.empty());
  EXPECT_EQ(result.violations[0].checker, "liveness");
}

// A history that was spoilt is found out by the checkers that a run uses.
TEST(Run, TheHistoryIsThatOfTheClients) {
  Plan plan;
  plan.safety = Duration::seconds(5);
  check::History history;
  RunOptions options;
  options.on_history = [&history](const check::History& seen) { history = seen; };
  const RunResult result = run(plan, std::move(options));
  EXPECT_EQ(history.operations.size(), result.figures.operations);
  EXPECT_EQ(history.log.size(), result.figures.transactions);
  EXPECT_FALSE(history.session_events.empty());
  EXPECT_FALSE(history.signs_of_life.empty());
  EXPECT_FALSE(history.healthy.empty());
}

// Without being told who founded the cell; and nobody who lost its disk founds another one.
TEST(Run, B38_ReplicasMeetAndFoundTheirCell) {
  for (const int64_t replicas : {1, 3, 5}) {
    Plan plan;
    plan.replicas = replicas;
    plan.observers = 1;
    plan.spares = 1;
    plan.founded = false;
    plan.safety = Duration::seconds(8);
    for (const int64_t at : {2, 3, 4, 5}) {
      plan.faults.push_back({.at = Duration::seconds(at),
                             .kind = FaultKind::lose_disk,
                             .target = {},
                             .lasting = Duration::millis(300),
                             .amount = 0,
                             .choice = static_cast<uint64_t>(at)});
    }
    const RunResult result = run(plan);
    EXPECT_EQ(result.verdict, Verdict::passed) << replicas << "\n" << text_of(result);
    EXPECT_GT(result.figures.transactions, 10u);
  }
}

// Disks lost one after the other: who has learnt the tree again founds no cell with those that have nothing.
TEST(Run, ACellWhoseDisksAreLostInTurnIsNotFoundedAgain) {
  uint64_t lost = 0;
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    Plan plan;
    plan.seed = static_cast<int64_t>(seed);
    Random random(seed);
    lose_disks_in_turn(random, &plan);
    const RunResult result = run(plan);
    EXPECT_EQ(result.verdict, Verdict::passed) << seed << "\n" << text_of(result);
    for (const uint64_t count : result.figures.struck[static_cast<size_t>(FaultKind::lose_disk)]) lost += count;
  }
  EXPECT_GE(lost, 15u);
}

// Everything that a fault of this kind may do is done somewhere: none is left out always.
TEST(Run, EveryKindOfFaultStrikes) {
  for (const FaultType& type : fault_types()) {
    Plan plan;
    plan.replicas = 5;
    plan.leases = type.kind != FaultKind::clock_jump;
    plan.safety = Duration::seconds(6);
    if (type.kind == FaultKind::crash_in_fail_over) plan.lock_clients = 3;
    if (type.kind == FaultKind::change_members) plan.spares = 2;
    for (const int64_t at : {2, 3, 4}) {
      plan.faults.push_back({.at = Duration::seconds(at),
                             .kind = type.kind,
                             .target = {},
                             .lasting = Duration::millis(500),
                             .amount = type.kind == FaultKind::clock_rate           ? 1'000'400u
                                       : type.kind == FaultKind::wall_clock_jump    ? 999'990'000u
                                       : type.kind == FaultKind::crash_in_fail_over ? 4u
                                       : type.kind == FaultKind::remove_files       ? uint64_t{kRemovals}
                                                                                    : 20u,
                             .choice = static_cast<uint64_t>(at)});
    }
    const RunResult result = run(plan);
    EXPECT_EQ(result.verdict, Verdict::passed) << type.name << "\n" << text_of(result);
    uint64_t struck = 0;
    for (const uint64_t count : result.figures.struck[static_cast<size_t>(type.kind)]) struck += count;
    EXPECT_GT(struck, 0u) << type.name;
  }
}

// Whatever somebody takes away from a replica, while it runs or before it starts, the cell goes on, and the replica
// says what is missing if it cannot.
TEST(Run, AnyFilesMayBeRemoved) {
  for (uint64_t what = 1; what <= kRemovals; ++what) {
    for (uint64_t choice = 1; choice <= 4; ++choice) {
      Plan plan;
      plan.seed = static_cast<int64_t>(choice);
      plan.snapshot_entries = 10;
      plan.snapshot_share_percent = 0;
      plan.entries_kept_in_memory = 0;
      plan.journal_segment_bytes = 16 << 10;
      plan.data_bytes_max = 8000;
      plan.safety = Duration::seconds(8);
      for (const int64_t at : {3, 5}) {
        plan.faults.push_back({.at = Duration::seconds(at),
                               .kind = FaultKind::remove_files,
                               .target = {1},
                               .lasting = Duration::millis(300),
                               .amount = what,
                               .choice = choice});
      }
      const RunResult result = run(plan);
      EXPECT_EQ(result.verdict, Verdict::passed) << what << " " << choice << "\n" << text_of(result);
    }
  }
}

// Two things at once, the same again, and no client waits for long.
TEST(Run, ThingsMayMeet) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    const Plan plan = draw_plan(seed, Profile::meetings, Duration::seconds(20));
    const RunResult result = run(plan);
    EXPECT_EQ(result.verdict, Verdict::passed) << "seed " << seed << "\n" << text_of(result) << to_text(plan);
  }
}

// All disks are lost and there is a backup, or there is none and one disk is left: either way the cell goes on, with
// one founder or with all.
TEST(Run, ACellGoesOnAfterADisaster) {
  for (const bool restored : {true, false}) {
    for (const int64_t founders : {1, 3}) {
      Plan plan;
      plan.safety = Duration::seconds(12);
      plan.lock_clients = 2;
      plan.disaster_at = Duration::seconds(7);
      if (restored) plan.backup_at = Duration::seconds(4);
      plan.founders = founders;
      const RunResult result = run(plan);
      EXPECT_EQ(result.verdict, Verdict::passed) << to_text(plan) << text_of(result);
      EXPECT_EQ(result.figures.restored, restored ? 1u : 0u);
      EXPECT_EQ(result.figures.recovered, restored ? 0u : 1u);
      EXPECT_GE(result.figures.masters, 2u);
    }
  }
}

// A cell that cannot answer in time is found out.
TEST(Run, AClientThatWaitsTooLongIsFound) {
  Plan plan;
  plan.safety = Duration::seconds(5);
  plan.answer_within = Duration::millis(1);
  plan.latency_min = plan.latency_max = Duration::millis(4);  // too little for timeouts to leave room for it
  const RunResult result = run(plan);
  ASSERT_FALSE(result.violations.empty());
  EXPECT_EQ(result.violations[0].checker, "delays");
}

}  // namespace
}  // namespace conclave::sim
