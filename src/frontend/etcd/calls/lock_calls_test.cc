#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "env/memory.h"
#include "frontend/etcd/testing/world.h"
#include "state/keys/testing/master.h"

namespace conclave::frontend::etcd::testing {
namespace lock_calls_test {

using api::Method;
using ::testing::ElementsAre;

class EtcdLockTest : public ::testing::Test {
 protected:
  EtcdLockTest() {
    for (const int64_t id : {10, 11, 12})
      client.call(Method::lease_grant, api::LeaseGrantRequest{.ttl = 600, .id = id});
  }

  uint64_t lock(int64_t lease) { return client.call(Method::lock, api::CampaignRequest{.name = "l", .lease = lease}); }
  void unlock(const char* key) { client.call(Method::unlock, api::UnlockRequest{key}); }
  void cancel(uint64_t call) { client.write({.kind = api::RelayFrame::Kind::cancel, .call = call}); }
  uint64_t campaign(int64_t lease, const char* value) {
    return client.call(Method::campaign, api::CampaignRequest{"e", lease, value});
  }
  bool has(const char* key) const { return world.replica.state().keyspace().find(key) != nullptr; }

  World world;
  Client client{world};
};

TEST_F(EtcdLockTest, WaitersGetItInOrderHoweverLongTheyWait) {
  EXPECT_EQ(client.responses<api::LockResponse>(lock(12)).at(0).key, "l/c");
  const uint64_t second = lock(11), third = lock(10);
  EXPECT_EQ(client.status(lock(12)), "") << "the holder asks again";
  world.replica.set_serving(false);
  world.executor.advance(Duration::seconds(60));
  world.replica.set_serving(true);
  EXPECT_EQ(client.status(second), "open");
  unlock("l/c");
  EXPECT_EQ(client.responses<api::LockResponse>(second).at(0).key, "l/b");
  EXPECT_EQ(client.status(third), "open");
  client.call(Method::lease_revoke, api::LeaseId{11});
  EXPECT_EQ(client.status(third), "");
  EXPECT_EQ(world.server->figures().watches, 0U);
}

TEST_F(EtcdLockTest, AWaiterDoesNotPassAContenderOfAnotherReplica) {
  lock(10);
  lock(11);
  world.elsewhere(keys::testing::txn(keys::PutRequest{.key = "l/other"}));
  const uint64_t last = lock(12);
  unlock("l/b");
  unlock("l/a");
  EXPECT_EQ(client.status(last), "open");
  unlock("l/other");
  EXPECT_EQ(client.status(last), "");
}

TEST_F(EtcdLockTest, JoiningALongQueueDoesNotSearchIt) {
  for (int i = 0; i < 20'000; ++i)
    world.elsewhere(keys::testing::txn(keys::PutRequest{.key = "l/x" + std::to_string(i)}));
  const auto work_of_joining = [&](int64_t lease) {
    const int64_t before = world.executor.work;
    EXPECT_EQ(client.status(lock(lease)), "open");
    return world.executor.work - before;
  };
  const int64_t first = work_of_joining(10);
  EXPECT_LT(work_of_joining(11), first / 100);
}

TEST_F(EtcdLockTest, AWaiterThatLeavesGivesUpItsPlaceAndLetsNobodyPass) {
  lock(10);
  const uint64_t second = lock(11), third = lock(12);
  cancel(second);
  EXPECT_FALSE(has("l/b"));
  EXPECT_EQ(client.status(third), "open");
  client.call(Method::lease_revoke, api::LeaseId{12});
  EXPECT_EQ(client.status(third), "mutex: session is expired");
  EXPECT_EQ(client.status(lock(12)), "etcdserver: requested lease not found");
}

TEST_F(EtcdLockTest, ALateCancellationDoesNotTakeTheLockFromARepeatedCall) {
  lock(10);
  const uint64_t abandoned = lock(11);
  world.replica.hold = true;
  cancel(abandoned);
  world.replica.put_aside();
  world.replica.hold = false;
  const uint64_t repeated = lock(11);
  unlock("l/a");
  EXPECT_EQ(client.status(repeated), "");
  world.replica.bring_back();
  EXPECT_TRUE(has("l/b"));
}

TEST_F(EtcdLockTest, ALateCancellationDoesNotEndARepeatedCallThatWaits) {
  lock(10);
  const uint64_t abandoned = lock(11), repeated = lock(11), expired = (lock(12), lock(12));
  cancel(abandoned);
  client.call(Method::lease_revoke, api::LeaseId{12});
  EXPECT_EQ(client.status(expired), "mutex: session is expired");
  EXPECT_EQ(client.status(repeated), "open");
  unlock("l/a");
  EXPECT_EQ(client.status(repeated), "");
  EXPECT_TRUE(has("l/b"));
}

TEST_F(EtcdLockTest, AWaiterThatLeavesDuringAnOutageGivesUpItsPlaceAfterwards) {
  lock(10);
  const uint64_t waiter = lock(11);
  world.replica.set_serving(false);
  cancel(waiter);
  world.executor.advance(Duration::seconds(60));
  world.replica.set_serving(true);
  world.executor.advance(Duration::seconds(1));
  EXPECT_FALSE(has("l/b"));
  EXPECT_EQ(world.executor.memory().used(env::Use::watches), 0U);
}

TEST_F(EtcdLockTest, ACandidateMayBringAndReplaceAValueAsLargeAsAnyOther) {
  for (const char letter : {'x', 'y'}) {
    const Bytes value(1'400'000, letter);
    EXPECT_EQ(client.status(campaign(10, value.c_str())), "");
    const keys::Keyspace& keyspace = world.replica.state().keyspace();
    EXPECT_TRUE(keyspace.copy_of(*keyspace.find("e/a")).value == value);
  }
}

TEST_F(EtcdLockTest, AWaiterTriesAgainAfterAnOutage) {
  lock(10);
  const uint64_t waiter = lock(11);
  world.replica.set_serving(false);
  world.elsewhere(keys::testing::txn(keys::DeleteRequest{"l/a"}));
  world.executor.advance(Duration::seconds(10));
  EXPECT_EQ(client.status(waiter), "open");
  world.replica.set_serving(true);
  world.executor.advance(Duration::seconds(1));
  EXPECT_EQ(client.status(waiter), "");
}

TEST_F(EtcdLockTest, AnObserverSeesEachLeaderAndEachOfItsValues) {
  EXPECT_EQ(client.status(client.call(Method::leader, api::LeaderRequest{"e"})), "election: no leader");
  const uint64_t observer = client.call(Method::observe, api::LeaderRequest{"e"});
  const api::LeaderKey first = client.responses<api::CampaignResponse>(campaign(11, "one")).at(0).leader;
  const uint64_t second = campaign(10, "two");
  client.call(Method::proclaim, api::ProclaimRequest{first, "more"});
  world.executor.advance(Duration::seconds(60));
  EXPECT_EQ(client.responses<api::LeaderResponse>(client.call(Method::leader, api::LeaderRequest{"e"})).at(0).kv.value,
            "more");
  client.call(Method::resign, api::ProclaimRequest{first, ""});
  EXPECT_EQ(client.status(second), "");
  EXPECT_EQ(client.status(client.call(Method::proclaim, api::ProclaimRequest{first, "late"})), "election: not leader");
  std::vector<Bytes> seen;
  for (const auto& response : client.responses<api::LeaderResponse>(observer)) seen.push_back(response.kv.value);
  EXPECT_THAT(seen, ElementsAre("one", "more", "two"));
  cancel(observer);
  EXPECT_EQ(world.executor.memory().used(env::Use::watches), 0U);
}

TEST_F(EtcdLockTest, ACandidateWhoseLeaseHasEndedIsNotElected) {
  campaign(10, "one");
  const uint64_t second = campaign(11, "two");
  world.elsewhere(keys::RevokeRequest{11});
  world.elsewhere(keys::RevokeRequest{10});
  world.executor.advance({});
  EXPECT_EQ(client.status(second), "election: not leader");
}

}  // namespace lock_calls_test
}  // namespace conclave::frontend::etcd::testing
