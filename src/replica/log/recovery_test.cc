// Whole cells whose replicas come back: from their own disk, from the log of their peers, from a snapshot.
#include <gtest/gtest.h>
#include <set>

#include "base/probe.h"
#include "replica/testing/cell.h"

namespace conclave::replica {
namespace {

// A follower that is down while so much is written. The node is /n.
ReplicaId miss(TestCell& cell, int writes) {
  const ReplicaId master = cell.wait_for_master();
  const ReplicaId away = cell.follower();
  EXPECT_TRUE(cell.write(master, create("/n", "")));
  cell.world.host(away).crash();
  for (int i = 0; i < writes; ++i) EXPECT_TRUE(cell.write(master, set("/n", std::string(2000, 'x'))));
  return away;
}

struct CountReplayed final : EngineObserver {
  void on_replayed(const consensus::Entry&) override { ++replayed; }
  void on_recovered(const consensus::Recovered& log, Index) override { kept = log.entries.size(); }
  void on_step(const consensus::Event&, const consensus::Output&) override {}
  void on_snapshot(Index) override {}
  size_t replayed = 0;
  size_t kept = 0;
};

// A long journal does not have to fit into memory, nor through the engine.
TEST(Cell, ARestartAppliesTheJournalWhileItReadsIt) {
  CountReplayed count;
  TestCell cell(44, 3, [&](Options& options) {
    options.log_bytes_in_memory = 20'000;
    options.engine_observer = &count;
  });
  const ReplicaId master = cell.wait_for_master();
  ASSERT_TRUE(cell.write(master, create("/n", "")));
  for (int i = 1; i <= 100; ++i) ASSERT_TRUE(cell.write(master, set("/n", std::string(2000, 'x') + std::to_string(i))));
  EXPECT_EQ(count.replayed, 0u);
  const ReplicaId again = cell.follower();
  cell.world.host(again).crash();
  cell.world.host(again).restart();
  EXPECT_GT(count.replayed, 50u);
  EXPECT_LT(count.kept, 30u);
  ASSERT_TRUE(cell.converge());
  EXPECT_TRUE(data_at(cell.at(again), "/n").ends_with("100"));
}

TEST(Cell, ALaggardCatchesUpBySnapshotAndTheJournalStaysBounded) {
  const auto small = [](Options& options) {
    options.snapshot_entries = 100;
    options.entries_kept_in_memory = 20;
    options.log_bytes_in_memory = 1;
  };
  TestCell cell(10, 3, small);
  const ReplicaId away = miss(cell, 600);
  ASSERT_TRUE(cell.write(cell.wait_for_master(), set("/n", "end")));
  EXPECT_GT(cell.at(cell.wait_for_master()).status().snapshot, Index(400));
  cell.world.host(away).restart();
  ASSERT_TRUE(cell.converge());
  EXPECT_EQ(data_at(cell.at(away), "/n"), "end");
  EXPECT_GT(cell.at(away).status().snapshot, Index(400)) << "came by snapshot";
  // And it is as good as any other after a restart of its own.
  cell.world.host(away).crash();
  cell.world.host(away).restart();
  ASSERT_TRUE(cell.converge());
  EXPECT_EQ(data_at(cell.at(away), "/n"), "end");
}

// A wrong name of the cell, or a forgotten incarnation: the replica is refused, and finds all it had when that is
// right.
TEST(Cell, SnapshotsOfAnotherCellAreLeftAlone) {
  Options own;
  TestCell cell(11, 1, [&own](Options& options) {
    options.snapshot_entries = 20;
    own = options;
  });
  ASSERT_TRUE(cell.write(cell.wait_for_master(), create("/n", "")));
  for (int i = 0; i < 50; ++i) ASSERT_TRUE(cell.write(ReplicaId(1), set("/n", std::to_string(i))));
  ASSERT_GT(cell.at(1).status().snapshot, Index(0));
  sim::Host& host = cell.world.host(ReplicaId(1));
  const auto begin = [&host](const Options& options) {
    host.crash();
    host.boot([options](const env::World& env) { return std::make_shared<TestProcess>(env, options); });
  };
  Options other = own;
  other.cell = CellId(43);
  begin(other);
  ASSERT_TRUE(cell.process(ReplicaId(1)).refused);
  EXPECT_EQ(cell.process(ReplicaId(1)).refused->kind, ErrorKind::invalid_argument);
  begin(own);
  EXPECT_EQ(cell.wait_for_master(), ReplicaId(1));
  EXPECT_GT(cell.at(1).status().snapshot, Index(0));
  EXPECT_EQ(data_at(cell.at(1), "/n"), "49");
}

// To free half a million entries takes 6 ms at best, which clients would wait.
TEST(Cell, ALongLogIsForgottenALittleAtATime) {
  TestCell cell(50, 3, [](Options& options) {
    options.snapshot_entries = 5000;
    options.entries_kept_in_memory = 0;
  });
  const ReplicaId master = cell.wait_for_master();
  ASSERT_TRUE(cell.write(master, create("/n", "")));
  for (int i = 0; i < 4990; ++i) ASSERT_TRUE(cell.write(master, set("/n", "")));
  Index first = cell.at(master).figures().engine.first_in_memory;
  ASSERT_LT(first, Index(10));
  for (int i = 0; i < 20; ++i) cell.at(master).submit(set("/n", ""), [](const Reply& /*reply*/) {});
  uint64_t largest = 0;
  const auto forgotten = [&] {
    const Index now = cell.at(master).figures().engine.first_in_memory;
    largest = std::max(largest, now - std::exchange(first, now));
    return now > Index(3000);
  };
  EXPECT_TRUE(cell.world.run_until(forgotten, Duration::seconds(1)));
  EXPECT_LE(largest, 2048u);
}

// Without the log behind the snapshot that it gets, all it could ever get is the next one.
TEST(Cell, ALaggardCatchesUpWithABusyCellHoweverShortTheLogInMemory) {
  TestCell cell(27, 3, [](Options& options) { options.log_bytes_in_memory = 1; });
  const ReplicaId away = miss(cell, 50);
  const ReplicaId master = cell.wait_for_master();
  EXPECT_GT(cell.at(master).figures().engine.first_in_memory, Index(40));
  cell.world.host(away).restart();
  const auto behind = [&] { return cell.at(master).status().applied - cell.at(away).status().applied; };
  int writes = 0;
  for (; writes < 3000 && behind() > 2; ++writes) ASSERT_TRUE(cell.write(master, set("/n", std::to_string(writes))));
  EXPECT_LT(writes, 3000);
  // And when it is there, the log is as short as before.
  for (int i = 0; i < 50; ++i) ASSERT_TRUE(cell.write(master, set("/n", "")));
  const ReplicaFigures held = cell.at(master).figures();
  EXPECT_FALSE(held.keeps_journal_for_peers);
  EXPECT_LT(held.engine.last - held.engine.first_in_memory, 10u);
}

TEST(Cell, TheLogIsNotKeptForALaggardWithoutEnd) {
  TestCell cell(45, 3, [](Options& options) {
    options.log_bytes_in_memory = 1000;
    options.entries_kept_in_memory = 0;
  });
  const Instant began = cell.world.now();
  miss(cell, 100);
  const auto kept = [&] {
    const consensus::EngineStatus engine = cell.at(cell.wait_for_master()).figures().engine;
    return engine.last - engine.first_in_memory;
  };
  EXPECT_LE(kept(), 17'000U / 2100 + 2);  // how many exactly depends on the time since the last tick
  cell.world.run_for(Duration::millis(50));
  EXPECT_LE(kept(), 1U);
  EXPECT_LT(cell.world.now() - began, Duration::seconds(5)) << "long before it is given up for silence";
}

// Whatever it wrote would be old when it is there.
TEST(Cell, ALaggardTakesNoSnapshotOnItsWay) {
  constexpr ReplicaId kAway(1);
  TestCell cell(46, 3, [&](Options& options) {
    if (options.consensus.self == kAway) options.snapshot_entries = 20;
    if (options.consensus.self == kAway) options.entries_kept_in_memory = 100;
    options.consensus.bytes_in_flight_max = 10'000;
  });
  ASSERT_EQ(miss(cell, 400), kAway);
  const ReplicaId master = cell.wait_for_master();
  cell.world.host(kAway).restart();
  const auto behind = [&] { return cell.at(master).status().applied - cell.at(kAway).status().applied; };
  ASSERT_TRUE(cell.world.run_until([&] { return behind() < 150; }, Duration::seconds(20)));
  EXPECT_GT(behind(), 100u);
  EXPECT_EQ(cell.at(kAway).status().snapshot, Index());
  ASSERT_TRUE(cell.world.run_until([&] { return cell.at(kAway).status().snapshot != Index(); }, Duration::seconds(20)));
}

// A large state would be written again every second until the peer is back.
TEST(Cell, NoSnapshotIsTakenForAPeerThatIsAway) {
  TestCell cell(30, 3, [](Options& options) {
    options.log_bytes_in_memory = 1;
    options.consensus.bytes_in_flight_max = 10'000;
  });
  const ReplicaId master = cell.wait_for_master();
  ASSERT_TRUE(cell.write(master, create("/n", "")));
  cell.world.host(cell.follower()).crash();
  cell.world.run_for(Duration::seconds(1));  // it might be back
  for (int i = 0; i < 50; ++i) {
    ASSERT_TRUE(cell.write(master, set("/n", std::string(2000, 'x'))));
    cell.world.run_for(Duration::millis(100));
  }
  EXPECT_GT(cell.at(master).figures().engine.first_in_memory, Index(40));
  EXPECT_EQ(cell.at(master).status().snapshot, Index());
}

// The log that it needs next is kept from when the snapshot for it is begun, however long that takes.
TEST(Cell, ALaggardGetsOneSnapshotHoweverLongItTakesToWrite) {
  TestCell cell(31, 3, [](Options& options) {
    options.log_bytes_in_memory = 1;
    options.snapshot_slice_bytes = 1000;
  });
  const ReplicaId master = cell.wait_for_master();
  const ReplicaId away = cell.follower();
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(cell.write(master, create("/n" + std::to_string(i), std::string(2000, 'x'))));
    if (i == 0) cell.world.host(away).crash();
  }
  for (int i = 0; i < 200; ++i) ASSERT_TRUE(cell.write(master, set("/n0", std::string(2000, 'x'))));
  cell.world.host(away).restart();
  std::set<Index> snapshots;
  for (int i = 0; i < 2000 && snapshots.size() < 3; ++i) {
    ASSERT_TRUE(cell.write(master, set("/n0", std::to_string(i))));
    snapshots.insert(cell.at(away).status().snapshot);
  }
  EXPECT_EQ(snapshots.size(), 2u) << "none, and the one";
  ASSERT_TRUE(cell.converge());
}

TEST(Cell, ALargeTreeIsNotWrittenAgainForEveryFewChanges) {
  for (const uint64_t share_percent : {0, 100}) {
    TestCell cell(28, 1, [&](Options& options) {
      options.snapshot_entries = 20;
      options.snapshot_share_percent = share_percent;
    });
    const ReplicaId only = cell.wait_for_master();
    for (int i = 0; i < 100; ++i) {
      ASSERT_TRUE(cell.write(only, create("/n" + std::to_string(i), std::string(5000, 'x'))));
    }
    const Index before = cell.at(only).status().snapshot;
    EXPECT_GT(before, Index());
    for (int i = 0; i < 200; ++i) ASSERT_TRUE(cell.write(only, set("/n0", "small")));
    if (share_percent == 0) {
      EXPECT_GT(cell.at(only).status().snapshot, before);
    } else {
      EXPECT_EQ(cell.at(only).status().snapshot, before);
    }
  }
}

// Nodes that did not change are taken over from the file of the last snapshot. If that was damaged meanwhile, the state
// in memory is written instead.
TEST(Cell, ASnapshotTakesOverWhatDidNotChange) {
  for (const bool damaged : {false, true}) {
    TestCell cell(33, 1, [](Options& options) {
      options.snapshot_entries = 100;
      options.snapshot_share_percent = 0;
      options.snapshot_slice_bytes = 5000;
    });
    const ReplicaId only = cell.wait_for_master();
    const auto node = [](int i) { return "/n" + std::to_string(i); };
    for (int i = 0; i < 100; ++i) ASSERT_TRUE(cell.write(only, create(node(i), Bytes(1000, static_cast<char>(i)))));
    const auto newest = [&] { return cell.at(only).status().snapshot; };
    ASSERT_TRUE(cell.world.run_until([&] { return newest() != Index(); }, Duration::seconds(2)));
    const Index first = newest();
    if (damaged) {
      sim::Inode& file = *cell.world.host(only).disk().root()->entries.at("snapshots")->entries.rbegin()->second;
      Bytes byte = file.content.read(file.content.size() / 2, 1);
      byte[0] = static_cast<char>(byte[0] ^ 1);
      file.content.write(file.content.size() / 2, byte);
    }
    const uint64_t taken_over = Probe::all().at("replica.snapshot-takes-over");
    for (int i = 0; i < 110; ++i) ASSERT_TRUE(cell.write(only, set("/n7", std::to_string(i))));
    ASSERT_TRUE(cell.world.run_until([&] { return newest() > first; }, Duration::seconds(2)));
    EXPECT_EQ(Probe::all().at("replica.snapshot-takes-over"), taken_over + 1);
    cell.world.host(only).crash(sim::Crash::kill);
    cell.world.host(only).restart();
    ASSERT_TRUE(cell.up(only));
    EXPECT_GT(newest(), first) << "it is whole";
    cell.wait_for_master();  // who knows that the last write was committed
    EXPECT_EQ(cell.at(only).state().stat("/n7", {})->version, 110);
    for (int i = 8; i < 100; ++i)
      EXPECT_EQ(cell.at(only).state().get(node(i), {})->data, Bytes(1000, static_cast<char>(i)));
  }
}

// Its cost is spread over the writes until the next one is due; without any for a while it is done at once. A moment
// without any may be a master that waits for its turn on a processor: the others do not take that from it.
TEST(Cell, ASnapshotIsWrittenAsFastAsTheLogGrows) {
  constexpr size_t kNodes = 100, kBytes = 2000;
  for (const bool busy : {true, false}) {
    TestCell cell(32, 1, [](Options& options) {
      options.snapshot_entries = 2 * kNodes;
      options.snapshot_slice_bytes = kBytes / 2;
    });
    const ReplicaId only = cell.wait_for_master();
    const auto write = [&](int i) {
      return cell.write(only, set("/n" + std::to_string(i % kNodes), Bytes(kBytes, 'x')));
    };
    for (size_t i = 0; i < kNodes; ++i) ASSERT_TRUE(cell.write(only, create("/n" + std::to_string(i), "")));
    for (size_t i = 0; i < kNodes - 1; ++i) ASSERT_TRUE(write(static_cast<int>(i)));
    const auto taken = [&] { return cell.at(only).status().snapshot != Index(); };
    ASSERT_FALSE(taken());
    const Index before = cell.at(only).status().applied;
    if (busy) {
      for (int i = 0; !taken(); ++i) ASSERT_TRUE(write(i));
      const uint64_t writes = cell.at(only).status().applied - before;
      EXPECT_GT(writes, kNodes / 2);
      EXPECT_LT(writes, kNodes * 3 / 2);
    } else {
      ASSERT_TRUE(write(0));
      EXPECT_FALSE(cell.world.run_until(taken, Duration::millis(90)));
      EXPECT_TRUE(cell.world.run_until(taken, Duration::millis(110)));
      EXPECT_LE(cell.at(only).status().applied, before + 2);
    }
  }
}

TEST(Cell, ReplicasWriteALargeTreeInTurn) {
  TestCell cell(29, 3, [](Options& options) { options.snapshot_entries = 20; });
  const ReplicaId master = cell.wait_for_master();
  for (int i = 0; i < 60; ++i) {
    ASSERT_TRUE(cell.write(master, create("/n" + std::to_string(i), std::string(5000, 'x'))));
  }
  ASSERT_TRUE(cell.converge());
  std::set<Index> snapshots;
  for (const ReplicaId id : cell.ids) snapshots.insert(cell.at(id).status().snapshot);
  EXPECT_EQ(snapshots.size(), 3u);
}

// One that always comes too late takes no snapshot of its own, and still keeps no more than others.
TEST(Cell, WhatComesBySnapshotIsTrimmedAsWhatIsTakenHere) {
  TestCell cell(25, 3, [](Options& options) {
    options.snapshot_entries = 100;
    options.snapshots_kept = 2;
    options.entries_kept_in_memory = 0;
    options.journal_segment_bytes = 64 << 10;
  });
  const ReplicaId away = cell.follower();
  ASSERT_TRUE(cell.write(cell.wait_for_master(), create("/n", "")));
  for (int round = 0; round < 5; ++round) {
    cell.world.isolate(away.value);
    cell.world.run_for(Duration::seconds(6));  // until its connections break: nothing of this reaches it late
    for (int i = 0; i < 104; ++i) ASSERT_TRUE(cell.write(cell.wait_for_master(), set("/n", std::string(2000, 'x'))));
    cell.world.heal_all();
    ASSERT_TRUE(cell.converge());
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(cell.write(cell.wait_for_master(), set("/n", std::string(2000, 'x'))));
  }
  cell.world.run_for(Duration::seconds(1));
  const ReplicaFigures held = cell.at(away).figures();
  EXPECT_GT(held.snapshot, Index(400)) << "came by snapshot";
  ASSERT_EQ(held.snapshots.size(), 2u);
  EXPECT_GT(held.journal.oldest_last, held.snapshots[1]);
}

// Killed between a snapshot and what follows from it, it gives back at the next start what the snapshot covers.
TEST(Cell, AStartTrimsWhatTheLastLifeDidNot) {
  TestCell cell(26, 1, [](Options& options) {
    options.snapshot_entries = 100;
    options.journal_segment_bytes = 64 << 10;
  });
  const ReplicaId only(1);
  ASSERT_TRUE(cell.write(cell.wait_for_master(), create("/n", "")));
  cell.world.host(only).disk().inject(
      {.on = {sim::DiskOperation::rename}, .effect = sim::DiskEffect::kill, .prefix = "journal/segment-", .nth = 1});
  while (cell.up(only)) cell.write(only, set("/n", std::string(2000, 'x')), Duration::millis(100));
  cell.world.host(only).restart();
  cell.wait_for_master();
  cell.world.run_for(Duration::seconds(1));
  const ReplicaFigures held = cell.at(only).figures();
  ASSERT_GE(held.snapshots.size(), 2u);
  EXPECT_GT(held.journal.oldest_last, held.snapshots[1]);
}

// Spoils the snapshots on the disk of a replica that has some, while it is down.
class SpoiledSnapshots : public testing::Test {
 protected:
  using Entries = sim::Inode::Entries;

  void run(size_t missing_positions_max, const std::function<void(Entries&)>& spoil) {
    cell.emplace(22, 3, [=](Options& options) {
      options.snapshot_entries = 50;
      options.entries_kept_in_memory = 20;
      options.journal_segment_bytes = 64 << 10;
      options.missing_positions_max = missing_positions_max;
    });
    victim = cell->follower();
    ASSERT_TRUE(cell->write(cell->wait_for_master(), create("/n")));
    for (int i = 0; i < 400; ++i) {
      ASSERT_TRUE(cell->write(cell->wait_for_master(), set("/n", std::string(1000, 'x'))));
    }
    cell->world.run_for(Duration::seconds(3));  // the hint of what is committed reaches the disk when idle
    cell->world.host(victim).crash(sim::Crash::kill);
    auto& files = cell->world.host(victim).disk().root()->entries.at("snapshots")->entries;
    ASSERT_GE(files.size(), 2u);
    spoil(files);
    cell->world.host(victim).restart();
  }

  std::optional<TestCell> cell;
  ReplicaId victim;
};

TEST_F(SpoiledSnapshots, ADamagedNewestOneCostsNothing) {
  run(10, [](Entries& files) {
    sim::Inode& newest = *files.rbegin()->second;  // names sort by index
    Bytes byte = newest.content.read(newest.content.size() / 2, 1);
    byte[0] = static_cast<char>(byte[0] ^ 1);
    newest.content.write(newest.content.size() / 2, byte);
  });
  ASSERT_TRUE(cell->up(victim));
  EXPECT_EQ(cell->at(victim).status().damaged, 0u) << "the journal reaches back to the one before";
  ASSERT_TRUE(cell->converge());
}

TEST_F(SpoiledSnapshots, B34_WhatIsMissingIsFetchedFromThePeers) {
  run(10'000, [](Entries& files) { files.clear(); });
  ASSERT_TRUE(cell->up(victim));
  EXPECT_GT(cell->at(victim).status().damaged, 0u) << "abstains";
  ASSERT_TRUE(cell->converge());
  EXPECT_EQ(cell->at(victim).state().stat("/n", {})->version, 400);
  EXPECT_EQ(cell->at(victim).status().damaged, 0u);
}

TEST_F(SpoiledSnapshots, B34_TooMuchMissingIsRefusedByName) {
  run(10, [](Entries& files) { files.clear(); });
  ASSERT_FALSE(cell->up(victim));
  ASSERT_TRUE(cell->process(victim).refused);
  EXPECT_EQ(cell->process(victim).refused->kind, ErrorKind::corrupt);
  EXPECT_NE(cell->process(victim).refused->message.find("files are missing"), std::string::npos);
}

}  // namespace
}  // namespace conclave::replica
