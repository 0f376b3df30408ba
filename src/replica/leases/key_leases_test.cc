#include <gtest/gtest.h>

#include "replica/testing/proposer.h"
#include "state/keys/keyspace.h"

namespace conclave::replica {
namespace key_leases_test {

class KeyLeasesTest : public ProposerTest {
 protected:
  KeyLeasesTest() {
    begin();
    ask(keys::AnnounceRequest{1, "http://a:1"});
    ask(keys::GrantRequest{7, 2});
    settle();
  }
  void ask(keys::Request::Body body) {
    take_own(ForwardKind::request, {kSelf, 1, ++asked_},
             {.body = state::KeysRequest{encode(keys::Request{keys::Caller::cell(), std::move(body)})}});
  }
  void pass(int64_t ms) {
    for (; ms > 0; ms -= 100) {
      now = now + Duration::millis(100);
      tick();
    }
  }
  bool lives() {
    settle();
    return service.keyspace().leases().contains(7);
  }

 private:
  uint64_t asked_ = 0;
};

TEST_F(KeyLeasesTest, ALeaseHasItsWholeTimeAgainUnderANewMaster) {
  pass(1500);
  begin(3);
  pass(1900);
  EXPECT_TRUE(lives());
  pass(100);
  EXPECT_FALSE(lives());
}

TEST_F(KeyLeasesTest, AKeepAliveCountsWhileItWaitsBehindOtherRequests) {
  pass(1500);
  for (int64_t lease = 10; lease < 20; ++lease) ask(keys::GrantRequest{lease, 100});
  ask(keys::RenewRequest{7});
  pass(1000);
  EXPECT_TRUE(lives());
}

TEST_F(KeyLeasesTest, WithCheckpointsALeaseExpiresAlthoughMastersKeepChanging) {
  options.lease_checkpoint_interval = Duration::seconds(1);
  ask(keys::GrantRequest{8, 10});
  uint32_t epoch = 3;
  for (; epoch < 20 && (settle(), service.keyspace().leases().contains(8)); ++epoch) {
    begin(epoch);
    for (int n = 0; n < 40; ++n, settle()) pass(100);
  }
  EXPECT_GE(epoch, 3 + 3U) << "ten seconds have passed";
  EXPECT_LE(epoch, 3 + 4U);
}

TEST_F(KeyLeasesTest, ARenewalRemovesTheCheckpoint) {
  options.lease_checkpoint_interval = Duration::seconds(1);
  ask(keys::GrantRequest{8, 10});
  for (int n = 0; n < 80; ++n, settle()) pass(100);
  EXPECT_EQ(service.snapshot_version(), 3);
  ask(keys::RenewRequest{8});
  settle();
  EXPECT_EQ(service.snapshot_version(), 2);
  begin(3);
  for (int n = 0; n < 99; ++n, settle()) pass(100);
  EXPECT_TRUE(service.keyspace().leases().contains(8));
}

TEST_F(KeyLeasesTest, OnlyASettledLeaseIsRenewedWithoutARequest) {
  pass(1500);
  EXPECT_EQ(proposer.renew_settled_lease(7), 2);
  pass(1500);
  EXPECT_TRUE(lives());
  ask(keys::RevokeRequest{7});
  EXPECT_EQ(proposer.renew_settled_lease(7), 0);
  ask(keys::GrantRequest{7, 10});
  EXPECT_EQ(proposer.renew_settled_lease(7), 0) << "the grant may be lost";
  settle();
  EXPECT_EQ(proposer.renew_settled_lease(7), 10);
  EXPECT_EQ(proposer.renew_settled_lease(8), 0);

  options.lease_checkpoint_interval = Duration::seconds(1);
  pass(2500);
  settle();
  EXPECT_EQ(proposer.renew_settled_lease(7), 0) << "the next master would use the checkpoint";
  ask(keys::RenewRequest{7});
  EXPECT_EQ(proposer.renew_settled_lease(7), 0) << "its removal may be lost";
  settle();
  EXPECT_EQ(proposer.renew_settled_lease(7), 10);
}

TEST(KeyLeaseTimers, ARenewalBeforeTheTimerHasStartedOverridesTheCheckpoint) {
  const env::FakeClock clock;
  keys::Keyspace keyspace;
  for (int64_t lease = 1; lease <= 3000; ++lease) keyspace.apply(keys::GrantRequest{lease, 50});
  keyspace.apply(keys::CheckpointFact{{{2999, 5}, {3000, 5}}});
  KeyLeases timers(clock, keyspace);
  timers.begin();
  EXPECT_EQ(timers.seconds_left(3000), 5);
  EXPECT_TRUE(timers.renew(3000));
  Budget all = Budget::unlimited();
  timers.catch_up(all);
  EXPECT_EQ(timers.seconds_left(2999), 5);
  EXPECT_EQ(timers.seconds_left(3000), 50);
}

TEST(KeyLeaseTimers, ANewMasterServesLeasesBeforeItHasStartedAllTimers) {
  env::FakeClock clock;
  keys::Keyspace keyspace;
  for (int64_t lease = 1; lease <= 3000; ++lease) keyspace.apply(keys::GrantRequest{lease, 5});
  KeyLeases timers(clock, keyspace);
  const auto expired_within = [&](int64_t ms) {
    size_t count = 0;
    for (; ms > 0; ms -= 100) {
      clock.time = clock.time + Duration::millis(100);
      count += timers.expired().size();
    }
    return count;
  };
  timers.begin();
  EXPECT_EQ(expired_within(3000), 0U);
  EXPECT_EQ(timers.seconds_left(3000), 5) << "its timer has not started";
  EXPECT_TRUE(timers.renew(3000));
  timers.ended(2000);
  timers.ended(2001);
  EXPECT_FALSE(timers.renew(2000));
  timers.granted(2001, 100);
  int slices = 0;
  for (Budget budget(0); !timers.catch_up(budget); ++slices) budget = Budget(100 * cost::kUpdate);
  EXPECT_EQ(slices, 29);
  EXPECT_EQ(expired_within(4900), 100U) << "those that begin() has started";
  EXPECT_EQ(expired_within(100), Expiries<int64_t>::kChecksMax) << "they expire in batches";
  EXPECT_EQ(expired_within(1000), 1898U);
}

}  // namespace key_leases_test
}  // namespace conclave::replica
