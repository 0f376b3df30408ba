// Servers of ZooKeeper 3.8.0, by what they answer.
#include "admin/migrate/core/advice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::migrate::advice_test {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

ServerAnswers server(int number, std::string_view role, std::string_view release = "3.8.0") {
  const std::string id = std::to_string(number);
  return {
      .address = "10.0.0." + id + ":2181",
      .srvr = "Zookeeper version: " + std::string(release) +
              "-${mvngit.commit.id}, built on 2022-02-25 08:49 UTC\nLatency min/avg/max: 0/0.0/0\nZxid: 0x10000000b\n"
              "Mode: " +
              std::string(role) + "\nNode count: 5\n",
      .mntr = "zk_version\t3.8.0\nzk_synced_followers\t2\nzk_local_sessions\t0\nzk_digest_mismatches_count\t0\n",
      .conf = "clientPort=2181\nsecureClientPort=-1\ntickTime=2000\nserverId=" + id +
              "\nmembership: \nserver.1=10.0.0.1:2888:3888:participant\nserver.2=10.0.0.2:2888:3888:participant\n"
              "server.3=10.0.0.3:2888:3888:participant\nversion=0"};
}
std::vector<ServerAnswers> ensemble() {
  return {server(1, "follower"), server(2, "leader"), server(3, "follower")};
}
void replace(std::optional<std::string>* text, std::string_view old, std::string_view by) {
  (*text)->replace((*text)->find(old), old.size(), by);
}

TEST(AdviceTest, AHealthyEnsembleCanBeReplaced) {
  const Advice advice = advise(ensemble());
  EXPECT_THAT(advice.first, IsEmpty());
  EXPECT_THAT(advice.bugs, Contains(HasSubstr("ZOOKEEPER-4643")));
  EXPECT_EQ(advice.servers[1].role, "leader");
  EXPECT_EQ(advice.servers[1].release, (Release{3, 8, 0}));
  EXPECT_EQ(advice.servers[1].last_zxid, 0x10000000bu);
}

TEST(AdviceTest, TheReleaseOfDebian13IsNoObstacle) {
  const Advice advice =
      advise({server(1, "follower", "3.9.3"), server(2, "leader", "3.9.3"), server(3, "follower", "3.9.3")});
  EXPECT_THAT(advice.first, IsEmpty());
  EXPECT_THAT(advice.bugs, Contains(HasSubstr("ZOOKEEPER-4925")));
}

TEST(AdviceTest, WhatStandsInTheWayIsNamed) {
  const auto first = [](auto change) {
    std::vector<ServerAnswers> servers = ensemble();
    change(servers);
    return advise(servers).first;
  };
  EXPECT_THAT(first([](auto& s) { s[0] = {.address = "gone:1", .srvr = {}, .mntr = {}, .conf = {}}; }),
              Contains(HasSubstr("gone:1: this server is not serving")));
  EXPECT_THAT(first([](auto& s) { s[1] = server(2, "follower"); }),
              Contains(HasSubstr("do not have exactly one leader")));
  EXPECT_THAT(first([](auto& s) { s.pop_back(); }), Contains(HasSubstr("has 3 voters")));
  EXPECT_THAT(first([](auto& s) { s[1] = server(2, "leader", "3.8.4"); }), Contains(HasSubstr("different releases")));
  EXPECT_THAT(first([](auto& s) { s[1].conf = "conf is not executed because it is not in the whitelist."; }),
              Contains(HasSubstr("4lw.commands.whitelist")));
  EXPECT_THAT(first([](auto& s) { replace(&s[2].conf, "secureClientPort=-1", "secureClientPort=2182"); }), IsEmpty());
  EXPECT_THAT(first([](auto& s) { replace(&s[1].mntr, "synced_followers\t2", "synced_followers\t1"); }),
              Contains(HasSubstr("1 of this leader's 2 followers")));
  EXPECT_THAT(first([](auto& s) { replace(&s[2].mntr, "mismatches_count\t0", "mismatches_count\t7"); }),
              Contains(HasSubstr("10.0.0.3:2181: this server's tree")));
  EXPECT_THAT(first([](auto& s) { replace(&s[2].conf, "tickTime=2000", "tickTime=3000"); }),
              Contains(HasSubstr("tickTime")));
}

// What Conclave's servers do as ZooKeeper's is no difference.
TEST(AdviceTest, ReconfigAndSeveralAddressesGoOnWorking) {
  std::vector<ServerAnswers> servers = ensemble();
  for (ServerAnswers& server : servers) {
    replace(&server.conf, "version=0", "version=200000003");
    replace(&server.conf, "10.0.0.3:2888:3888", "10.0.0.3:2888:3888|10.1.0.3:2889:3889");
  }
  const Advice advice = advise(servers);
  EXPECT_THAT(advice.first, IsEmpty());
  EXPECT_THAT(advice.different, Not(Contains(testing::AnyOf(HasSubstr("reconfig"), HasSubstr("addresses")))));
}

TEST(AdviceTest, TheSettingForALaterReleaseIsNamed) {
  const auto different = [](std::string_view release) { return advise({server(1, "standalone", release)}).different; };
  EXPECT_THAT(different("3.8.0"), Not(Contains(HasSubstr("zookeeper_release"))));
  EXPECT_THAT(different("3.8.4"), Contains(AllOf(HasSubstr("zookeeper_release to 3.8.4"), HasSubstr("`exists`"))));
  EXPECT_THAT(different("3.9.1"), Contains(AllOf(HasSubstr("zookeeper_release to 3.9.1"), Not(HasSubstr("`exists`")))));
}

TEST(AdviceTest, AReplacedServerIsNotOfAnotherRelease) {
  EXPECT_THAT(
      advise({server(1, "follower", "3.8.0-conclave"), server(2, "leader", "3.7.2"), server(3, "follower", "3.7.2")})
          .first,
      IsEmpty());
}

TEST(AdviceTest, AServerFollowsZooKeepersReleaseBeforeWhatItRemembers) {
  const ServerAnswers down{.address = "gone:1", .srvr = {}, .mntr = {}, .conf = {}};
  const ServerAnswers ours = server(1, "follower", "3.9.4-conclave");
  EXPECT_EQ(release_to_follow({down}, std::nullopt), std::nullopt);
  EXPECT_EQ(release_to_follow({down}, Release{3, 9, 2}), (Release{3, 9, 2}));
  EXPECT_EQ(release_to_follow({down, ours}, Release{3, 9, 2}), (Release{3, 9, 4}));
  EXPECT_EQ(release_to_follow({ours, server(2, "leader", "3.8.3")}, Release{3, 9, 2}), (Release{3, 8, 3}));
  EXPECT_EQ(release_to_follow({server(2, "leader", "3.6.4")}, std::nullopt), wire::zookeeper::kDefaultRelease);
  EXPECT_EQ(release_to_follow({server(2, "leader", "3.10.0")}, std::nullopt), wire::zookeeper::kNewestRelease);
}

TEST(AdviceTest, BugsThatAReleaseHasNotAreNotNamed) {
  const auto bugs = [](std::string_view release) {
    std::vector<ServerAnswers> servers;
    for (int number = 1; number <= 3; ++number)
      servers.push_back(server(number, number == 1 ? "leader" : "follower", release));
    return advise(servers).bugs;
  };
  EXPECT_THAT(bugs("3.9.4"), Not(Contains(HasSubstr("ZOOKEEPER-"))));
  EXPECT_THAT(bugs("3.10.0"), Not(Contains(HasSubstr("ZOOKEEPER-"))));
  EXPECT_THAT(bugs("3.8.5"), AllOf(Not(Contains(HasSubstr("ZOOKEEPER-4643"))), Contains(HasSubstr("ZOOKEEPER-4394"))));
}

}  // namespace
}  // namespace conclave::migrate::advice_test
