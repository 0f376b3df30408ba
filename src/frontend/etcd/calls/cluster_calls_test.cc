#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "frontend/etcd/testing/world.h"

namespace conclave::frontend::etcd::testing {
namespace cluster_calls_test {

using ::testing::ElementsAre;

constexpr ReplicaId kTarget{2};

class EtcdMoveLeaderTest : public ::testing::Test {
 protected:
  void elect(ReplicaId master) {
    world.replica.master = master;
    world.executor.advance(Duration::millis(100));
  }

  World world;
  Client client{world};
  const uint64_t call = client.call(api::Method::move_leader, api::MoveLeaderRequest{kTarget.value});
};

TEST_F(EtcdMoveLeaderTest, RepeatsATransferThatFailedWhenTheTargetAnswers) {
  world.replica.peers = {{.id = kTarget, .synced = false}};
  elect(ReplicaId());
  elect(world.replica.id());
  world.executor.advance(Duration::seconds(3));
  EXPECT_THAT(world.transfers, ElementsAre(kTarget));
  world.replica.peers.front().synced = true;
  world.executor.advance(Duration::seconds(2));
  EXPECT_THAT(world.transfers, ElementsAre(kTarget, kTarget));
  EXPECT_EQ(client.status(call), "open");
  elect(kTarget);
  EXPECT_EQ(client.status(call), "");
}

TEST_F(EtcdMoveLeaderTest, FailsAtOnceIfAThirdReplicaWins) {
  elect(ReplicaId(3));
  EXPECT_EQ(client.status(call), "etcdserver: not leader");
}

}  // namespace cluster_calls_test
}  // namespace conclave::frontend::etcd::testing
