#include "state/keys/users.h"

#include <gtest/gtest.h>

#include "base/checksum.h"
#include "base/random.h"
#include "state/keys/testing/master.h"

namespace conclave::keys::testing {
namespace users_test {

using Kind = UsersChange::Kind;

// Ann may read from a up to m, and write from h up to z.
class UsersTest : public ::testing::Test {
 protected:
  UsersTest() {
    for (const UsersChange& change :
         std::vector<UsersChange>{{Kind::add_user, "root", "", "hash", {}},
                                  {Kind::grant_role, "root", "root", "", {}},
                                  {Kind::add_user, "ann", "", "hers", {}},
                                  {Kind::add_role, "", "r", "", {}},
                                  {Kind::grant_permission, "", "r", "", {Access::read, "a", "h"}},
                                  {Kind::grant_permission, "", "r", "", {Access::read_write, "h", "m"}},
                                  {Kind::grant_permission, "", "r", "", {Access::write, "m", "z"}},
                                  {Kind::grant_role, "ann", "r", "", {}},
                                  {.kind = Kind::enable}}) {
      EXPECT_EQ(master.run(change, {}).code, Code::ok);
    }
    ann = {"ann", master.keyspace.users().find("ann")->mark()};
  }

  Code code(Request::Body body) { return master.run(std::move(body), ann).code; }

  Master master;
  Caller ann;
};

TEST_F(UsersTest, RangesThatTouchAddUpAndOneWithoutEndIsNotItsFirstKey) {
  EXPECT_EQ(code(txn(RangeRequest{"a", "m"})), Code::ok);
  EXPECT_EQ(code(txn(RangeRequest{"a", "ma"})), Code::permission_denied);
  EXPECT_EQ(code(txn(RangeRequest{"a", Bytes(Span::kToTheEnd)})), Code::permission_denied);
  EXPECT_EQ(code(txn(DeleteRequest{"h", "z"})), Code::ok);
}

TEST_F(UsersTest, WhatShowsAValueNeedsTheRightToRead) {
  EXPECT_EQ(code(txn(put("x"))), Code::ok);
  EXPECT_EQ(code(txn(PutRequest{.key = "x", .prev_kv = true})), Code::permission_denied);
  EXPECT_EQ(code(txn(PutRequest{.key = "x", .ignore_value = true})), Code::permission_denied);
  EXPECT_EQ(code(txn(DeleteRequest{"x", "", true})), Code::permission_denied);
  EXPECT_EQ(code(TxnRequest{.compare = {{.key = "x"}}}), Code::permission_denied);
}

TEST_F(UsersTest, NestedOperationsAndBranchesNotTakenAreChecked) {
  EXPECT_EQ(code(txn(txn(txn(put("a"))))), Code::permission_denied);
  EXPECT_EQ(code(txn(TxnRequest{.compare = {{.key = "x"}}})), Code::permission_denied);
  EXPECT_EQ(code(TxnRequest{.failure = {{RangeRequest{"x"}}}}), Code::permission_denied);
}

TEST_F(UsersTest, ALeaseWithKeysOfOthersIsNeitherUsedNorRevoked) {
  master.run(GrantRequest{7, 10});
  EXPECT_EQ(code(txn(put("h", "", 7), put("y", "", 7))), Code::ok);
  master.run(txn(put("a", "", 7)));
  EXPECT_EQ(code(txn(put("i", "", 7))), Code::permission_denied);
  EXPECT_EQ(code(RevokeRequest{7}), Code::permission_denied);
  master.run(txn(put("a")));
  EXPECT_EQ(code(RevokeRequest{7}), Code::ok);
}

TEST_F(UsersTest, OnlyRootCompactsImportsAndChangesUsersAndOnlyTheCellDoesItsOwn) {
  EXPECT_EQ(code(CompactRequest{1}), Code::permission_denied);
  EXPECT_EQ(code(ImportRequest{5, {}}), Code::permission_denied);
  EXPECT_EQ(code(UsersChange{Kind::grant_role, "ann", "root", "", {}}), Code::permission_denied);
  const Caller root{"root", master.keyspace.users().find("root")->mark()};
  EXPECT_EQ(master.run(RestoreRequest{}, root).code, Code::permission_denied);
  EXPECT_EQ(master.run(AnnounceRequest{1, "http://elsewhere:1"}, root).code, Code::permission_denied);
}

TEST_F(UsersTest, ANewPasswordOrALostRoleCountsAtOnce) {
  EXPECT_EQ(master.run(GrantRequest{1, 10}, {}).code, Code::no_user_given);
  master.run(UsersChange{Kind::delete_role, "", "r", "", {}});
  EXPECT_EQ(code(txn(put("x"))), Code::permission_denied);
  master.run(UsersChange{Kind::change_password, "ann", "", "another", {}});
  EXPECT_EQ(code(GrantRequest{1, 10}), Code::invalid_token);
}

TEST(LockOutTest, SomeUserWithTheRoleRootAlwaysHasAPassword) {
  Master master;
  const auto run = [&](UsersChange change) { return master.run(std::move(change)).code; };
  run({Kind::add_user, "root", "", "", {}});
  run({Kind::grant_role, "root", "root", "", {}});
  run({Kind::add_user, "admin", "", "hash", {}});
  EXPECT_EQ(run({.kind = Kind::enable}), Code::invalid_user_change);
  run({Kind::grant_role, "admin", "root", "", {}});
  EXPECT_EQ(run({.kind = Kind::enable}), Code::ok);
  EXPECT_EQ(run({Kind::delete_user, "admin", "", "", {}}), Code::invalid_user_change);
  EXPECT_EQ(run({Kind::revoke_role, "admin", "root", "", {}}), Code::invalid_user_change);
  EXPECT_EQ(run({Kind::change_password, "admin", "", "", {}}), Code::invalid_user_change);
  EXPECT_EQ(run({Kind::change_password, "root", "", "hash", {}}), Code::ok);
  EXPECT_EQ(run({Kind::delete_user, "admin", "", "", {}}), Code::ok);
}

TEST(LockOutTest, ALockOutInTheLogOfAnEarlierReleaseIsAppliedAndCanBeEnded) {
  Users users;
  users.apply({Kind::add_user, "root", "", "", {}});
  users.apply({Kind::grant_role, "root", "root", "", {}});
  users.apply({.kind = Kind::enable});
  EXPECT_TRUE(users.enabled());
  EXPECT_EQ(users.check({Kind::change_password, "root", "", "hash", {}}), Code::ok);
}

TEST(SpanSetTest, CoversWhatItsSpansContainKeyByKey) {
  const std::vector<Bytes> keys{"a", Bytes("a\0", 2), "aa", "b", Bytes("b\0", 2), "ba", "c", Bytes("c\0", 2), "ca"};
  Random random(1);
  const auto any_span = [&] {
    const uint64_t kind = random.below(6);
    const auto ends_only = [&] { return BytesView(keys[3 * random.below(3) + random.below(2)]); };
    return Span{keys[3 * random.below(3)], kind < 2 ? "" : kind == 2 ? Span::kToTheEnd : ends_only()};
  };
  for (int round = 0; round < 2000; ++round) {
    SpanSet set;
    std::vector<Span> added;
    for (uint64_t count = random.below(4); count > 0; --count) set.add(added.emplace_back(any_span()));
    const Span asked = any_span();
    const bool covered = std::ranges::all_of(keys, [&](const Bytes& key) {
      return !(asked.contains(key) || key == asked.key) ||
             std::ranges::any_of(added, [&](Span span) { return span.contains(key); });
    });
    ASSERT_EQ(set.covers(asked), covered) << "round " << round;
  }
}

TEST(UsersRoles, TogetherPermitTheUnionOfTheirSpans) {
  const std::vector<Bytes> keys{"a", Bytes("a\0", 2), "aa", "b", Bytes("b\0", 2), "ba", "c", "d", "e"};
  Random random(1);
  const auto any_permission = [&] {
    const uint64_t kind = random.below(12);
    return Permission{static_cast<Access>(random.below(3)), keys[random.below(keys.size())],
                      kind < 4    ? Bytes()
                      : kind == 4 ? Bytes(Span::kToTheEnd)
                                  : keys[random.below(keys.size())]};
  };
  Users users;
  users.apply({.kind = Kind::add_user, .user = "u"});
  users.apply({.kind = Kind::enable});
  constexpr std::array kKinds{Kind::add_role,   Kind::add_role,    Kind::grant_role,
                              Kind::grant_role, Kind::delete_role, Kind::revoke_permission};
  for (int step = 0; step < 20'000; ++step) {
    const Kind kind = random.chance(2, 3) ? Kind::grant_permission : kKinds[random.below(kKinds.size())];
    const UsersChange change{kind, "u", std::to_string(random.below(3)), "", any_permission()};
    if (users.check(change) == Code::ok) users.apply(change);
    const Access access = step % 2 == 0 ? Access::read : Access::write;
    SpanSet all;
    for (const std::string& role : users.find("u")->roles) {
      for (const Permission& one : users.roles().at(role)) {
        if (one.access == access || one.access == Access::read_write) all.add(span_of(one));
      }
    }
    const Permission asked = any_permission();
    ASSERT_EQ(users.permits({.user = "u"}, access, span_of(asked)), all.covers(span_of(asked))) << step;
    const Bytes encoded = users.encoded();
    Decoder in(encoded);
    const Users loaded = Users::decode(in);
    ASSERT_EQ(loaded.permits({.user = "u"}, access, span_of(asked)), all.covers(span_of(asked))) << step;
    ASSERT_EQ(loaded.memory_bytes(), users.memory_bytes());
    ASSERT_EQ(users.memory_bytes() > 4 * users.bytes(), !users.roles().empty());
  }
}

TEST(UsersSize, SizeAndDigestAreThoseOfTheEncodingWithoutEncodingAllAtEachChange) {
  Random random(1);
  Users users;
  const auto name = [&] { return std::string(30, 'n') + std::to_string(random.below(260)); };
  for (int step = 0; step < 20'000; ++step) {
    const UsersChange change{static_cast<UsersChange::Kind>(random.below(11)), name(), name(), name(), {.key = name()}};
    if (users.check(change) != Code::ok) continue;
    users.apply(change);
    ASSERT_EQ(users.has_digest(), users.bytes() < 4096);
    const Bytes encoded = users.encoded();
    ASSERT_EQ(users.bytes(), encoded.size()) << to_string(change.kind);
    ASSERT_EQ(users.digest(), xxh3_64(encoded));
  }
  EXPECT_GT(users.bytes(), 10'000U);
}

}  // namespace users_test
}  // namespace conclave::keys::testing
