#include <gtest/gtest.h>
#include <map>

#include "base/random.h"
#include "state/keys/testing/master.h"

namespace conclave::keys::testing::cursor_test {

// Takes snapshots as a replica does, with the pieces of the previous one.
struct Writer {
  Bytes take(Keyspace& keyspace, size_t size_hint) {
    const std::map<uint64_t, Bytes> earlier = std::exchange(pieces, {});
    Bytes all;
    reused = 0;
    Cursor cursor(keyspace, Measure::plain);
    for (bool more = true; more;) {
      Bytes chunk;
      more = cursor.next(
          size_hint, [&](BytesView records) { chunk += records; },
          [&](uint64_t name) { return earlier.contains(name); });
      if (cursor.piece() != 0 && chunk.empty()) reused += (chunk = earlier.at(cursor.piece())).size();
      if (cursor.piece() != 0) pieces[cursor.piece()] = chunk;
      all += chunk;
    }
    return all;
  }

  std::map<uint64_t, Bytes> pieces;
  size_t reused = 0;
};

TEST(KeysCursor, ReusedPiecesGiveTheSameBytes) {
  size_t reused = 0;
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Random random(seed);
    Draw draw(random);
    Master master;
    Writer writer;
    for (int step = 0; step < 300; ++step) {
      master.run(draw.request(master.keyspace.revision()));
      master.keyspace.sweep(random.below(4));
      ASSERT_EQ(writer.take(master.keyspace, 10 * seed), snapshot_of(master.keyspace)) << seed << ", step " << step;
      reused += writer.reused;
    }
  }
  EXPECT_GT(reused, 100'000U);
}

TEST(KeysCursor, MostOfTheBaseAndTheHistoryIsReusedAfterChangesAndACompaction) {
  Master master;
  const auto write = [&](int first, int end) {
    for (int n = first; n < end; ++n) master.run(txn(put(std::to_string(n), Bytes(200, 'x'))));
  };
  write(10'000, 20'000);
  master.run(CompactRequest{5000});
  Writer writer;
  writer.take(master.keyspace, 10'000);
  master.run(txn(put("1", "before all others"), DeleteRequest{"12345"}));
  write(20'000, 20'100);
  master.run(CompactRequest{5123});
  const size_t bytes = writer.take(master.keyspace, 10'000).size();
  EXPECT_GT(writer.reused, bytes * 9 / 10);
}

TEST(KeysCursor, CheckpointsAreThoseOfTheBeginningAndCountInTheDigest) {
  Master master;
  master.run(GrantRequest{7, 100});
  master.run(GrantRequest{8, 100});
  const uint64_t without = master.keyspace.digest();
  master.keyspace.apply(CheckpointFact{{{7, 40}, {8, 50}}});
  const uint64_t with = master.keyspace.digest();
  EXPECT_NE(with, without);
  Bytes bytes;
  for (Cursor cursor(master.keyspace, Measure::plain); cursor.next(1, &bytes);)
    master.keyspace.apply(CheckpointFact{{{7, 0}, {8, 0}}});
  EXPECT_EQ(master.keyspace.digest(), without);
  EXPECT_TRUE(bytes.ends_with("\5\x0e\x50\5\x10\x64"));
  Keyspace loaded;
  ASSERT_TRUE(load(loaded, bytes));
  EXPECT_EQ(loaded.digest(), with);
  loaded.apply(LeaseEndFact{7, 1});
  EXPECT_EQ(loaded.checkpoints().size(), 1U);
  loaded.apply(RestoreRequest{100});
  EXPECT_TRUE(loaded.checkpoints().empty()) << "the backup lacks later renewals";
  Keyspace other;
  EXPECT_FALSE(load(other, bytes + "\5\x12\x50")) << "there is no lease 9";
}

}  // namespace conclave::keys::testing::cursor_test
