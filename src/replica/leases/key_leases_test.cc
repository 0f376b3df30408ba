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

}  // namespace key_leases_test
}  // namespace conclave::replica
