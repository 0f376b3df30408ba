#include <gtest/gtest.h>

#include "base/random.h"
#include "state/keys/read/change_search.h"
#include "state/keys/read/range.h"
#include "state/keys/testing/master.h"

namespace conclave::keys::testing::stretch_walk_test {

Bytes key(char prefix, uint64_t number) {
  return prefix + std::to_string(100'000 + number);
}

// 30,000 keys under "a", and afterwards 50,000 changes, of which 300 create or delete a key under "a".
struct BusyKeyspace {
  BusyKeyspace() {
    for (uint64_t n = 0; n < 30'000; ++n) master.run(txn(put(key('a', 2 * n))));
    old = master.keyspace.revision();
    for (uint64_t n = 0; n < 50'000; ++n) master.run(txn(put(n % 2 == 0 ? key('b', n) : key('b', 1))));
    for (uint64_t n = 0; n < 100; ++n) {
      master.run(txn(put(key('a', 600 * n + 1)), put(key('a', 600 * n + 3)), DeleteRequest{key('a', 600 * n)}));
    }
  }

  Master master;
  int64_t old = 0;
};

TEST(StretchWalk, TheCountOfAPageAtAnOldRevisionCostsNeitherAllKeysNorAllChanges) {
  const BusyKeyspace busy;
  const RangeRequest request{.key = "a", .range_end = "b", .limit = 10};
  RangeResponse response;
  Range range(busy.master.keyspace, request, {.revision = busy.old}, &response);
  size_t looked_at = 0;
  for (Budget budget(1000); !range.prepare(budget, &looked_at);) budget = Budget(1000);
  EXPECT_EQ(response.count, 30'000);
  EXPECT_LT(looked_at, 1500U);
}

// Returns the count of the response, and moves the request on to the next page.
int64_t read_page(const Keyspace& keyspace, RangeRequest& request, int64_t revision, size_t* looked_at) {
  RangeResponse response;
  Range range(keyspace, request, {.revision = revision}, &response);
  for (Budget budget(1000); !range.prepare(budget, looked_at);) budget = Budget(1000);
  Bytes last;
  Budget all = Budget::unlimited();
  range.read(Need::value, all, [&](const Entry& entry) { last = entry.key; });
  request.key = last + '\0';
  return response.count;
}

TEST(PageMarks, TheLaterPagesOfAListDoNotCountTheRestAgain) {
  BusyKeyspace busy;
  RangeRequest request{.key = "a", .range_end = "b", .limit = 100};
  size_t looked_at = 0;
  for (int64_t left = 30'000; left > 0; left -= 100) {
    ASSERT_EQ(read_page(busy.master.keyspace, request, busy.old, &looked_at), left);
    busy.master.run(txn(put(key('a', 59'999 - static_cast<uint64_t>(left)))));
  }
  EXPECT_LT(looked_at, 33'000U);
}

TEST(PageMarks, AnotherRevisionOrEndHasItsOwnCount) {
  const BusyKeyspace busy;
  const Keyspace& keyspace = busy.master.keyspace;
  RangeRequest request{.key = key('a', 10), .range_end = "b", .limit = 10};
  size_t looked_at = 0;
  ASSERT_EQ(read_page(keyspace, request, busy.old, &looked_at), 29'995);
  RangeRequest later = request, shorter = request;
  shorter.range_end = key('a', 1000);
  EXPECT_EQ(read_page(keyspace, later, keyspace.revision(), &looked_at), 29'985 + 99);
  EXPECT_EQ(read_page(keyspace, shorter, busy.old, &looked_at), 485);
}

TEST(PageMarks, AWriteAtAMarkedRevisionEndsTheMarks) {
  PageMarks marks;
  marks.add(5, {"a", "b"}, 7);
  marks.on_written(6);
  EXPECT_EQ(marks.find(5, {"a", "b"}), 7);
  marks.on_written(5);
  EXPECT_EQ(marks.find(5, {"a", "b"}), std::nullopt);
}

TEST(StretchWalk, ASearchLooksOnlyAtStretchesThatChanged) {
  BusyKeyspace busy;
  const int64_t first = busy.master.run(txn(put(key('a', 20'000)))).revision;
  ChangeSearch search(busy.master.keyspace, {"a", "b"}, first, {.steps = 1000, .revisions = 10});
  for (Budget budget(1000); !search.advance(budget);) budget = Budget(1000);
  EXPECT_EQ(search.take_result(), ChangeSearch::Revisions{first});

  for (const ChangeSearch::Limits limits : {ChangeSearch::Limits{1000, 1000}, {100'000, 10}}) {
    ChangeSearch limited(busy.master.keyspace, {"a", "b"}, busy.old + 1, limits);
    for (Budget budget(1000); !limited.advance(budget);) budget = Budget(1000);
    EXPECT_EQ(limited.take_result(), std::nullopt);
  }
}

TEST(StretchWalk, CountsAndSearchesAgreeWithTheHistoryWhileKeysChangeBetweenSlices) {
  Random random(1);
  Master master;
  Keyspace& keyspace = master.keyspace;
  const auto any_key = [&] { return key('k', random.below(4000)); };
  const auto change = [&] {
    const uint64_t kind = random.below(300), first = random.below(4000);
    if (kind == 0) master.run(txn(DeleteRequest{key('k', first), key('k', first + 700)}));
    if (kind == 1) master.run(CompactRequest{keyspace.revision() - 1500});
    master.run(kind < 80 ? txn(DeleteRequest{any_key()}) : txn(put(any_key()), put(key('l', random.below(3)))));
    keyspace.sweep(5);
  };
  for (int round = 0; round < 300; ++round) {
    for (int n = 0; n < 50; ++n) change();
    const Bytes first = any_key(), end = round % 4 == 0 ? Bytes(Span::kToTheEnd) : round % 7 == 0 ? "" : any_key();
    const Span span{first, end};
    const int64_t last = keyspace.revision();
    const int64_t old = std::max<int64_t>({keyspace.compacted(), 1, last - static_cast<int64_t>(random.below(1200))});
    const Pin pin = keyspace.pin(keyspace.first_change_of(old));
    int64_t count = 0;
    keyspace.for_each(span, {.revision = old}, [&](const Version&) { return ++count != 0; });
    ChangeSearch::Revisions revisions;
    for (uint64_t at = pin.position(); at < keyspace.end_of_changes(); ++at) {
      if (span.contains(keyspace.change(at).key->name())) revisions.insert(keyspace.change(at).mod_revision);
    }

    const RangeRequest request{.key = first, .range_end = end, .count_only = true};
    RangeResponse response;
    Range range(keyspace, request, {.revision = old}, &response);
    size_t looked_at = 0;
    for (Budget budget(5000); !range.prepare(budget, &looked_at); budget = Budget(5000)) change();
    ASSERT_EQ(response.count, count) << "round " << round;
    ChangeSearch search(keyspace, span, old, {1'000'000, 1'000'000});
    for (Budget budget(5000); !search.advance(budget); budget = Budget(5000)) change();
    ChangeSearch::Revisions found = search.take_result().value();
    found.erase(found.upper_bound(last), found.end());
    ASSERT_EQ(found, revisions) << "round " << round;
  }
}

}  // namespace conclave::keys::testing::stretch_walk_test
