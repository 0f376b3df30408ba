// How a client learns the members of its cell, and in which order it tries them.
#include "client/chubby/session/locator.h"

#include <gtest/gtest.h>

namespace conclave::chubby {
namespace {

// Each host is one letter.
class LocatorTest : public testing::Test {
 protected:
  static wire::Members members(std::string_view hosts, uint64_t cell_uid = 7) {
    wire::Members out;
    out.set_cell_uid(cell_uid);
    for (const char host : hosts) {
      wire::Members::Address& address = *out.add_addresses();
      address.set_host(std::string(1, host));
      address.set_port(1);
    }
    return out;
  }
  static wire::Elsewhere elsewhere(const wire::Members& known, const std::string& master = "") {
    wire::Elsewhere out;
    *out.mutable_members() = known;
    out.set_master_host(master);
    out.set_master_port(1);
    return out;
  }
  void welcome(const wire::Members& known) {
    locator.next();
    locator.learn(known);
    locator.succeeded();
  }
  std::string attempts(size_t count, std::string_view silent = "", bool may_bypass_proxy = false) {
    std::string asked;
    while (asked.size() < count) {
      asked += locator.next(may_bypass_proxy).host;
      if (silent.contains(asked.back())) locator.timed_out();
    }
    return asked;
  }

  std::shared_ptr<KnownMembers> shared = std::make_shared<KnownMembers>();
  Locator locator{{{"a", 1}}, 1, shared};
};

TEST_F(LocatorTest, OneAddressIsEnough) {
  welcome(members("abc"));
  EXPECT_EQ(attempts(3), "abc");
  locator.learn(members("cd"));
  EXPECT_EQ(attempts(4), "acda");
  Locator later({{"a", 1}}, 2, shared);
  later.next();
  EXPECT_EQ(later.next().host, "c");
}

TEST_F(LocatorTest, ASilentMasterIsAskedLast) {
  welcome(members("abc"));
  locator.timed_out();
  EXPECT_EQ(attempts(3), "bca");
  EXPECT_EQ(Locator({{"a", 1}}, 2, shared).next().host, "b");
}

TEST_F(LocatorTest, M1_UnreachableMembersAlternateWithTheLoadBalancer) {
  welcome(members("xyz"));
  EXPECT_EQ(attempts(12, "xyz"), "axayaaazaaax");
}

TEST_F(LocatorTest, M1_AClientAsksForForwardingOnlyAfterItHasFailedToReachTheMaster) {
  locator.next();
  locator.redirected(elsewhere(members("xyz"), "x"));
  EXPECT_FALSE(locator.wants_forwarding());
  EXPECT_EQ(attempts(2, "xyz"), "xa");
  EXPECT_TRUE(locator.wants_forwarding());
  while (attempts(1) == "a") continue;
  locator.succeeded();
  EXPECT_FALSE(locator.may_be_behind_balancer());
}

TEST_F(LocatorTest, M1_ALoadBalancerIsAskedAgainIfTheNamedMasterIsUnreachable) {
  std::string asked;
  while (asked.size() < 23) {
    asked += attempts(1, "xyz");
    if (asked.back() == 'a') locator.redirected(elsewhere(members("xyz"), "x"));
  }
  EXPECT_EQ(asked, "ax" + std::string(20, 'a') + "x");
}

TEST_F(LocatorTest, AReplicaThatNamesAnUnreachableMasterIsAskedToForward) {
  Locator all({{"a", 1}, {"b", 1}}, 1);
  const auto ask = [&] {
    const std::string host = all.next().host;
    return all.wants_forwarding() ? host + "+" : host;
  };
  if (ask() == "b") ask();
  std::string asked = ask();
  all.redirected(elsewhere(members("ab"), "a"));
  asked += ask();
  all.redirected(elsewhere(members("ab"), "a"));
  asked += ask();
  EXPECT_EQ(asked, "bb+a") << "a replica of an earlier release does not forward";
}

TEST_F(LocatorTest, OnlyALockHolderBypassesItsProxy) {
  wire::Members relayed = members("xy");
  relayed.set_relayed(true);
  welcome(relayed);
  EXPECT_EQ(attempts(3), "aaa");
  EXPECT_EQ(attempts(3, "", /*may_bypass_proxy=*/true), "xya");
}

TEST_F(LocatorTest, M2_AnotherCellIsIgnoredWhileTheKnownOneAnswers) {
  welcome(members("abc"));
  for (int round = 0; round < 10; ++round) {
    for (const char* const host : {"a", "b"}) {
      ASSERT_EQ(attempts(1), host);
      locator.redirected(elsewhere(members("xyz", 8), "x"));
    }
    ASSERT_EQ(attempts(1), "c");
    EXPECT_FALSE(locator.is_of_cell(0)) << "a server of an earlier release may belong to any cell";
    locator.redirected(elsewhere(members("abc")));
  }
  EXPECT_EQ(locator.cell_uid(), 7u);
}

TEST_F(LocatorTest, M2_OnlyAConfiguredAddressLeadsToARestoredCell) {
  welcome(members("abc"));
  for (int i = 0; i < 30; ++i) {
    if (attempts(1) != "a") locator.redirected(elsewhere(members("abc", 8)));
  }
  EXPECT_EQ(locator.cell_uid(), 7u);
  ASSERT_EQ(attempts(1), "a");
  locator.redirected(elsewhere(members("abc", 8)));
  EXPECT_EQ(attempts(1), "a");
  EXPECT_TRUE(locator.is_of_cell(8));
}

}  // namespace
}  // namespace conclave::chubby
