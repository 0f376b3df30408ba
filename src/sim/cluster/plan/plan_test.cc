#include "sim/cluster/plan/plan.h"

#include <algorithm>
#include <gtest/gtest.h>
#include <set>

#include "replica/options.h"
#include "sim/cluster/plan/draw.h"

namespace conclave::sim {
namespace {

std::string why(std::string_view text) {
  const auto plan = parse_plan(text);
  return plan ? "taken" : plan.error().message;
}

TEST(Fault, EveryKindIsWrittenAndReadBack) {
  for (const FaultType& type : fault_types()) {
    const Fault fault{.at = Duration::micros(1'234'567),
                      .kind = type.kind,
                      .target = {Target::kMaster},
                      .lasting = Duration::millis(3200),
                      .amount = 512,
                      .choice = 0xFFFF'FFFF'FFFF'FFFF};
    const auto read = parse_fault(to_string(fault));
    ASSERT_TRUE(read) << read.error().message;
    EXPECT_EQ(*read, fault) << to_string(fault);
  }
  EXPECT_EQ(name_of(FaultKind::client_isolate), "client-isolate") << "the names are in the order of the enum";
}

TEST(Fault, IsOneReadableLine) {
  EXPECT_EQ(to_string(Fault{.at = Duration::seconds(12),
                            .kind = FaultKind::power_cut,
                            .target = {2},
                            .lasting = Duration::millis(3200),
                            .amount = 512}),
            "at 12s power-cut replica=2 lasting=3200ms amount=512");
}

TEST(Fault, MayStrikeASiteOfTransactions) {
  const Fault fault{.at = Duration::seconds(1), .target = {Target::kDatabase}};
  EXPECT_EQ(to_string(fault), "at 1s kill site=database");
  EXPECT_EQ(parse_fault("at 1s kill site=database"), fault);
  EXPECT_EQ(parse_fault("at 1s kill site=coordinator")->target.who, Target::kCoordinator);
  EXPECT_EQ(parse_fault("at 1s kill site=3").error().message, "site=3: give \"database\" or \"coordinator\"");
}

TEST(Fault, MistakesAreNamed) {
  const auto why = [](std::string_view line) {
    const auto read = parse_fault(line);
    return read ? std::string("taken") : read.error().message;
  };
  EXPECT_EQ(why("power-cut"), "a fault begins with \"at TIME\"");
  EXPECT_EQ(why("at soon power-cut"), "\"soon\" is not a time such as 1.5s, 250ms or 30us");
  EXPECT_EQ(why("at 1s earthquake"), "there is no fault \"earthquake\"");
  EXPECT_EQ(why("at 1s kill replica=0"), "replica=0: give a number from 1, \"master\" or \"follower\"");
  EXPECT_EQ(why("at 1s kill depth=3"), "a fault has no \"depth\"");
  EXPECT_EQ(why("at 1s kill now"), "\"now\": expected NAME=VALUE");
  EXPECT_EQ(why("at 1s kill amount=many"), "\"many\" is not a number");
}

TEST(Fault, TimesAreExact) {
  EXPECT_EQ(parse_duration("1.5s"), Duration::millis(1500));
  EXPECT_EQ(parse_duration("0.000001s"), Duration::micros(1));
  EXPECT_EQ(parse_duration("2min"), Duration::seconds(120));
  EXPECT_FALSE(parse_duration("1.5.2s"));
  EXPECT_FALSE(parse_duration("s"));
  EXPECT_FALSE(parse_duration("15"));
  EXPECT_FALSE(parse_duration("1000000000000min")) << "more microseconds than a number holds";
  for (const int64_t us : {0L, 1L, 999L, 1000L, 1001L, 1'000'000L, 61'000'000L}) {
    EXPECT_EQ(parse_duration(to_text(Duration::micros(us))), Duration::micros(us));
  }
}

TEST(Plan, DrawnOnesAreWrittenAndReadBack) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    const Plan plan = draw_plan(seed, Profile::swarm, Duration::seconds(60));
    const auto read = parse_plan(to_text(plan));
    ASSERT_TRUE(read) << read.error().message << "\n" << to_text(plan);
    EXPECT_EQ(*read, plan) << to_text(plan);
  }
}

TEST(Plan, SaysOnlyWhatIsUnusual) {
  Plan plan;
  plan.replicas = 5;
  plan.leases = false;
  EXPECT_EQ(to_text(plan), "seed 1\nreplicas 5\nleases off\n");
}

TEST(Plan, WhatAPlanDoesNotSayIsAsInTheProduct) {
  const auto plan = parse_plan("seed 5\nreplicas 3\n");
  ASSERT_TRUE(plan);
  EXPECT_EQ(plan->snapshot_slice_bytes, static_cast<int64_t>(replica::Options().snapshot_slice_bytes));
  EXPECT_EQ(plan->read_only_percent, 0);
}

TEST(Plan, FaultsAreKeptInTheOrderOfTime) {
  const auto plan = parse_plan("at 2s kill  # the second\n\n  at 1s pause\nat 2s isolate\n");
  ASSERT_TRUE(plan);
  ASSERT_EQ(plan->faults.size(), 3u);
  EXPECT_EQ(plan->faults[0].kind, FaultKind::pause);
  EXPECT_EQ(plan->faults[1].kind, FaultKind::kill);
  EXPECT_EQ(plan->faults[2].kind, FaultKind::isolate);
}

TEST(Plan, MistakesAreNamedWithTheirLine) {
  EXPECT_EQ(why("seed 1\ncolour red"), "line 2: there is no setting \"colour\"");
  EXPECT_EQ(why("replicas"), "line 1: replicas: no value");
  EXPECT_EQ(why("replicas three"), "line 1: replicas: \"three\" is not a whole number");
  EXPECT_EQ(why("leases maybe"), "line 1: leases: expected on or off");
  EXPECT_EQ(why("replicas 9"), "replicas 9: out of bounds");
  EXPECT_EQ(why("heartbeat 300ms"),
            "heartbeat < promise <= election-timeout-min <= election-timeout-max does not hold");
  EXPECT_EQ(why("databases 2"), "transactions take two databases and a coordinator at least, and there is no disaster");
  EXPECT_EQ(why("cells 2"), "several cells and coordinators go with databases");
  EXPECT_EQ(why("at 1s earthquake"), "line 1: there is no fault \"earthquake\"");
}

TEST(Draw, TheSameSeedGivesTheSamePlan) {
  EXPECT_EQ(draw_plan(7, Profile::swarm, Duration::seconds(60)), draw_plan(7, Profile::swarm, Duration::seconds(60)));
  EXPECT_NE(draw_plan(7, Profile::swarm, Duration::seconds(60)), draw_plan(8, Profile::swarm, Duration::seconds(60)));
}

// Swarm testing: about half of the kinds are off in any one seed, and all are on in some.
TEST(Draw, EachSeedHasItsOwnKindsOfFaults) {
  std::set<FaultKind> all;
  size_t kinds = 0;
  constexpr uint64_t kSeeds = 200;
  for (uint64_t seed = 1; seed <= kSeeds; ++seed) {
    std::set<FaultKind> here;
    for (const Fault& fault : draw_plan(seed, Profile::swarm, Duration::seconds(3600)).faults) here.insert(fault.kind);
    kinds += here.size();
    all.insert(here.begin(), here.end());
  }
  EXPECT_EQ(all.size(), fault_types().size() - 16) << "all but those of other profiles";
  EXPECT_GT(kinds / kSeeds, all.size() * 4 / 10);
  EXPECT_LT(kinds / kSeeds, all.size() * 6 / 10);
}

int64_t losses_in_turn(const Plan& plan) {
  return std::ranges::count_if(
      plan.faults, [](const Fault& fault) { return fault.kind == FaultKind::lose_disk && fault.amount == 1; });
}

TEST(Draw, SomeCellsLoseAllDisksInTurn) {
  size_t in_turn = 0;
  for (uint64_t seed = 1; seed <= 100; ++seed) {
    const Plan plan = draw_plan(seed, Profile::members, Duration::seconds(60));
    const int64_t losses = losses_in_turn(plan);
    if (losses == 0) continue;
    ++in_turn;
    EXPECT_EQ(losses, plan.replicas) << seed;
    EXPECT_TRUE(validate(plan)) << seed;
  }
  EXPECT_GE(in_turn, 3u);
  EXPECT_LE(in_turn, 30u);
}

// A disk may be lost, which the cell notices; none tells something else than was written on it.
TEST(Draw, B38_MembersChangeAndLoseTheirDisks) {
  size_t with_losses = 0, not_founded = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    const Plan plan = draw_plan(seed, Profile::members, Duration::seconds(120));
    EXPECT_GE(plan.spares, 1);
    if (losses_in_turn(plan) > 0) continue;
    const auto changes = std::ranges::count(plan.faults, FaultKind::change_members, &Fault::kind);
    EXPECT_GE(changes, 3) << seed;
    EXPECT_EQ(std::ranges::count(plan.faults, FaultKind::bit_rot, &Fault::kind), 0) << seed;
    if (std::ranges::count(plan.faults, FaultKind::lose_disk, &Fault::kind) > 0) ++with_losses;
    if (!plan.founded) ++not_founded;
  }
  EXPECT_GE(with_losses, 8u);
  EXPECT_LT(with_losses, 20u);
  EXPECT_GE(not_founded, 4u);
}

// Everything that takes part in a transaction is struck: databases, coordinators, and replicas of each cell.
TEST(Draw, TransactionsHaveFaultsEverywhere) {
  size_t of_databases = 0, of_coordinators = 0, of_replicas = 0, two_phase = 0;
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    const Plan plan = draw_plan(seed, Profile::transactions, Duration::seconds(60));
    const auto read = parse_plan(to_text(plan));
    ASSERT_TRUE(read) << read.error().message;
    EXPECT_EQ(*read, plan) << to_text(plan);
    EXPECT_GE(plan.cells, 2);
    for (const Fault& fault : plan.faults)
      ++(!fault.target.is_site()                    ? of_replicas
         : fault.target.who == Target::kCoordinator ? of_coordinators
                                                    : of_databases);
    if (plan.two_phase) ++two_phase;
  }
  EXPECT_GT(of_databases, 500u);
  EXPECT_GT(of_coordinators, 500u);
  EXPECT_GT(of_replicas, 500u);
  EXPECT_GT(two_phase, 0u);
  EXPECT_LT(two_phase, 25u);
}

// Every pair strikes twice, and then nothing does for more than a second.
TEST(Draw, MeetingsComeInPairsAndAgain) {
  std::set<FaultKind> kinds;
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    const Plan plan = draw_plan(seed, Profile::meetings, Duration::seconds(60));
    ASSERT_TRUE(validate(plan)) << seed;
    ASSERT_EQ(plan.faults.size() % 4, 0u) << seed;
    EXPECT_GE(plan.faults.size(), 12u) << seed;
    EXPECT_GT(plan.answer_within, Duration{0});
    for (size_t i = 0; i < plan.faults.size(); i += 4) {
      std::multiset<FaultKind> first = {plan.faults[i].kind, plan.faults[i + 1].kind};
      std::multiset<FaultKind> again = {plan.faults[i + 2].kind, plan.faults[i + 3].kind};
      EXPECT_EQ(first, again) << seed;
      if (i > 0) {
        EXPECT_GT(plan.faults[i].at - plan.faults[i - 1].at, Duration::seconds(1)) << seed;
      }
      kinds.insert(first.begin(), first.end());
    }
  }
  EXPECT_EQ(kinds.size(), 6u);
}

TEST(Draw, DisastersComeBetweenTwoIncarnations) {
  size_t backups = 0;
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    const Plan plan = draw_plan(seed, Profile::disasters, Duration::seconds(30));
    ASSERT_TRUE(validate(plan)) << seed;
    EXPECT_GT(plan.disaster_at, Duration::seconds(5));
    EXPECT_LT(plan.disaster_at, Duration::seconds(25));
    if (plan.backup_at == Duration{0}) continue;
    ++backups;
    EXPECT_GE(plan.disaster_at - plan.backup_at, Duration::seconds(2)) << "it takes a moment";
  }
  EXPECT_GT(backups, 20u);
  EXPECT_LT(backups, 50u);
}

// Nothing but processes and disks that stand still or are slow: no reason for another master.
TEST(Draw, FD02_BusyMachinesArePatient) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    const Plan plan = draw_plan(seed, Profile::busy, Duration::seconds(60));
    EXPECT_TRUE(plan.steady);
    EXPECT_TRUE(std::ranges::is_sorted(plan.faults, {}, &Fault::at));
    EXPECT_GT(std::ranges::count(plan.faults, FaultKind::pause, &Fault::kind), 50) << seed;
    for (const Fault& fault : plan.faults) {
      EXPECT_TRUE(fault.kind == FaultKind::pause || fault.kind == FaultKind::slow ||
                  fault.kind == FaultKind::disk_stall);
    }
  }
}

// The lock service's: every step of a fail-over is a time to kill the new master at.
TEST(Draw, CH_78_MastersOfTheLockServiceAreKilledAtEveryStep) {
  std::set<uint64_t> steps;
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    for (const Fault& fault : draw_plan(seed, Profile::locks, Duration::seconds(60)).faults) {
      if (fault.kind == FaultKind::crash_in_fail_over) steps.insert(fault.amount);
    }
  }
  EXPECT_EQ(steps, (std::set<uint64_t>{1, 2, 3, 4, 5, 6, 7, 8, 9}));
}

// Half of the seeds: what was written last rots, and at the same moment the replica goes down.
TEST(Draw, RotComesWithARestart) {
  size_t pairs = 0;
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    const Plan plan = draw_plan(seed, Profile::swarm, Duration::seconds(60));
    EXPECT_TRUE(std::ranges::is_sorted(plan.faults, {}, &Fault::at));
    for (size_t i = 0; i < plan.faults.size(); ++i) {
      const Fault& rot = plan.faults[i];
      if (rot.kind != FaultKind::bit_rot || rot.amount == 0) continue;
      ASSERT_LT(i + 1, plan.faults.size());
      const Fault& down = plan.faults[i + 1];
      EXPECT_EQ(down.at, rot.at);
      EXPECT_EQ(down.target, rot.target);
      EXPECT_TRUE(down.kind == FaultKind::kill || down.kind == FaultKind::power_cut) << name_of(down.kind);
      ++pairs;
    }
  }
  EXPECT_GT(pairs, 30u);
}

TEST(Draw, ALeaseIsNeverAskedToBearMoreThanItAllowsFor) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    const Plan plan = draw_plan(seed, Profile::swarm, Duration::seconds(600));
    for (const Fault& fault : plan.faults) {
      if (plan.leases) {
        EXPECT_NE(fault.kind, FaultKind::clock_jump);
      }
      if (fault.kind != FaultKind::clock_rate) continue;
      const auto ppm = static_cast<int64_t>(fault.amount) - 1'000'000;
      EXPECT_LE(std::abs(ppm), plan.clock_drift_ppm / 2);
    }
  }
}

TEST(Plan, EveryProfileHasWitnessesInSomeSeeds) {
  for (auto number = uint8_t{0}; number <= static_cast<uint8_t>(Profile::standard); ++number) {
    int with = 0;
    for (uint64_t seed = 1; seed <= 100; ++seed) {
      const Plan plan = draw_plan(seed, static_cast<Profile>(number), Duration::seconds(20));
      EXPECT_TRUE(validate(plan)) << to_text(plan);
      with += plan.witnesses > 0 ? 1 : 0;
    }
    EXPECT_GE(with, 8) << int{number};
    EXPECT_LE(with, 25) << int{number};
  }
}

}  // namespace
}  // namespace conclave::sim
