// The keyspace as a part of the whole state.
#include <gtest/gtest.h>

#include "state/keys/testing/master.h"
#include "state/service/scrub/scrub.h"
#include "state/service/testing/loading.h"
#include "state/service/testing/support.h"

namespace conclave::state::testing {
namespace keys_test {

using keys::testing::put;
using keys::testing::txn;

keys::Verdict ask(Cell& cell, keys::Request::Body body) {
  const Outcome outcome = cell.run({.body = KeysRequest{encode(keys::Request{keys::Caller::cell(), std::move(body)})}});
  return keys::decode_verdict(outcome.ops.at(0).path).value();
}

void fill(Cell& cell) {
  ask(cell, keys::AnnounceRequest{1, "http://a:1"});
  ask(cell, keys::GrantRequest{7, 10});
  for (const char* key : {"a", "b", "a", "c"}) ask(cell, txn(put(key, "value", 7)));
  ask(cell, keys::CompactRequest{4});
}

TEST(KeysInServiceTest, TheyAreInTheDigestAndInASnapshotThatIsTakenWhileTheyChange) {
  Cell cell;
  fill(cell);
  const uint64_t digest = cell.service.digest();
  Bytes bytes;
  for (const auto cursor = cell.service.begin_snapshot(); cursor->next(8, &bytes);) {
    ask(cell, keys::CompactRequest{ask(cell, txn(put("a", "later"))).revision});
  }
  Service loaded;
  ASSERT_TRUE(load(loaded, bytes, 3));
  EXPECT_EQ(loaded.digest(), digest);
  expect_summary_in_rounds(loaded, bytes, 1);
  EXPECT_EQ(loaded.keyspace().find("a")->stored(), "value");
  EXPECT_EQ(loaded.keyspace().leases().at(7).keys.size(), 3U);
}

// As in a replay of the journal, which is faster than the job that frees compacted keys.
TEST(KeysInServiceTest, TheStateDoesNotGrowWhileCompactedKeysAreLeftToFree) {
  Cell cell;
  ask(cell, keys::AnnounceRequest{1, "http://a:1"});
  uint64_t first_peak = 0;
  for (int round = 0; round < 5; ++round) {
    for (int batch = 0; batch < 20; ++batch) {
      keys::TxnRequest puts;
      for (int n = 0; n < 128; ++n)
        puts.success.push_back({put(std::to_string(100'000 * round + 128 * batch + n + 100'000))});
      ask(cell, puts);
    }
    if (round == 0) first_peak = cell.service.memory_bytes();
    EXPECT_LT(cell.service.memory_bytes(), first_peak * 11 / 10) << "round " << round;
    ask(cell, txn(keys::DeleteRequest{.key = "0", .range_end = "9"}));
    ask(cell, keys::CompactRequest{ask(cell, txn(put("last"))).revision});
  }
}

// Otherwise a follower for which freeing is slower than for the master falls behind after a large compaction.
TEST(KeysInServiceTest, ASmallWriteFreesOnlyAFewCompactedVersions) {
  Cell cell;
  ask(cell, keys::AnnounceRequest{1, "http://a:1"});
  const auto write = [&](int count) {
    for (int n = 0; n < count; ++n) ask(cell, txn(put("key")));
  };
  write(1000);
  ask(cell, keys::CompactRequest{cell.service.keyspace().revision()});
  write(200);
  EXPECT_TRUE(cell.service.keyspace().can_sweep());
  write(400);
  EXPECT_FALSE(cell.service.keyspace().can_sweep());
}

TEST(KeysInServiceTest, NoFlippedBitOfASnapshotGivesOtherKeys) {
  Cell cell;
  fill(cell);
  const Bytes good = snapshot_of(*cell.service.begin_snapshot());
  for (size_t bit = 0; bit < 8 * good.size(); ++bit) {
    Bytes bytes = good;
    bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << bit % 8));
    Service loaded;
    const bool loads = load(loaded, bytes).has_value();
    EXPECT_EQ(loaded.keyspace().digest(), loads ? cell.service.keyspace().digest() : 0) << "bit " << bit;
  }
}

TEST(KeysInServiceTest, AScrubOfTheStateReadsThem) {
  Cell cell;
  fill(cell);
  Scrub scrub(cell.service);
  while (scrub.passes() < 2) scrub.read(1);
  EXPECT_EQ(scrub.damage(), "");
  *const_cast<char*>(cell.service.keyspace().find("c")->stored().data()) ^= 1;
  while (scrub.passes() < 3) scrub.read(1);
  EXPECT_EQ(scrub.damage(), "an etcd key of revision 5 does not match its digest (checksum)");
}

TEST(KeysInServiceTest, TheirHistoryLeavesHalfOfTheMemoryToTheTree) {
  constexpr size_t kBytesMax = 1 << 20, kLag = 20;
  Cell cell({.state_bytes_max = kBytesMax}, kLag);
  const auto run = [&](keys::Request::Body body) {
    cell.run({.body = KeysRequest{encode(keys::Request{keys::Caller::cell(), std::move(body)})}});
    return !cell.refused;
  };
  run(keys::AnnounceRequest{1, "http://a:1"});
  while (run(txn(put("a", Bytes(10'000, 'x'))))) {
  }
  cell.apply_all();
  EXPECT_LE(cell.service.counted_sizes().history, kBytesMax / 2);
  EXPECT_GE(cell.service.counted_sizes().history, kBytesMax / 2 - 30'000);
  cell.run({.body = CreateRequest{.path = "/n", .data = Bytes(kBytesMax / 3, 'x'), .acl = kOpen}});
  EXPECT_FALSE(cell.refused);
}

}  // namespace keys_test
}  // namespace conclave::state::testing
