#include "wire/zookeeper/published_members.h"

#include <gtest/gtest.h>

namespace conclave::wire::zookeeper::published_members_test {
namespace {

const std::string kFirst = "server.1=a:2888:3888:participant;a:2181\n";
const std::string kSecond = "server.11=b:2888:3888:observer\n";
const std::string kWithoutElectionPort = "server.12=c:2888:2888:participant;c:2181\n";
const std::string kWitness = "server.13=d:2888:2888:participant\n#witness.13=d:2181\n";
const std::string kVersion = "version=100000000";

void expect_published(const std::string& stored, bool standalone_enabled, const std::string& published) {
  EXPECT_EQ(published_members(stored + kVersion, standalone_enabled), published + kVersion);
  EXPECT_EQ(stored_members(published + kVersion), stored + kVersion);
  EXPECT_EQ(parse_member_config(published + kVersion).value(), parse_member_config(stored + kVersion).value());
}

TEST(PublishedMembers, AListThatZooKeeperWouldPublishIsUnchanged) {
  expect_published(kFirst + kSecond, true, kFirst + kSecond);
  expect_published("", true, "");
  const std::string groups = kFirst + "group.1=1\n" + kVersion;
  EXPECT_EQ(published_members(groups, true), groups);
}

TEST(PublishedMembers, OneMemberWithoutAnElectionPortHidesAll) {
  expect_published(kFirst + kSecond + kWithoutElectionPort, false,
                   "," + kFirst + "," + kSecond + "," + kWithoutElectionPort);
}

TEST(PublishedMembers, AWildcardHostHidesAll) {
  const std::string wildcard = "server.2=0.0.0.0:2888:3888:participant;0.0.0.0:2181\n";
  expect_published(kFirst + wildcard, true, "," + kFirst + "," + wildcard);
  const std::string named = "server.2=b:2888:3888:participant;0.0.0.0:2181\n";
  expect_published(kFirst + named, true, kFirst + named);
}

TEST(PublishedMembers, AWitnessHidesOnlyItself) {
  expect_published(kFirst + kSecond + kWitness, true, kFirst + kSecond + "," + kWitness);
}

TEST(PublishedMembers, ASingleMemberIsHiddenUnlessStandaloneModeIsDisabled) {
  expect_published(kFirst, true, "," + kFirst);
  expect_published(kFirst, false, kFirst);
}

}  // namespace
}  // namespace conclave::wire::zookeeper::published_members_test
