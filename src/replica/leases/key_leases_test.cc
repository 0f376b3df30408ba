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
    proposer.take_own(ForwardKind::request, {kSelf, 1, ++asked_},
                      {.body = state::KeysRequest{encode(keys::Request{keys::Caller::cell(), std::move(body)})}});
  }
  void pass(int64_t ms) {
    for (; ms > 0; ms -= 100) {
      now = now + Duration::millis(100);
      proposer.on_tick();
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

TEST_F(KeyLeasesTest, ANewMasterServesLeasesBeforeItHasStartedAllTimers) {
  for (int64_t lease = 10; lease < 3000; ++lease) {
    ask(keys::GrantRequest{lease, 5});
    settle();
  }
  begin(3);
  KeyLeases& timers = deadlines.key_leases();
  pass(3000);
  EXPECT_EQ(timers.seconds_left(2999), 5) << "its timer has not started";
  EXPECT_TRUE(timers.renew(2999));
  settle();
  ask(keys::RevokeRequest{2000});
  EXPECT_FALSE(timers.renew(2000));
  ask(keys::GrantRequest{2000, 100});
  ask(keys::GrantRequest{5000, 100});
  settle();
  int slices = 0;
  for (Budget budget(0); !timers.catch_up(budget); ++slices) budget = Budget(100 * cost::kUpdate);
  EXPECT_GT(slices, 25);
  pass(4900);
  settle();
  const size_t before = service.keyspace().leases().size();
  EXPECT_GT(before, 2800U);
  pass(100);
  settle();
  EXPECT_EQ(service.keyspace().leases().size(), before - SessionLeases::kChecksMax) << "they expire in batches";
  pass(200);
  settle();
  EXPECT_EQ(service.keyspace().leases().size(), 2U);
}

}  // namespace key_leases_test
}  // namespace conclave::replica
