// Tests when the heartbeats of clients are confirmed, in a cell of five on each engine.
#include <gtest/gtest.h>

#include "replica/testing/cell.h"

namespace conclave::replica {
namespace heartbeats_test {

// A front end with one client.
class Toucher final : public ReplicaObserver {
 public:
  Toucher(TestCell& cell, ReplicaId id) : replica_(cell.at(id)), session_(replica_.new_session_id()) {
    EXPECT_TRUE(cell.write(id, open_session(session_, 60'000)));
    replica_.add_observer(this);
  }
  ~Toucher() override { replica_.remove_observer(this); }

  void touch() {
    batch_ = replica_.touch(session_);
    replica_.expedite_touches(batch_);
  }
  bool is_confirmed() const { return confirmed_ >= batch_; }

 private:
  void on_applied(const state::Applied& /*applied*/) override {}
  void on_state_replaced() override {}
  void on_serving_changed(bool /*serving*/) override {}
  void on_touches_confirmed(uint64_t batch, std::span<const SessionId> /*except*/) override { confirmed_ = batch; }

  Replica& replica_;
  const SessionId session_;
  uint64_t batch_ = 0, confirmed_ = 0;
};

class ConfirmedHeartbeats : public ::testing::TestWithParam<consensus::EngineKind> {
 protected:
  void touch_and_run(Duration time) {
    at_master.touch();
    at_follower.touch();
    cell.world.run_for(time);
  }

  TestCell cell{3, 5, [](Options& options) {
                  options.engine = GetParam();
                  options.consensus.election_timeout_min = Duration::seconds(1);
                  options.consensus.election_timeout_max = Duration::seconds(2);
                }};
  const ReplicaId master = cell.wait_for_master(), follower = cell.follower();
  Toucher at_master{cell, master}, at_follower{cell, follower};
};

TEST_P(ConfirmedHeartbeats, AnExpeditedBatchDoesNotWaitForTheNextReport) {
  for (int i = 0; i < 5; ++i) {
    touch_and_run(Duration::millis(10));
    EXPECT_TRUE(at_master.is_confirmed() && at_follower.is_confirmed());
  }
}

TEST_P(ConfirmedHeartbeats, AMasterInTheMinorityLeavesThemToItsSuccessor) {
  for (const ReplicaId id : cell.ids) {
    if (id != master && id != follower) cell.world.partition({master.value, follower.value}, {id.value});
  }
  cell.world.run_for(Duration::millis(300));
  ASSERT_EQ(cell.at(master).status().standing, Standing::master);
  touch_and_run(Duration::seconds(4));
  EXPECT_FALSE(at_master.is_confirmed() || at_follower.is_confirmed());
  cell.world.heal_all();
  cell.world.run_for(Duration::seconds(5));
  EXPECT_TRUE(at_master.is_confirmed() && at_follower.is_confirmed());
}

TEST_P(ConfirmedHeartbeats, HearingTheMasterIsNotEnough) {
  cell.world.cut(follower.value, master.value);
  touch_and_run(Duration::seconds(1));
  EXPECT_TRUE(at_master.is_confirmed());
  EXPECT_FALSE(at_follower.is_confirmed());
}

INSTANTIATE_TEST_SUITE_P(Engines, ConfirmedHeartbeats,
                         ::testing::Values(consensus::EngineKind::paxos, consensus::EngineKind::raft,
                                           consensus::EngineKind::zab));

}  // namespace heartbeats_test
}  // namespace conclave::replica
