// What a data directory holds, as of any moment: a snapshot, the journal behind it, and what of that is decided.
#include "admin/backup/core/held_state.h"

#include <gtest/gtest.h>
#include <vector>

#include "admin/backup/core/history.h"
#include "admin/backup/core/immediate_worker.h"
#include "admin/backup/core/new_cell.h"
#include "env/faults.h"
#include "sim/world/world.h"
#include "state/service/testing/support.h"
#include "state/txn/batch.h"
#include "storage/identity.h"
#include "storage/journal/journal.h"

namespace conclave::backup::held_state_test {
namespace {

constexpr ReplicaId kSelf{1};
constexpr CellId kCell{42};
constexpr consensus::Ballot kBallot{1, kSelf};

// A replica that has taken a snapshot with /n at "0", and written down "1" to "9" since, one a second.
struct HeldStateTest : ::testing::Test {
  HeldStateTest() {
    cell.open();
    cell.create("/n", state::NodeKind::persistent, "0");
    const storage::SnapshotMeta at{
        .cell = kCell, .index = Index(1), .ballot = kBallot, .zxid = cell.service.last_zxid()};
    EXPECT_TRUE(write_state(env.files, kSnapshotDirectory, at, cell.service, {}));
    for (char n = '1'; n <= '9'; ++n) {
      cell.now_ms += 1000;
      cell.client(state::SetDataRequest{.path = "/n", .data = Bytes(1, n)});
      log(cell.last_transaction);
    }
  }

  void log(const state::Transaction& txn) {
    Bytes payload;
    encode(txn, &payload);
    entries.push_back({.index = Index(entries.size() + 2),
                       .ballot = kBallot,
                       .kind = consensus::EntryKind::transaction,
                       .payload = Blob(std::move(payload))});
    zxids.push_back(txn.zxid);
    times_ms.push_back(txn.time_ms);
  }
  // "/n" as it is saved. So many entries are known to be decided.
  Bytes saved(const Extent& extent, uint64_t decided = 9) {
    write_journal(decided);
    held = read_held_state(env.files, env.files, extent);
    EXPECT_TRUE(held) << held.error().message;
    if (!held) return {};
    return Bytes(held->service->get("/n", {{"super", ""}})->data);
  }
  void write_journal(uint64_t decided) {
    ASSERT_TRUE(env.files.make_directory(storage::kJournalDirectory));
    ImmediateWorker worker;
    env::Faults no_faults;
    auto opened = storage::Journal::open(env.files, worker, env.clock, no_faults, storage::kJournalDirectory,
                                         {.cell = kCell, .replica = kSelf, .segment_bytes = 64 << 10}, Index(1));
    ASSERT_TRUE(opened) << opened.error().message;
    opened->journal->append({.number = 1,
                             .hard_state = consensus::HardState{.promised = kBallot, .committed = Index(1 + decided)},
                             .truncate_from = {},
                             .entries = entries},
                            [] {});
  }

  sim::World world{1};
  env::World env = world.host(kSelf).env();
  state::testing::Cell cell;
  std::vector<consensus::Entry> entries;  // by zxids[i] and times_ms[i] "/n" became i + 1
  std::vector<Zxid> zxids;
  std::vector<int64_t> times_ms;
  Result<HeldState> held;
};

TEST_F(HeldStateTest, IsWhatTheLogLeadsTo) {
  EXPECT_EQ(saved({}), "9");
  EXPECT_EQ(held->service->digest(), cell.service.digest());
  EXPECT_EQ(held->at.zxid, cell.service.last_zxid());
  EXPECT_TRUE(held->whole);
}

TEST_F(HeldStateTest, HasTheLastMembershipThatCouldFollow) {
  consensus::Membership two;
  two.version = 2;
  two.members = {{.id = kSelf, .voter = true, .disk = consensus::DiskId(1)},
                 {.id = ReplicaId(2), .voter = false, .disk = consensus::DiskId(2)}};
  consensus::Membership out_of_turn = two;
  out_of_turn.version = 7;
  for (const consensus::Membership& membership : {two, out_of_turn}) {
    entries.push_back({.index = Index(entries.size() + 2),
                       .ballot = kBallot,
                       .kind = consensus::EntryKind::membership,
                       .payload = Blob(consensus::encode_membership(membership))});
  }
  EXPECT_EQ(saved({}, 11), "9");
  EXPECT_EQ(Bytes(held->service->membership()), consensus::encode_membership(two));
}

TEST_F(HeldStateTest, EndsWithTheLastTransactionAskedFor) {
  EXPECT_EQ(saved({.zxid_max = zxids[3]}), "4");
  EXPECT_EQ(held->at.zxid, zxids[3]);
  EXPECT_TRUE(held->whole);
}

TEST_F(HeldStateTest, EachTransactionOfABatchCanBeRestored) {
  state::BatchWriter writer;
  std::vector<Blob> batches;
  for (const consensus::Entry& entry : entries)
    writer.add(*state::decode_transaction(entry.payload.view()), 3, &batches);
  entries.resize(3);
  for (size_t i = 0; i < entries.size(); ++i) entries[i].payload = batches.at(i);
  write_journal(3);
  for (size_t i = 0; i < zxids.size(); ++i) {
    for (const Extent& moment : {Extent{.zxid_max = zxids[i]}, Extent{.time_ms_max = times_ms[i]}}) {
      held = read_state_at(env.files, env.files, moment);
      ASSERT_TRUE(held) << i << ": " << held.error().message;
      EXPECT_EQ(held->service->get("/n", {{"super", ""}})->data, std::to_string(i + 1));
    }
  }
}

TEST_F(HeldStateTest, APointThatTheLogHasNotReachedIsRefused) {
  write_journal(5);
  const auto restores = [&](const Extent& moment) { return read_state_at(env.files, env.files, moment).has_value(); };
  EXPECT_TRUE(restores({.zxid_max = zxids[4]}));
  EXPECT_FALSE(restores({.zxid_max = zxids[5]}));
  EXPECT_TRUE(restores({.time_ms_max = times_ms[4]}));
  EXPECT_FALSE(restores({.time_ms_max = times_ms[4] + 1}));
  EXPECT_TRUE(restores({.time_ms_max = times_ms[0] - 1000})) << "the time of the snapshot";
  EXPECT_FALSE(restores({.time_ms_max = times_ms[0] - 1001}));
}

TEST_F(HeldStateTest, ATimeThatOccurredTwiceIsRefused) {
  for (const int64_t now_ms : {20'000, 12'000, 30'000}) {  // after 10'000
    cell.now_ms = now_ms;
    cell.client(state::SetDataRequest{.path = "/n", .data = std::to_string(now_ms)});
    log(cell.last_transaction);
  }
  write_journal(12);
  const auto at = [&](int64_t ms) {
    const auto state = read_state_at(env.files, env.files, {.time_ms_max = ms});
    if (!state) return Bytes("refused");
    return Bytes(state->service->get("/n", {{"super", ""}})->data);
  };
  EXPECT_EQ(at(11'999), "9");
  EXPECT_EQ(at(12'000), "refused");
  EXPECT_EQ(at(20'000), "refused");
  EXPECT_EQ(at(20'001), "12000");
}

TEST_F(HeldStateTest, EndsWithTheLastTransactionOfATime) {
  EXPECT_EQ(saved({.time_ms_max = times_ms[5] + 999}), "6");
  EXPECT_TRUE(held->whole);
}

// It was proposed by a master whose clock was ahead, and lost its predecessor with it.
TEST_F(HeldStateTest, ATransactionWithoutEffectEndsNothing) {
  state::Transaction lost;
  lost.zxid = Zxid(cell.service.last_zxid().value + 2);
  lost.time_ms = cell.now_ms + 3000;
  lost.facts.push_back(state::SetDataTxn{.path = "/n", .data = "lost", .version = 11});
  log(lost);
  cell.next_epoch();
  log(cell.last_transaction);
  cell.now_ms += 1000;
  cell.client(state::SetDataRequest{.path = "/n", .data = "kept"});
  log(cell.last_transaction);
  EXPECT_EQ(saved({.time_ms_max = cell.now_ms}, 12), "kept");
}

TEST_F(HeldStateTest, WhatIsUndecidedIsTakenIfAskedFor) {
  EXPECT_EQ(saved({}, 6), "6");
  held = read_held_state(env.files, env.files, {.undecided = true});
  EXPECT_EQ(held->at.zxid, cell.service.last_zxid());
  EXPECT_EQ(held->committed, Index(7));
}

}  // namespace
}  // namespace conclave::backup::held_state_test
