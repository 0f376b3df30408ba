// Automatic repair when a voter neither works nor stays silent, and when the fault is the master's.
#include "replica/testing/linked_cell.h"
#include "state/txn/cell_record.h"

namespace conclave::replica::bad_links_test {
namespace {

constexpr ReplicaId kSpare{4};
constexpr sim::LinkShape kWrongMtu{.packet_bytes_max = 1400};

class RepairOnBadLinks : public LinkedCell {
 protected:
  void begin(const std::function<void(Options&)>& adjust = {}) {
    start(4, [&](Options& options) {
      options.finalizes_new_cell = true;
      if (adjust) adjust(options);
    });
    const state::CellChange enable{.enabled = true,
                                   .replace_after = Duration::seconds(12),
                                   .stable_for = Duration::seconds(4),
                                   .marks = {{kSpare, state::Mark::spare}}};
    ASSERT_TRUE(
        succeeds(master, {.identities = state::super_identities(), .body = state::CellRequest{encode(enable)}}));
  }
  bool spare_votes() { return cell->at(kSpare).membership().is_voter(kSpare); }
  // Writes twice a second, until the time is over or the spare votes.
  void write_for(int seconds) {
    for (int i = 0; i < 2 * seconds && !spare_votes(); ++i) {
      cell->at(kSpare).submit(next_node(4000), [](const Reply& /*reply*/) {});
      run_for_ms(500);
    }
    run_for_ms(500);
  }
};
INSTANTIATE_TEST_SUITE_P(Engines, RepairOnBadLinks, kEveryEngine, engine_name);

TEST_P(RepairOnBadLinks, AVoterBehindAWrongMtuIsReplaced) {
  begin();
  shape(follower, kWrongMtu);
  write_for(11);
  EXPECT_FALSE(spare_votes());
  write_for(25);
  EXPECT_TRUE(spare_votes());
  EXPECT_FALSE(cell->at(kSpare).membership().is_voter(follower));
  EXPECT_GE(cell->at(cell->wait_for_master()).status().peers.at(follower.value - 1U).trouble.stalls, 2U);
}

TEST_P(RepairOnBadLinks, AVoterThatKeepsCrashingIsReplaced) {
  begin();
  for (int i = 0; i < 4 && !spare_votes(); ++i) {
    cell->world.host(follower).crash();
    write_for(6);
    cell->world.host(follower).restart();
    write_for(1);
  }
  EXPECT_TRUE(spare_votes());
  EXPECT_TRUE(has_same_master());
}

TEST_P(RepairOnBadLinks, AVoterThatRecoversBetweenItsOutagesIsKept) {
  begin();
  for (int i = 0; i < 4; ++i) {
    cell->world.host(follower).crash();
    write_for(8);
    cell->world.host(follower).restart();
    write_for(6);
  }
  EXPECT_FALSE(spare_votes());
}

TEST_P(RepairOnBadLinks, AVoterThatCatchesUpSlowlyIsKept) {
  begin();
  shape(follower, megabits(1));
  add_nodes(60, 100'000);
  write_for(40);
  ASSERT_LT(cell->at(follower).status().applied, cell->at(master).status().applied);
  EXPECT_FALSE(spare_votes());
  EXPECT_TRUE(has_same_master());
}

TEST_P(RepairOnBadLinks, AVoterIsKeptIfOnlyTheMasterCannotReachIt) {
  for (const bool is_cut : {true, false}) {
    begin();
    if (is_cut) {
      cell->world.cut(master.value, follower.value);
    } else {
      cell->world.set_shape(master.value, follower.value, kWrongMtu);
    }
    write_for(60);
    EXPECT_FALSE(spare_votes()) << is_cut;
    EXPECT_EQ(cell->master(), third);
    EXPECT_EQ(cell->at(follower).status().applied, cell->at(third).status().applied);
  }
}

TEST_P(RepairOnBadLinks, AVoterThatNeedsLongForEachEntryIsKept) {
  begin();
  shape(follower, {.bytes_per_second = 40'000});
  for (int i = 0; i < 4; ++i, run_for_ms(26'000)) add_nodes(1, 1'000'000);
  EXPECT_FALSE(spare_votes());
  EXPECT_TRUE(has_same_master());
}

TEST_P(RepairOnBadLinks, APreferredMasterDoesNotReturnWhileItMissesAVoter) {
  begin([](Options& options) {
    options.rank = options.consensus.self == ReplicaId(1) ? 1 : 0;
    options.rank_wait = Duration::millis(500);
  });
  cell->world.cut(3, 1);
  write_for(15);
  ASSERT_EQ(cell->master(), ReplicaId(2));
  EXPECT_FALSE(within(60, [this] { return cell->master() != ReplicaId(2); }));
  cell->world.heal_all();
  EXPECT_TRUE(within(10, [this] { return cell->master() == ReplicaId(1); }));
}

TEST_P(RepairOnBadLinks, APreferredMasterDoesNotDelayTheSecondOpinion) {
  begin([](Options& options) {
    options.rank = options.consensus.self == ReplicaId(1) ? 1 : 0;
    options.rank_wait = Duration::millis(500);
  });
  shape(ReplicaId(3), kWrongMtu);
  write_for(36);
  EXPECT_TRUE(spare_votes());
}

}  // namespace
}  // namespace conclave::replica::bad_links_test
