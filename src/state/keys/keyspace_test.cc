#include "state/keys/keyspace.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <map>
#include <optional>

#include "base/random.h"
#include "state/keys/read/range.h"
#include "state/keys/rules.h"
#include "state/keys/testing/master.h"
#include "state/keys/upkeep/scrub.h"

namespace conclave::keys::testing {
namespace keyspace_test {

// "a=1 b=2", or the number of the code.
std::string shown(const Keyspace& keyspace, const RangeRequest& range) {
  const TxnRequest request = txn(range);
  const Verdict verdict = judge_read(keyspace, request, Caller::cell());
  if (verdict.code != Code::ok) return verdict.code == Code::compacted ? "compacted" : "refused";
  const TxnResponse response = whole_response(keyspace, request, verdict).value();
  std::string text;
  for (const KeyValue& kv : std::get<RangeResponse>(response.responses.at(0).response).kvs) {
    text += (text.empty() ? "" : " ") + kv.key + "=" + kv.value;
  }
  return text;
}

TEST(KeyspaceTest, UntilItIsOpenedItHasNoDigestAndTakesNothing) {
  const Keyspace keyspace;
  EXPECT_EQ(keyspace.digest(), 0U);
  EXPECT_EQ(keyspace.memory_bytes(), 0U);
  EXPECT_EQ(Planner(keyspace).plan({Caller::cell(), txn(put("a"))}, {}).error().code, Code::not_open);
}

TEST(KeyspaceTest, ATransactionIsOneRevisionAndWhatChangesNothingIsNone) {
  Master master;
  EXPECT_EQ(master.run(txn(put("a"), put("b"))).revision, 2);
  const Verdict nothing = master.run(txn(DeleteRequest{"x"}));
  EXPECT_EQ(nothing.revision, 2);
  EXPECT_FALSE(nothing.changed);
  EXPECT_EQ(master.run(GrantRequest{7, 1}).ttl_seconds, kTtlSecondsMin);
  EXPECT_EQ(master.run(RevokeRequest{7}).revision, 2);
}

TEST(KeyspaceTest, ComparesSeeTheStateBeforeAndRangesWhatWasDoneBeforeThem) {
  Master master;
  master.run(txn(put("a", "old")));
  TxnRequest nested = txn(all_keys());
  nested.compare.push_back({.target = CompareTarget::value, .key = "a", .value = "old"});
  const TxnResponse response = master.ask(txn(all_keys(), put("a", "new"), nested)).value();
  const auto& before = std::get<RangeResponse>(response.responses.at(0).response);
  EXPECT_EQ(before.kvs.at(0).value, "old");
  EXPECT_EQ(before.header.revision, 2);
  const auto& inner = std::get<TxnResponse>(response.responses.at(2).response);
  ASSERT_TRUE(inner.succeeded);
  EXPECT_EQ(std::get<RangeResponse>(inner.responses.at(0).response).kvs.at(0).value, "new");
}

TEST(KeyspaceTest, ACompactionKeepsItsOwnRevisionWithItsDeletions) {
  Master master;
  master.run(txn(put("a", "1"), put("b", "1")));
  master.run(txn(DeleteRequest{"a"}));
  master.run(txn(put("b", "2")));
  master.run(CompactRequest{3});
  master.keyspace.sweep(100);
  EXPECT_EQ(shown(master.keyspace, all_keys(2)), "compacted");
  EXPECT_EQ(shown(master.keyspace, all_keys(3)), "b=1");
  EXPECT_TRUE(master.keyspace.change(master.keyspace.first_change_of(3)).is_deletion());
  Keyspace loaded;
  ASSERT_TRUE(load(loaded, snapshot_of(master.keyspace)));
  EXPECT_EQ(shown(loaded, all_keys(2)), "compacted");
}

TEST(KeyspaceTest, WhatIsCompactedIsFreedToTheLastByte) {
  Master master, fresh;
  for (int round = 0; round < 50; ++round) {
    master.run(txn(put("gone" + std::to_string(round), Bytes(1000, 'x')), put("stays", Bytes(1000, 'x'))));
    master.run(txn(DeleteRequest{"gone", "gonf"}));
  }
  master.run(txn(put("last")));
  const uint64_t before = master.keyspace.plain_bytes(), history = master.keyspace.sizes(Measure::plain).history;
  const int64_t half = master.keyspace.compaction_for(history / 2, Measure::plain);
  master.run(CompactRequest{half});
  EXPECT_LE(master.keyspace.sizes(Measure::plain).history, history / 2);
  EXPECT_GT(master.keyspace.sizes(Measure::plain).history, history / 2 - 3000);
  master.run(CompactRequest{master.keyspace.revision()});
  master.keyspace.sweep(1000);
  EXPECT_EQ(master.keyspace.plain_bytes(), before - history + kHistoryEntryBytes);
  fresh.run(txn(put("stays", Bytes(1000, 'x')), put("last")));
  EXPECT_EQ(master.keyspace.memory_bytes(), fresh.keyspace.memory_bytes() - kHistoryEntryBytes);
}

TEST(KeyspaceTest, ALeaseEndsWithTheKeysThatItHasThen) {
  Master master(5);
  master.run(GrantRequest{7, 10});
  master.run(txn(put("c", "1", 7), put("a", "1", 7), put("b", "1", 7)));
  master.run(txn(put("b", "2")));
  master.run(RevokeRequest{7});
  EXPECT_EQ(master.run(RenewRequest{7}).code, Code::lease_not_found);
  master.apply_all();
  EXPECT_EQ(shown(master.keyspace, all_keys()), "b=2");
  EXPECT_EQ(master.keyspace.change(master.keyspace.first_change_of(4)).key->name(), "a");

  master.run(GrantRequest{8, 10});
  master.apply_all();
  master.run(RevokeRequest{8});
  EXPECT_EQ(master.run(RenewRequest{8}).code, Code::lease_not_found) << "while its end is only proposed";
}

// A master that stood still reads requests before it looks at its leases, and then gives them that time back.
TEST(KeyspaceTest, ALeaseIsNotSaidToBeGoneBeforeItsEndIsProposed) {
  struct Overdue final : LeaseClock {
    void granted(int64_t /*lease*/, int64_t /*ttl_seconds*/) override {}
    void ended(int64_t /*lease*/) override {}
    bool renew(int64_t /*lease*/) override { return true; }
    int64_t seconds_left(int64_t /*lease*/) const override { return -3; }
  } clock;
  Master master;
  master.run(GrantRequest{7, 10});
  const auto plan = Planner(master.keyspace).plan({Caller::cell(), TimeLeftRequest{7}}, {.stamp = 9, .clock = &clock});
  ASSERT_FALSE(plan.has_value());
  EXPECT_EQ(plan.error().code, Code::ok);
  EXPECT_EQ(plan.error().seconds_left, 0);
}

TEST(KeyspaceTest, WithoutRoomOnlyDeletionsAndCompactionsPass) {
  Master master;
  master.run(txn(put("a")));
  master.room = 0;
  EXPECT_EQ(master.run(txn(put("b"))).code, Code::no_space);
  EXPECT_EQ(master.run(GrantRequest{1, 10}).code, Code::no_space);
  EXPECT_TRUE(master.run(txn(DeleteRequest{"a"})).changed);
  EXPECT_EQ(master.run(CompactRequest{3}).code, Code::ok);
}

TEST(KeyspaceTest, AnImportKeepsRevisionsAndNeedsTheKeyspaceForItself) {
  Master master;
  EXPECT_EQ(master.run(ImportRequest{50, {{"a", 3, 51, 2, "1", 0}}}).code, Code::import_invalid);
  EXPECT_EQ(master.run(ImportRequest{50, {{"a", 3, 40, 2, "1", 0}}}).revision, 50);
  EXPECT_EQ(master.run(ImportRequest{50, {{"a", 3, 40, 2, "again", 0}, {"b", 5, 5, 1, "2", 0}}}).code, Code::ok);
  EXPECT_EQ(shown(master.keyspace, all_keys()), "a=1 b=2");
  EXPECT_EQ(shown(master.keyspace, all_keys(50)), "compacted");
  EXPECT_EQ(master.run(txn(put("a", "3"))).revision, 51);
  EXPECT_EQ(master.keyspace.copy_of(*master.keyspace.find("a")), (KeyValue{"a", 3, 51, 3, "3", 0}));
  EXPECT_EQ(master.run(ImportRequest{51, {}}).code, Code::import_not_first);
  EXPECT_EQ(master.run(ImportRequest{99, {}}).code, Code::import_not_first);
}

TEST(KeyspaceTest, ARevisionWithoutChangesEndsTheHistoryOrAnImport) {
  Master master;
  master.run(txn(put("a")));
  master.run(txn(DeleteRequest{"a"}));
  master.run(CompactRequest{3});
  EXPECT_GT(master.keyspace.sizes(Measure::plain).history, 0U);
  EXPECT_EQ(master.run(CompactRequest{4}, Caller()).code, Code::future_revision);
  EXPECT_EQ(master.run(CompactRequest{4}).revision, 4);
  EXPECT_EQ(master.keyspace.sizes(Measure::plain).history, 0U);

  master.run(ImportRequest{50, {{"a", 3, 40, 2, "1", 0}}});
  EXPECT_EQ(master.run(CompactRequest{51}, Caller()).revision, 51);
  EXPECT_EQ(shown(master.keyspace, all_keys(51)), "a=1");
  EXPECT_EQ(master.run(CompactRequest{52}, Caller()).code, Code::future_revision);
  EXPECT_EQ(master.run(ImportRequest{51, {}}).code, Code::import_not_first);
}

TEST(KeyspaceTest, AfterARestoreNoRevisionComesAgain) {
  Master master;
  master.run(txn(put("a", "1")));
  EXPECT_EQ(master.run(RestoreRequest{5}).revision, 2 + Planner::kRestoreLeap);
  EXPECT_EQ(shown(master.keyspace, all_keys(3)), "compacted");
  EXPECT_EQ(shown(master.keyspace, all_keys()), "a=1");
  EXPECT_EQ(master.run(RestoreRequest{9'000'000'000}).revision, 9'000'000'000);
}

TEST(KeyspaceTest, OneRequestDoesBoundedWork) {
  Master master;
  for (int i = 0; i < 1000; ++i) master.run(txn(put(std::to_string(i))));
  RangeRequest count = all_keys();
  count.min_mod_revision = 9999;
  const TxnRequest many{.success = std::vector<Operation>(60, {count})};
  EXPECT_TRUE(master.ask(many));
  EXPECT_EQ(master.ask({.success = std::vector<Operation>(60, {many})}).error(), Code::too_much_work);
  const TxnRequest wide{.success = std::vector<Operation>(30, {count})};
  const TxnRequest wider{.success = std::vector<Operation>(30, {wide})};
  EXPECT_EQ(check_form({.success = std::vector<Operation>(30, {wider})}), Code::too_many_operations);
  const TxnRequest everything = txn(all_keys());
  Budget budget = Budget::unlimited();
  const auto large = respond(master.keyspace, everything, master.run(everything), 10'000, budget);
  EXPECT_THAT(std::get<RangeResponse>(large.value().message.responses.at(0).response).kvs, ::testing::IsEmpty());
  EXPECT_EQ(large->selections.size(), 1U);
}

TEST(KeyspaceTest, OldVersionsAndSortedValuesAreWorkToo) {
  Master master;
  for (int i = 0; i < 5000; ++i) master.run(txn(put("hot")));
  for (const char* key : {"l1", "l2"}) master.run(txn(put(key, Bytes(1'000'000, 'x'))));
  for (const RangeRequest& range : {RangeRequest{.key = "hot", .revision = 2},
                                    RangeRequest{"l", "m", 1, 0, SortOrder::ascend, SortTarget::value, false, true}}) {
    const TxnRequest some{.success = std::vector<Operation>(32, {range})};
    EXPECT_TRUE(master.ask(some));
    const auto too_many = master.ask({.success = std::vector<Operation>(32, {some})});
    EXPECT_TRUE(!too_many && too_many.error() == Code::too_much_work);
  }
}

TEST(KeyspaceTest, ALateVerdictIsAnsweredAtItsOwnRevisionOrNotAtAll) {
  Master master;
  master.run(txn(put("a", "1")));
  const TxnRequest request = txn(DeleteRequest{"x"}, all_keys());
  const Verdict verdict = master.run(request);
  master.run(txn(put("a", "2")));
  const TxnResponse response = whole_response(master.keyspace, request, verdict).value();
  EXPECT_EQ(std::get<RangeResponse>(response.responses.at(1).response).kvs.at(0).value, "1");
  master.run(CompactRequest{3});
  EXPECT_EQ(whole_response(master.keyspace, request, verdict).error(), Code::compacted);
}

TEST(KeyspaceTest, NeitherLagNorSweepChangesADecisionOrTheDigest) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    Random random(seed);
    Draw draw(random);
    Master prompt, late(1 + seed % 9);
    for (int step = 0; step < 400; ++step) {
      const Request::Body request = draw.request(prompt.keyspace.revision());
      prompt.run(request);
      late.run(request);
      ASSERT_EQ(prompt.said, late.said) << "seed " << seed << ", step " << step;
      late.keyspace.sweep(random.below(4));
    }
    late.apply_all();
    EXPECT_GT(late.keyspace.revision(), 50) << "the requests change something";
    EXPECT_EQ(prompt.keyspace.digest(), late.keyspace.digest());
    EXPECT_EQ(snapshot_of(prompt.keyspace), snapshot_of(late.keyspace));
  }
}

TEST(KeyspaceTest, Y4_SlicesChangeNoDecisionAndNoReaderSeesAPartOfAFact) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    Random random(seed);
    Draw draw(random);
    Master prompt, sliced(seed % 4);
    sliced.slice = 1;
    std::map<int64_t, size_t> counts{{1, 0}};  // by revision
    sliced.between = [&] {
      const Verdict verdict = judge_read(sliced.keyspace, txn(all_keys()), Caller::cell());
      const auto range =
          std::get<RangeResponse>(whole_response(sliced.keyspace, txn(all_keys()), verdict)->responses[0].response);
      if (counts.contains(verdict.revision)) {
        ASSERT_EQ(range.kvs.size(), counts.at(verdict.revision));
      }
    };
    for (int step = 0; step < 300; ++step) {
      const Request::Body request = draw.request(prompt.keyspace.revision());
      prompt.run(request);
      counts[prompt.keyspace.revision()] = prompt.keyspace.key_count();
      if (std::holds_alternative<ImportRequest>(request)) counts.erase(prompt.keyspace.revision());
      sliced.run(request);
      ASSERT_EQ(prompt.said, sliced.said) << "seed " << seed << ", step " << step;
      sliced.keyspace.sweep(random.below(4));
      Bytes next;
      Budget all = Budget::unlimited();
      sliced.keyspace.defragment(&next, all);
    }
    sliced.apply_all();
    EXPECT_GT(sliced.slices, 100U);
    EXPECT_EQ(snapshot_of(prompt.keyspace), snapshot_of(sliced.keyspace));
  }
}

TEST(KeyspaceTest, ALargeDeletionTakesManySlicesAndNoMemory) {
  Master master;
  for (int i = 0; i < 2000; ++i) master.run(txn(put(std::to_string(i))));
  const uint64_t bytes = master.keyspace.memory_bytes(), digest = master.keyspace.digest();
  const uint64_t room = room_in(master.keyspace.sizes(Measure::plain), 0, bytes + 1000);
  master.slice = 10 * cost::kUpdate;
  master.between = [&] { EXPECT_EQ(master.keyspace.digest(), digest); };
  EXPECT_EQ(master.run(txn(DeleteRequest{"0", "a"})).revision, 2002);
  EXPECT_GT(master.slices, 50U);
  EXPECT_EQ(master.keyspace.memory_bytes(), bytes);
  EXPECT_EQ(room_in(master.keyspace.sizes(Measure::plain), 0, bytes + 1000), room);
}

// Thousands of keys, so that stretches of the census split and go, and the overlay purges.
TEST(KeyspaceTest, AValueThatAPutKeepsIsSeenBeforeItIsAppliedAndCountsAsWork) {
  Master master(/*lag=*/10);
  const Bytes value(1 << 20, 'v');
  const auto has_value = [&](const char* key, const Bytes& expected) {
    TxnRequest test;
    test.compare.push_back({.target = CompareTarget::value, .key = key, .value = expected});
    return master.run(test).branches == master.run(TxnRequest{}).branches;
  };
  const auto keep = [](const char* key) { return PutRequest{.key = key, .ignore_value = true}; };
  master.run(txn(put("a", value), put("b", value), put("c", value)));
  master.apply_all();
  master.run(txn(put("b", "pending")));
  for (int n = 0; n < 2; ++n) {
    master.run(txn(keep("a"), keep("b")));
    EXPECT_TRUE(has_value("a", value));
    EXPECT_TRUE(has_value("b", "pending"));
  }
  master.apply_all();
  master.slice = 500'000;
  master.run(txn(keep("a"), keep("c")));
  master.apply_all();
  EXPECT_EQ(master.slices, 1U);
}

TEST(KeyspaceTest, TheDeletionOfLongKeysTakesManySlices) {
  Master master;
  for (char name = 'a'; name < 'k'; ++name) master.run(txn(put(Bytes(1 << 20, name))));
  master.slice = 500'000;
  master.run(txn(DeleteRequest{.key = "a", .range_end = "z"}));
  EXPECT_EQ(master.keyspace.key_count(), 0U);
  EXPECT_GE(master.slices, 9U);
}

TEST(KeyspaceTest, AGrantToALargeRoleCountsAsMoreWork) {
  Master master;
  master.run(UsersChange{.kind = UsersChange::Kind::add_role, .role = "r"});
  UsersChange grant{.kind = UsersChange::Kind::grant_permission, .role = "r"};
  for (int n = 0; n < 1000; ++n) {
    grant.permission.key = "/prefix/" + std::to_string(n);
    master.run(grant);
  }
  Budget budget(1000 * cost::kStep);
  master.keyspace.apply(grant, budget);
  EXPECT_TRUE(budget.is_spent());
}

TEST(KeyspaceTest, CountsAndLargeDeletionsAreAsIfEachKeyWereLookedAt) {
  Random random(1);
  Master prompt, late(12);
  const auto key = [&] { return std::to_string(100'000 + random.below(9000)); };
  const auto run = [&](const Request::Body& request) {
    prompt.run(request);
    late.run(request);
    ASSERT_EQ(prompt.said, late.said);
  };
  for (int step = 0; step < 1500; ++step) {
    const uint64_t kind = random.below(100);
    TxnRequest puts;
    for (int i = 0; i < 40; ++i) puts.success.push_back({put(key(), "", i % 4 == 0 ? 0 : 1)});
    run(GrantRequest{1, 10});
    run(kind == 0  ? Request::Body(RevokeRequest{1})
        : kind < 3 ? txn(DeleteRequest{key(), key()})
        : kind < 9 ? Request::Body(CompactRequest{prompt.keyspace.revision() - 20})
                   : puts);
    prompt.keyspace.sweep(random.below(200));

    const Keyspace& keyspace = prompt.keyspace;
    const Bytes first = key(), end = random.chance(1, 5) ? Bytes(Span::kToTheEnd) : key();
    const Moment moment{std::max(keyspace.compacted(), keyspace.revision() - static_cast<int64_t>(random.below(9))),
                        static_cast<uint32_t>(random.below(80))};
    size_t one_by_one = 0, looked_at = 0;
    keyspace.for_each({first, end}, moment, [&](const Version&) { return ++one_by_one != 0; });
    const RangeRequest request{.key = first, .range_end = end, .count_only = true};
    RangeResponse response;
    Range range(keyspace, request, moment, &response);
    for (Budget budget(1000); !range.prepare(budget, &looked_at);) budget = Budget(1000);
    ASSERT_EQ(static_cast<size_t>(response.count), one_by_one) << "step " << step;
  }
}

TEST(KeyspaceTest, APageCostsItsKeysAndNotAllThatFollow) {
  Master master;
  for (int i = 0; i < 30'000; ++i) master.run(txn(put(std::to_string(i))));
  RangeRequest page = all_keys();
  page.limit = 1;
  const TxnRequest pages{.success = std::vector<Operation>(30, {page})};
  const auto response = master.ask({.success = std::vector<Operation>(30, {pages})});  // too much work otherwise
  const auto& inner = std::get<TxnResponse>(response.value().responses.at(0).response);
  EXPECT_EQ(std::get<RangeResponse>(inner.responses.at(0).response).count, 30'000);
}

TEST(KeyspaceTest, ASnapshotIsOfItsBeginningWhateverIsAppliedMeanwhile) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    Random random(seed);
    Draw draw(random);
    Master master;
    for (int round = 0; round < 30; ++round) {
      const Bytes still = snapshot_of(master.keyspace);
      const uint64_t digest = master.keyspace.digest();
      Bytes bytes;
      for (Cursor cursor(master.keyspace, Measure::plain); cursor.next(1, &bytes);) {
        master.run(draw.request(master.keyspace.revision()));
        master.keyspace.sweep(100);
      }
      ASSERT_EQ(bytes, still) << "seed " << seed << ", round " << round;
      Keyspace loaded;
      ASSERT_TRUE(load(loaded, bytes));
      EXPECT_EQ(loaded.digest(), digest);
      EXPECT_EQ(snapshot_of(loaded), bytes);
      master.run(draw.request(master.keyspace.revision()));
      master.keyspace.sweep(random.below(20));
    }
  }
}

TEST(KeyspaceTest, ASnapshotPassesOverManyVersionsOfOneKeyInSlices) {
  Master master;
  for (int n = 0; n < 1000; ++n) master.run(txn(put("hot")));
  Cursor cursor(master.keyspace, Measure::plain);
  Bytes head, next;
  cursor.next(1000, &head);
  cursor.next(1000, &next);
  EXPECT_EQ(next, "");
}

TEST(KeyspaceTest, AFlippedBitOfAnyVersionIsFoundByScrubAndSnapshot) {
  for (const int64_t revision : {2, 3}) {
    Master master;
    master.run(txn(put("a", "old"), put("b")));
    master.run(txn(put("a", "new")));
    const auto damage = [&] {
      Scrub scrub;
      do scrub.read(master.keyspace, 1);
      while (scrub.under_way());
      return scrub.damage();
    };
    EXPECT_EQ(damage(), "");
    *const_cast<char*>(master.keyspace.find("a", {.revision = revision})->stored().data()) ^= 1;
    EXPECT_THAT(damage(), ::testing::HasSubstr("revision " + std::to_string(revision)));
    Bytes bytes;
    Cursor cursor(master.keyspace, Measure::plain);
    while (cursor.next(1000, &bytes)) {
    }
    EXPECT_FALSE(cursor.intact());
  }
}

TEST(KeyspaceTest, TheBytesOfFactsAndSnapshotsStay) {
  using namespace std::string_literals;
  Master master;
  master.run(GrantRequest{7, 10});
  master.run(txn(put("a", "xy", 7), DeleteRequest{"b", "c"}));
  EXPECT_EQ(master.said, "\0\4\1\1\2\0\1a\2xy\0\x0e\4\2\1\1b\1c"s);
  EXPECT_EQ(fact_text(master.said), "keys: revision 2: put a (2 bytes, version 1, lease 7), delete from b up to c");
  EXPECT_EQ(snapshot_of(master.keyspace), "\1\4\1\0\1\0\0\1\1\x0ahttp://a:1\2\x0e\x14\4\1a\4\4\2\2xy\x0e"s);
}

}  // namespace keyspace_test
}  // namespace conclave::keys::testing
