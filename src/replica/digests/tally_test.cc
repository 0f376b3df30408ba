#include "replica/digests/tally.h"

#include <gtest/gtest.h>

namespace conclave::replica {
namespace {

// A letter for each member: voter, observer or witness.
consensus::Membership members(std::string_view kinds) {
  consensus::Membership membership;
  for (const char kind : kinds) {
    const ReplicaId id(static_cast<uint8_t>(membership.members.size() + 1));
    membership.members.push_back({.id = id, .voter = kind != 'o', .witness = kind == 'w'});
  }
  return membership;
}

// A letter for the digest of each member, or a blank if it has not reported. Is the first one outvoted?
bool outvoted(std::string_view kinds, std::string_view digests) {
  Reports reports;
  for (size_t i = 0; i < digests.size(); ++i) {
    if (digests[i] == ' ') continue;
    reports[ReplicaId(static_cast<uint8_t>(i + 1))] = {{Index(8), static_cast<uint64_t>(digests[i])}};
  }
  const Tally tally = count(reports, ReplicaId(1), members(kinds));
  return tally.majority && tally.majority->outvotes();
}

TEST(Tally, AMajorityThatAgreesOutvotes) {
  EXPECT_TRUE(outvoted("vvv", "abb"));
  EXPECT_TRUE(outvoted("vvvvv", "abbb "));
  EXPECT_TRUE(outvoted("ovv", "abb"));
  EXPECT_TRUE(outvoted("vvvww", "abb  "));
  EXPECT_FALSE(outvoted("vvv", "aab"));
  EXPECT_FALSE(outvoted("vvv", "abc"));
  EXPECT_FALSE(outvoted("vvvvv", "abb  "));
  EXPECT_FALSE(outvoted("vvvv", "aabb"));
}

TEST(Tally, OneAgainstOneDecidesNothing) {
  EXPECT_FALSE(outvoted("vv", "ab"));
  EXPECT_FALSE(outvoted("vvv", "ab "));
  EXPECT_FALSE(outvoted("ov", "ab"));
  EXPECT_FALSE(outvoted("vvw", "abb"));
  EXPECT_FALSE(outvoted("vvoo", "abbb"));
}

TEST(Tally, TheLastMarkWithAMajorityCounts) {
  const std::vector<DigestMark> others = {{Index(16), 1}, {Index(24), 2}, {Index(27), 3}};
  const Reports reports = {
      {ReplicaId(1), {{Index(16), 1}, {Index(24), 9}, {Index(26), 9}}}, {ReplicaId(2), others}, {ReplicaId(3), others}};
  const Tally tally = count(reports, ReplicaId(1), members("vvv"));
  ASSERT_TRUE(tally.majority);
  EXPECT_EQ(tally.majority->theirs, (DigestMark{Index(24), 2}));
  EXPECT_EQ(tally.differing, (std::map<ReplicaId, Index>{{ReplicaId(2), Index(24)}, {ReplicaId(3), Index(24)}}));
}

TEST(Marks, AreTheLastMultiplesOfThePowersOfTwo) {
  Marks marks;
  for (Index index(1); index <= Index(0b1011'0101); index = index.next()) {
    if (Marks::is_due(index)) marks.add({index, 0});
  }
  std::vector<uint64_t> indexes;
  for (const DigestMark& mark : marks.with({Index(0b1011'0101), 0})) indexes.push_back(mark.index.value);
  EXPECT_EQ(indexes, (std::vector<uint64_t>{0b1000'0000, 0b1010'0000, 0b1011'0000, 0b1011'0101}));
}

}  // namespace
}  // namespace conclave::replica
