// A state becomes that of a new incarnation, and a data directory; what is read from that is the same.
#include "admin/backup/core/new_cell.h"

#include <gtest/gtest.h>

#include "admin/backup/core/held_state.h"
#include "consensus/paxos/parts/ballots.h"
#include "sim/world/world.h"
#include "state/service/testing/support.h"

namespace conclave::backup {
namespace {

using state::Code;
using state::NodeKind;
using state::testing::kClient;

constexpr ReplicaId kOne{1}, kTwo{2};

struct NewCellTest : ::testing::Test {
  NewCellTest() {
    cell.open();
    cell.create("/kept", NodeKind::persistent, "data");
    cell.create("/gone", NodeKind::ephemeral);
    cell.create("/lock");
    cell.client(state::AcquireLockRequest{.path = "/lock", .handle = 7, .delay_ms = 1000});
  }
  Result<NewCell> begin(consensus::Ballot promised = {5, kTwo}, const std::vector<ReplicaId>& founders = {kTwo, kOne}) {
    const storage::SnapshotMeta at{.cell = CellId(42), .index = Index(9), .ballot = {1, kOne}};
    return begin_incarnation(cell.service, at, promised, EngineNumber{2}, founders, env.clock, env.entropy);
  }

  sim::World world{1};
  env::World env = world.host(kOne).env();
  state::testing::Cell cell;
};

TEST_F(NewCellTest, WhatBelongedToClientsEnds) {
  const Zxid held = cell.service.lock("/lock")->generation();
  const auto made = begin();
  ASSERT_TRUE(made);
  EXPECT_EQ(cell.service.session_count(), 0u);
  EXPECT_FALSE(cell.service.exists("/gone"));
  EXPECT_EQ(cell.data("/kept"), "data");
  EXPECT_FALSE(cell.service.lock("/lock")->confirms(state::LockMode::exclusive, held));
  EXPECT_EQ(cell.service.locks_lost().size(), 1u) << "its lock-delay is before it";
  EXPECT_FALSE(cell.service.cell_secret().empty());
}

TEST_F(NewCellTest, TheEpochIsAheadOfWhatTheOthersMayHaveSeen) {
  const auto made = begin({5, kTwo});
  ASSERT_TRUE(made);
  EXPECT_GT(made->at.ballot.round, 5 + kRoundsAhead);
  EXPECT_TRUE(paxos::well_formed(made->at.ballot));
  EXPECT_EQ(made->at.zxid.epoch(), made->at.ballot.epoch());
  EXPECT_EQ(made->at.zxid, cell.service.last_zxid());
  EXPECT_NE(made->at.cell, CellId(42));
  const auto exhausted = begin({uint64_t{1} << 31, kTwo});
  ASSERT_FALSE(exhausted);
  EXPECT_EQ(exhausted.error().kind, ErrorKind::limit);
}

TEST_F(NewCellTest, ADataDirectoryHoldsWhatWasPutIn) {
  const auto made = begin();
  ASSERT_TRUE(made);
  ASSERT_TRUE(make_data_directory(env.files, *made, kTwo, cell.service, env.clock, {}));
  world.host(kOne).crash(sim::Crash::power_cut);
  world.host(kOne).restart();
  env::World after = world.host(kOne).env();
  const auto held = read_held_state(after.files, after.files, {});
  ASSERT_TRUE(held) << held.error().message;
  EXPECT_EQ(held->service->digest(), cell.service.digest());
  EXPECT_EQ(held->at, made->at);
  EXPECT_EQ(held->replica, kTwo);
  EXPECT_EQ(held->engine, EngineNumber{2});
  EXPECT_EQ(held->promised, made->at.ballot);
  EXPECT_EQ(held->committed, made->at.index);
  EXPECT_TRUE(held->whole);
}

TEST_F(NewCellTest, ADirectoryWithoutAJournalIsNoReplicas) {
  const auto held = read_held_state(env.files, env.files, {});
  ASSERT_FALSE(held);
  EXPECT_EQ(held.error().kind, ErrorKind::not_found);
}

}  // namespace
}  // namespace conclave::backup
