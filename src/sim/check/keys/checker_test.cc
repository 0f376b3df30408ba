#include "sim/check/keys/checker.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>
#include <utility>

namespace conclave::sim::check::etcd {
namespace {

using keys::DeleteRequest;
using keys::PutRequest;
using keys::RangeRequest;
using keys::TxnRequest;
using keys::TxnResponse;
using ::testing::HasSubstr;
using wire::etcd::Event;

const KeyValue kA1{"a", 2, 2, 1, "one", 0};
const KeyValue kA2{"a", 2, 3, 2, "two", 0};
const KeyValue kB1{"b", 3, 3, 1, "three", 0};
const TxnRequest kGetA{.success = {{RangeRequest{.key = "a"}}}};
constexpr Duration kTtl = Duration::seconds(2);
constexpr int64_t kLease = 7;

TxnRequest put(Bytes key, Bytes value, int64_t lease = 0) {
  return {.success = {{PutRequest{.key = std::move(key), .value = std::move(value), .lease = lease}}}};
}
TxnResponse put_at(int64_t revision) {
  return {.header = {.revision = revision}, .succeeded = true, .responses = {{keys::PutResponse{}}}};
}
TxnResponse got(int64_t revision, const KeyValue& kv) {
  return {.header = {.revision = revision},
          .succeeded = true,
          .responses = {{keys::RangeResponse{.kvs = {kv}, .count = 1}}}};
}

// Revision 2 has put a; revision 3 has put a and b.
class KeysChecker : public ::testing::Test {
 protected:
  KeysChecker() {
    commit(Changed{2, put("a", "one")});
    commit(Changed{3, {.success = {put("a", "two").success[0], put("b", "three").success[0]}}});
  }

  void commit(Fact fact) { checker.committed(zxid = Zxid(Epoch(1), zxid.counter() + 1), std::move(fact), now); }
  void compact(int64_t revision) {
    checker.asks_to_compact(revision);
    commit(Compacted{revision});
  }
  Asked ask() const { return checker.ask(now); }
  void wait(int64_t ms) { now = now + Duration::millis(ms); }
  // Since the last call.
  std::string found() { return std::exchange(complaints, {}); }
  Watched watch_all_from(int64_t next) {
    Watched watch{.range = {.key = "a", .range_end = "z"}, .next = next};
    checker.created(watch, checker.model().revision());
    return watch;
  }

  std::string complaints;
  Checker checker{{.history_age_min = Duration::seconds(1)}, [this](const std::string& what) { complaints += what; }};
  Zxid zxid;
  Instant now;
};

TEST_F(KeysChecker, K1_TheLogHasNoGapNoEmptyRevisionAndNoPutTwice) {
  EXPECT_EQ(found(), "");
  commit(Changed{5, put("c", "four")});
  EXPECT_THAT(found(), HasSubstr("revision 5 follows 3 (K1)"));
  commit(Changed{4, {.success = {{DeleteRequest{.key = "c"}}}}});
  EXPECT_THAT(found(), HasSubstr("changes nothing (K1)"));
  commit(Changed{5, put("a", "one")});
  EXPECT_THAT(found(), HasSubstr("done before, or refused (K1)"));
}

TEST_F(KeysChecker, K1_ARefusedPutIsNeverDone) {
  checker.refused(ask(), put("a", "one"), Refusal::unavailable);
  EXPECT_THAT(found(), HasSubstr("is refused, and was done (K1)"));
  checker.refused(ask(), put("c", "four"), Refusal::unavailable);
  EXPECT_EQ(found(), "");
  commit(Changed{4, put("c", "four")});
  EXPECT_THAT(found(), HasSubstr("done before, or refused (K1)"));
}

TEST_F(KeysChecker, K1_AChangeIsThatOfItsRevisionAndLaterThanWhatWasSeen) {
  const Asked early = ask();
  checker.answered(early, put("a", "one"), put_at(2));
  EXPECT_EQ(found(), "");
  checker.answered(ask(), put("a", "one"), put_at(2));
  EXPECT_THAT(found(), HasSubstr("when 2 had been seen (K1)"));
  checker.answered(early, put("a", "lost"), put_at(3));
  EXPECT_THAT(found(), HasSubstr("another one's"));
  checker.answered(early, put("a", "lost"), put_at(4));
  EXPECT_THAT(found(), HasSubstr("the log is at 3 (K1)"));
}

TEST_F(KeysChecker, K2_ARangeEqualsTheModelAndOnlyASerializableOneIsStale) {
  checker.answered(ask(), kGetA, got(3, kA2));
  checker.answered(ask(), {.success = {{RangeRequest{.key = "a", .serializable = true}}}}, got(2, kA1));
  checker.answered(ask(), {.success = {{RangeRequest{.key = "a", .revision = 2}}}}, got(3, kA1));
  EXPECT_EQ(found(), "");
  checker.answered(ask(), kGetA, got(3, kA1));
  EXPECT_THAT(found(), HasSubstr("instead of then {range of 1 [a=two"));
  checker.answered(ask(), kGetA, got(2, kA1));
  EXPECT_THAT(found(), HasSubstr("when 3 had been seen (K2)"));
}

TEST_F(KeysChecker, K2_ARefusalHasAReason) {
  checker.answered(ask(), kGetA, got(3, kA2));
  const auto keep_value = [](Bytes key) {
    return TxnRequest{.success = {{PutRequest{.key = std::move(key), .ignore_value = true}}}};
  };
  checker.refused(ask(), keep_value("c"), Refusal::key_not_found);
  checker.refused(ask(), {.success = {{RangeRequest{.key = "a", .revision = 4}}}}, Refusal::future);
  EXPECT_EQ(found(), "");
  checker.refused(ask(), keep_value("b"), Refusal::key_not_found);
  EXPECT_THAT(found(), HasSubstr("\"key not found\" (K2)"));
  checker.refused(ask(), {.success = {{RangeRequest{.key = "a", .revision = 3}}}}, Refusal::future);
  EXPECT_THAT(found(), HasSubstr("\"future revision\" (K2)"));
  checker.refused(ask(), put("c", "four"), Refusal::duplicate_key);
  EXPECT_THAT(found(), HasSubstr("\"duplicate key\" (K2)"));
}

TEST_F(KeysChecker, K3_ANestedCompareSeesTheStateBeforeTheTransaction) {
  commit(Changed{4, put("c", "four")});
  TxnRequest txn = put("c", "four");
  txn.success.push_back({TxnRequest{.compare = {{.key = "c", .version = 1}}}});
  TxnResponse response = put_at(4);
  response.responses.push_back({TxnResponse{.succeeded = true}});
  const Asked asked = ask();
  checker.answered(asked, txn, response);
  EXPECT_THAT(found(), HasSubstr("branches ++ instead of +- (K3)"));
  response.responses.back() = {TxnResponse{.succeeded = false}};
  checker.answered(asked, txn, response);
  EXPECT_EQ(found(), "");
}

TEST_F(KeysChecker, K4_AWatchGetsAllEventsOnceInOrderAndInWholeRevisions) {
  const Event a1{.kv = kA1}, a2{.kv = kA2}, b1{.kv = kB1};
  Watched watch = watch_all_from(2);
  for (const std::vector<Event>& wrong :
       {std::vector{a2, b1}, {a1, a2}, {a1, b1, a2}, {a1, a1, a2, b1}, std::vector<Event>()}) {
    checker.notified(watch, 3, wrong);
    EXPECT_THAT(found(), HasSubstr("is all up to revision 3"));
  }
  checker.notified(watch, 2, {a1});
  EXPECT_TRUE(checker.lacks_events(watch));
  checker.notified(watch, 3, {a2, b1});
  checker.notified(watch, 3, {});
  EXPECT_FALSE(checker.lacks_events(watch));
  EXPECT_EQ(found(), "");
  checker.notified(watch, 3, {a2, b1});
  EXPECT_THAT(found(), HasSubstr("(K4)"));
  checker.notified(watch, 2, {});  // a client would resume at 3
  EXPECT_THAT(found(), HasSubstr("(K4)"));
}

TEST_F(KeysChecker, K4_PrevKvIsTheVersionBeforeUnlessThatIsCompacted) {
  const auto notify = [this](std::optional<KeyValue> before) {
    Watched watch{.range = {.key = "a", .prev_kv = true}, .next = 3};
    checker.notified(watch, 3, {{.kv = kA2, .prev_kv = std::move(before)}});
    return found();
  };
  EXPECT_EQ(notify(kA1), "");
  EXPECT_THAT(notify(std::nullopt), HasSubstr("prev_kv (K4)"));
  compact(3);
  EXPECT_EQ(notify(std::nullopt), "");
  EXPECT_THAT(notify(kA2), HasSubstr("prev_kv (K4)"));
}

TEST_F(KeysChecker, K5_CompactedIsSaidOnlyBelowTheMark) {
  const TxnRequest get_old{.success = {{RangeRequest{.key = "a", .revision = 2}}}};
  compact(2);
  checker.refused(ask(), get_old, Refusal::compacted);
  EXPECT_THAT(found(), HasSubstr("\"compacted\" (K5)"));
  checker.canceled(watch_all_from(2), 2);
  EXPECT_THAT(found(), HasSubstr("is canceled"));
  checker.compaction_answered(ask(), 3, Refusal::compacted);
  EXPECT_THAT(found(), HasSubstr("a compaction to 3 is refused"));
  compact(3);
  checker.refused(ask(), get_old, Refusal::compacted);
  checker.canceled(watch_all_from(2), 3);
  checker.compaction_answered(ask(), 3, Refusal::compacted);
  EXPECT_EQ(found(), "");
}

TEST_F(KeysChecker, K5_AndAlwaysThere) {
  compact(3);
  checker.compaction_answered(ask(), 3, {});
  checker.answered(ask(), {.success = {{RangeRequest{.key = "a", .revision = 2}}}}, got(3, kA1));
  EXPECT_THAT(found(), HasSubstr("read after a compaction to 3 (K5)"));
  commit(Changed{4, put("c", "four")});
  Watched watch = watch_all_from(2);
  checker.notified(watch, 2, {{.kv = kA1}});
  EXPECT_THAT(found(), HasSubstr("goes on below the mark (K5)"));
}

TEST_F(KeysChecker, K5_TheMasterCompactsNothingThatIsYoung) {
  wait(999);
  commit(Compacted{2});
  EXPECT_THAT(found(), HasSubstr("999 ms old (K5)"));
  wait(1);
  commit(Compacted{3});
  EXPECT_EQ(found(), "");
}

TEST_F(KeysChecker, K6_ALeaseLastsForItsTtlAndTakesItsKeysWithIt) {
  commit(Granted{kLease, kTtl});
  commit(Changed{4, put("c", "four", kLease)});
  wait(1000);
  checker.kept_alive(ask(), kLease, kTtl);
  EXPECT_EQ(found(), "");
  checker.told_gone(kLease, now);
  EXPECT_THAT(found(), HasSubstr("has not ended (K6)"));
  wait(1999);
  commit(Ended{kLease, 4});
  EXPECT_THAT(found(), ::testing::AllOf(HasSubstr("expires 1 ms before"), HasSubstr("with 1 keys ends in revision 4")));
  commit(Changed{5, put("d", "five", kLease)});
  EXPECT_THAT(found(), HasSubstr("which is gone (K6)"));
}

TEST_F(KeysChecker, K6_AKeepAliveThatMeetsTheExpiryIsNotGranted) {
  commit(Granted{kLease, kTtl});
  const Asked in_time = ask();
  wait(2000);
  const Asked late = ask();
  commit(Ended{kLease, 3});
  checker.kept_alive(in_time, kLease, kTtl);
  EXPECT_EQ(found(), "");
  checker.kept_alive(late, kLease, kTtl);
  EXPECT_THAT(found(), HasSubstr("expires 2000 ms before"));
}

TEST_F(KeysChecker, K6_ALeaseEndsSoonAfterItsTtl) {
  commit(Granted{kLease, kTtl});
  checker.check_overdue(now, now + Duration::seconds(3));
  EXPECT_EQ(found(), "");
  checker.check_overdue(now, now + Duration::seconds(5));
  EXPECT_THAT(found(), HasSubstr("5000 ms after the last keep-alive (K6)"));
}

TEST_F(KeysChecker, K7_AReplicaHoldsWhatTheLogGives) {
  const auto check = [this](const Held& held) {
    checker.check_state(ReplicaId(1), held);
    return found();
  };
  EXPECT_EQ(check({Zxid(Epoch(1), 1), 2, -1, {kA1}, {}}), "");
  EXPECT_EQ(check({zxid, 3, -1, {kA2, kB1}, {}}), "");
  EXPECT_THAT(check({zxid, 2, -1, {kA1}, {}}), HasSubstr("has revision 2, and the log gives 3 (K7)"));
  EXPECT_THAT(check({zxid, 3, -1, {kA2}, {}}), HasSubstr("(K7)"));
  EXPECT_THAT(check({zxid, 3, 2, {kA2, kB1}, {}}), HasSubstr("(K5)"));
  EXPECT_THAT(check({zxid, 3, -1, {kA2, kB1}, {{kLease, {"a"}}}}), HasSubstr("(K6)"));
}

TEST_F(KeysChecker, K7_AfterARestoreNoRevisionComesAgain) {
  checker.restored(Zxid(Epoch(1), 1), Zxid(Epoch(9), 2), 3, now);
  EXPECT_THAT(found(), HasSubstr("it had come to 3 (K7)"));
}

TEST_F(KeysChecker, K7_ARestoredCellHasTheKeysOfItsBackupAndNoHistory) {
  checker.restored(Zxid(Epoch(1), 1), Zxid(Epoch(9), 2), 1000, now);
  checker.answered(ask(), kGetA, got(1000, kA1));
  Watched watch = watch_all_from(4);
  EXPECT_EQ(found(), "");
  checker.notified(watch, 1000, {});
  EXPECT_THAT(found(), HasSubstr("goes on below the mark (K5)"));
}

}  // namespace
}  // namespace conclave::sim::check::etcd
