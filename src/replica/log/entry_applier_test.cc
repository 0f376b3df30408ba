#include "replica/log/entry_applier.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <set>

#include "replica/testing/cell.h"
#include "sim/world/loop.h"
#include "storage/inspect.h"

namespace conclave::replica::entry_applier_test {

// Returns the number of log entries that the writes took.
uint64_t write_together(TestCell& cell, int writes) {
  Replica& origin = cell.at(cell.follower());
  const Index before = origin.status().applied;
  int done = 0;
  for (int n = 0; n < writes; ++n) {
    origin.submit(set("/", std::to_string(n)), [&done](const Reply& reply) { done += reply.outcome.ops.size() == 1; });
  }
  EXPECT_TRUE(cell.world.run_until([&] { return done == writes; }, Duration::seconds(10)));
  return origin.status().applied - before;
}

TEST(Batches, OnlyAFinalizedCellWritesThem) {
  for (const bool is_finalized : {false, true}) {
    TestCell cell(1, 3, [&](Options& options) { options.finalizes_new_cell = is_finalized; });
    write_together(cell, 1);
    EXPECT_EQ(write_together(cell, 128), is_finalized ? 2U : 128U);
    EXPECT_TRUE(cell.converge());
  }
}

TEST(Batches, AnObserverPausesApplyingWithinAnEntry) {
  struct Pauser final : ReplicaObserver {
    void on_applied(const state::Applied& /*applied*/) override {
      if (++applied == 10) replica->pause_applying(true);
    }
    void on_state_replaced() override {}
    void on_serving_changed(bool /*serving*/) override {}
    Replica* replica = nullptr;
    int applied = 0;
  } pauser;
  TestCell cell(1, 3, [](Options& options) { options.finalizes_new_cell = true; });
  write_together(cell, 1);
  ASSERT_TRUE(cell.converge());
  pauser.replica = &cell.at(cell.wait_for_master());
  pauser.replica->add_observer(&pauser);

  EXPECT_EQ(write_together(cell, 64), 1U);
  EXPECT_EQ(pauser.applied, 10);
  pauser.replica->pause_applying(false);
  EXPECT_TRUE(cell.converge());
  EXPECT_EQ(pauser.applied, 64);
}

TEST(Batches, NoSnapshotOrDigestIsOfAHalfAppliedEntry) {
  TestCell cell(2, 3, [](Options& options) {
    options.finalizes_new_cell = true;
    options.snapshot_entries = 100;
    options.snapshot_share_percent = 0;
    options.digests.interval = Duration::millis(10);
  });
  write_together(cell, 1);
  const ReplicaId slow = cell.follower();
  const Zxid before = cell.at(slow).state().last_zxid();
  cell.process(slow).world.executor.jobs().set_slice(Duration::micros(5));
  std::set<std::string> snapshots;
  for (int round = 0; round < 100; ++round) {
    if (round >= 50) {  // The idle replicas report their digests, and then a tick falls within an entry.
      static_cast<sim::Executor&>(cell.process(slow).world.executor).charge_for_work(200);
      cell.world.run_for(Duration::micros(31'700));
    }
    ASSERT_EQ(write_together(cell, 256), 4U);
    const auto files = storage::list_snapshots(cell.process(slow).world.files, "snapshots").value();
    for (const auto& file : files) {
      EXPECT_EQ((storage::parse_snapshot_name(file.name, CellId())->meta.zxid.value - before.value) % 64, 0U);
      snapshots.insert(file.name);
    }
  }
  EXPECT_GT(snapshots.size(), 10U) << "snapCount counts transactions";
  for (const ReplicaId id : cell.ids) EXPECT_EQ(cell.at(id).status().digests.differences, 0U);
}

TEST(Batches, AMultiThatExceedsATurnDoesNotWaitForATick) {
  TestCell cell(3, 1);
  const Replica& replica = cell.at(cell.wait_for_master());
  const state::MultiRequest refused{.ops = {1100, state::CheckRequest{.path = "/missing"}}};
  const Instant began = cell.world.now();
  for (int n = 0; n < 20; ++n) ASSERT_TRUE(cell.write(replica.id(), {.body = refused}));
  EXPECT_LT(cell.world.now() - began, Duration::millis(100));
}

// A linearizable read waits for an index, and must see all transactions of that entry.
TEST(EntryApplier, ReportsAnIndexOnlyWithTheLastTransactionOfItsEntry) {
  struct Recorder final : EntryApplier::Listener {
    bool needs_outcome(const state::RequestTag&) const override { return false; }
    bool on_applied(state::Applied&, size_t, Index index) override { return seen.push_back(index.value), false; }
    std::vector<uint64_t> seen;
  } recorder;
  state::BatchWriter writer;
  std::vector<Blob> payloads;
  for (uint32_t n = 1; n <= 3; ++n)
    writer.add({.zxid = Zxid(Epoch(1), n), .facts = {state::CheckTxn{"/"}}}, 3, &payloads);
  const consensus::Entry entry{.index = Index(7), .kind = consensus::EntryKind::transaction, .payload = payloads.at(0)};
  state::Service service;
  EntryApplier applier(service, &recorder);
  for (const bool is_last : {false, false, true}) {
    Budget budget(1'000'000);
    EXPECT_EQ(applier.apply(entry, 500'000, budget).value(), is_last);
    EXPECT_EQ(applier.is_within_entry(), !is_last);
  }
  EXPECT_THAT(recorder.seen, testing::ElementsAre(6, 6, 7));
}

}  // namespace conclave::replica::entry_applier_test
