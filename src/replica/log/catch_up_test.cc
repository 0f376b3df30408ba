// What it costs a replica to catch up over a slow or distant link.
#include <fmt/format.h>

#include "replica/testing/linked_cell.h"

namespace conclave::replica::catch_up_test {
namespace {

class CatchUp : public LinkedCell {
 protected:
  static void keep_little(Options& options) {
    options.log_bytes_in_memory = 100'000;
    options.entries_kept_in_memory = 0;
    options.snapshot_slice_bytes = 20'000;
  }
  static void snapshot_often(Options& options) {
    options.entries_kept_in_memory = 0;
    options.snapshot_entries = 10;
    options.snapshot_share_percent = 0;
    options.journal_segment_bytes = 64 << 10;
  }
  void leave(ReplicaId id) {
    ASSERT_TRUE(cell->converge());
    run_for_ms(1100);  // Its disk learns what is committed.
    cell->world.host(id).crash();
    run_for_ms(50);
    bytes_before = bytes_to(id);
  }
  // The follower is down, and needs a snapshot of 3 MB.
  void miss_a_snapshot() {
    start(3, snapshot_often);
    leave(follower);
    add_nodes(100, 30'000);
  }
  void come_back(ReplicaId id, const sim::LinkShape& link) {
    shape(id, link);
    bytes_before = bytes_to(id);
    cell->world.host(id).restart();
  }
  bool has_caught_up(ReplicaId id) { return cell->at(id).status().applied + 5 >= cell->at(master).status().applied; }
  bool catches_up_within(ReplicaId id, int64_t seconds) {
    return within(seconds, [&] { return cell->at(id).status().applied == cell->at(master).status().applied; });
  }
  uint64_t bytes_sent(ReplicaId id) { return bytes_to(id) - bytes_before; }

  uint64_t bytes_before = 0;
};
INSTANTIATE_TEST_SUITE_P(Engines, CatchUp, kEveryEngine, engine_name);

TEST_P(CatchUp, OldEntriesComeFromTheJournal) {
  for (const bool is_observer : {false, true}) {
    start(4, [](Options& options) {
      keep_little(options);
      options.snapshot_entries = 120;
    });
    const ReplicaId away = is_observer ? ReplicaId(4) : follower;
    add_nodes(100, 40'000);
    leave(away);
    add_nodes(50, 20'000);
    run_for_ms(35'000);
    ASSERT_GE(cell->at(master).status().snapshot, Index(120));
    come_back(away, megabits(20, 100));
    EXPECT_TRUE(catches_up_within(away, 2));
    EXPECT_LT(bytes_sent(away), 1'200'000U);
    EXPECT_TRUE(has_same_master());
  }
}

TEST_P(CatchUp, TheJournalOfAnEarlierRunServesToo) {
  start(3, keep_little);
  add_nodes(100, 40'000);
  leave(follower);
  add_nodes(50, 20'000);
  for (const ReplicaId id : {master, third}) {
    cell->world.host(id).crash();
    cell->world.host(id).restart();
  }
  master = cell->wait_for_master();
  come_back(follower, megabits(20, 100));
  EXPECT_TRUE(catches_up_within(follower, 2));
  EXPECT_LT(bytes_sent(follower), 1'200'000U);
}

TEST_P(CatchUp, ASnapshotIsSentIfItIsSmaller) {
  start(3, keep_little);
  ASSERT_TRUE(succeeds(master, create("/hot")));
  leave(follower);
  for (int i = 0; i < 100; ++i) ASSERT_TRUE(succeeds(master, set("/hot", noise(40'000))));
  come_back(follower, megabits(2));
  EXPECT_TRUE(catches_up_within(follower, 2));
  EXPECT_LT(bytes_sent(follower), 100'000U);
}

TEST_P(CatchUp, AConnectedReplicaIsSparedTheSnapshot) {
  start(3, [](Options& options) {
    keep_little(options);
    options.consensus.bytes_in_flight_max = 50'000;  // The other entries leave the memory before they are sent.
  });
  ASSERT_TRUE(succeeds(master, create("/hot")));
  shape(follower, megabits(1));
  cell->world.host(follower).pause();
  for (int i = 0; i < 8; ++i) ASSERT_TRUE(succeeds(master, set("/hot", noise(40'000))));
  cell->world.host(follower).resume();
  EXPECT_TRUE(catches_up_within(follower, 10));
  EXPECT_EQ(cell->at(follower).status().snapshot, Index());
}

TEST_P(CatchUp, ASnapshotFillsASlowLinkAndResumesAfterBrokenConnections) {
  miss_a_snapshot();
  come_back(follower, megabits(2));
  run_for_ms(4000);
  cell->world.reset_connections(master.value, follower.value);
  run_for_ms(3000);
  cell->world.isolate(follower.value);
  add_nodes(30, 100);  // These make newer snapshots.
  run_for_ms(8000);
  cell->world.heal_all();
  EXPECT_TRUE(catches_up_within(follower, 9));
  EXPECT_LT(bytes_sent(follower), 3'600'000U);
  EXPECT_TRUE(has_same_master());
}

TEST_P(CatchUp, ADistantReplicaNeedsOneSnapshotUnderWrites) {
  start(3, [](Options& options) {
    snapshot_often(options);
    options.snapshot_slice_bytes = 40'000;
  });
  leave(follower);
  add_nodes(100, 50'000);
  ASSERT_TRUE(succeeds(master, create("/hot")));
  come_back(follower, megabits(20, 100));
  int writes = 0;
  for (; writes < 300 && !has_caught_up(follower); ++writes) {
    ASSERT_TRUE(succeeds(master, set("/hot", noise(10'000))));
    run_for_ms(20);
  }
  EXPECT_LT(writes, 240);
  EXPECT_LT(bytes_sent(follower), 5'500'000U + 11'000U * static_cast<unsigned>(writes));
  EXPECT_TRUE(within(2, [this] { return !cell->at(master).figures().keeps_journal_for_peers; }));
}

TEST_P(CatchUp, TheJournalIsNotKeptForAReplicaThatHasStopped) {
  miss_a_snapshot();
  come_back(follower, megabits(2));
  run_for_ms(2000);
  cell->world.host(follower).crash();
  add_nodes(100, 10'000);
  const uint64_t kept = cell->at(master).figures().journal.segments;
  EXPECT_GT(kept, 15U);
  run_for_ms(36'000);
  EXPECT_LT(cell->at(master).figures().journal.segments, 8U);
  EXPECT_EQ(cell->at(master).figures().sending_snapshots, 0U);
}

TEST_P(CatchUp, TheJournalForAPeerNeverStopsTheWrites) {
  start(3, [](Options& options) {
    keep_little(options);
    options.journal_segment_bytes = 64 << 10;
    options.snapshot_entries = 30;
  });
  cell->world.host(master).disk().options().capacity_bytes = 12'000'000;
  leave(follower);
  add_nodes(30, 30'000);
  ASSERT_TRUE(succeeds(master, create("/hot")));
  for (int i = 0; i < 150; ++i) ASSERT_TRUE(succeeds(master, set("/hot", noise(30'000))));
  come_back(follower, {.bytes_per_second = 30'000});
  ASSERT_TRUE(within(5, [this] { return cell->at(master).figures().keeps_journal_for_peers; }));
  for (int i = 0; i < 600; ++i) {
    ASSERT_TRUE(succeeds(master, set("/hot", noise(30'000)))) << i;
    run_for_ms(10);
  }
  EXPECT_TRUE(has_same_master());
}

TEST_P(CatchUp, ACorruptSnapshotIsWrittenAgain) {
  miss_a_snapshot();
  run_for_ms(2000);
  sim::Disk& disk = cell->world.host(master).disk();
  const std::string index = fmt::format("{:016x}", cell->at(master).status().snapshot.value);
  for (const auto& file : disk.files()) {
    if (file.name.starts_with("snapshots/snapshot-" + index)) disk.corrupt(file.name, 1'000'000, 1);
  }
  come_back(follower, {});
  EXPECT_TRUE(catches_up_within(follower, 6));
  EXPECT_GT(bytes_sent(follower), 5'500'000U);
}

TEST_P(CatchUp, AnUnreadableSnapshotIsWrittenAgain) {
  miss_a_snapshot();
  run_for_ms(2000);
  const Index newest = cell->at(master).status().snapshot;
  ASSERT_LT(newest, cell->at(master).status().applied);
  cell->world.host(master).disk().inject({.on = {sim::DiskOperation::read},
                                          .prefix = fmt::format("snapshots/snapshot-{:016x}", newest.value),
                                          .per_million = 1'000'000});
  come_back(follower, {});
  EXPECT_TRUE(catches_up_within(follower, 8));
}

TEST_P(CatchUp, AnEarlierReleaseGetsAndSendsSnapshotsAsBefore) {
  miss_a_snapshot();
  cell->world.host(follower).restart();
  for (const ReplicaId id : cell->ids) {
    dynamic_cast<sim::Peers&>(cell->process(id).world.peers).set_features(env::kSplitsFrames - 1);
  }
  EXPECT_TRUE(catches_up_within(follower, 3));
  EXPECT_LT(bytes_sent(follower), 3'300'000U);
}

}  // namespace
}  // namespace conclave::replica::catch_up_test
