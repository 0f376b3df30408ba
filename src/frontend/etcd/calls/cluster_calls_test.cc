#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "frontend/etcd/testing/world.h"
#include "state/keys/planner/closure.h"

namespace conclave::frontend::etcd::testing {
namespace cluster_calls_test {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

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

std::string put_at(Client& client) {
  return client.status(client.call(api::Method::put, keys::PutRequest{.key = "a", .value = "1"}));
}

TEST(EtcdClosureTest, OnlyTheImporterUsesTheKeysDuringAnImport) {
  Settings settings;
  settings.awaits_import = true;
  World world(settings);
  Client client(world), importer(world);
  importer.token = api::kImportTokenPrefix;
  const auto read = [&] { return client.status(client.call(api::Method::range, keys::RangeRequest{.key = "a"})); };
  const auto step = [&](api::ImportStep which) {
    return importer.status(importer.call(api::Method::import_step, api::ImportStepRequest{which}));
  };
  EXPECT_THAT(read(), HasSubstr("etcd.await_import"));
  ASSERT_EQ(step(api::ImportStep::begin), "");
  EXPECT_EQ(put_at(importer), "");
  EXPECT_THAT(read(), HasSubstr("has finished"));
  EXPECT_THAT(put_at(client), HasSubstr("has finished"));
  ASSERT_EQ(step(api::ImportStep::end), "");
  EXPECT_EQ(read(), "");
}

TEST(EtcdClosureTest, NothingChangesAfterTheSealOfARollback) {
  World world;
  Client client(world);
  ASSERT_EQ(put_at(client), "");
  world.elsewhere(keys::AnnounceRequest{keys::kClosureMember, std::string(keys::kClosedForRollback) + "{}"});
  const keys::Keyspace& keyspace = world.replica.state().keyspace();
  const uint64_t digest = keyspace.digest();
  for (uint32_t masters = 0; masters < 2; ++masters) {
    world.elsewhere(keys::TxnRequest{.success = {{keys::PutRequest{.key = "a", .value = "2"}}}});
    world.elsewhere(keys::GrantRequest{5, 10});
    world.elsewhere(keys::AnnounceRequest{keys::kClosureMember, ""});
    EXPECT_EQ(keyspace.digest(), digest);
    world.replica.begin_mastership(Epoch(3 + masters));
    world.replica.start_epoch();
  }
  world.executor.advance(Duration::seconds(1));
  EXPECT_TRUE(client.pipe->closed);
}

}  // namespace cluster_calls_test
}  // namespace conclave::frontend::etcd::testing
