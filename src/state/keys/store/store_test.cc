#include <gtest/gtest.h>
#include <map>

#include "base/random.h"
#include "state/keys/store/allocation.h"
#include "state/keys/testing/master.h"

namespace conclave::keys::testing::store_test {

TEST(NameIndex, FindsExactlyItsKeysWhileItGrowsAndShrinks) {
  Random random(1);
  NameIndex index;
  std::map<Bytes, Key*> model;
  for (int step = 0; step < 60'000; ++step) {
    const bool grows = step / 10'000 % 2 == 0;
    const Bytes name = std::to_string(random.below(1500));
    Key*& key = model[name];
    ASSERT_EQ(index.find(name), key) << step;
    if (key == nullptr && grows) index.insert(key = make_key(name));
    if (key == nullptr || (grows && random.chance(9, 10))) continue;
    index.erase(key);
    free_key(std::exchange(key, nullptr));
  }
  for (const auto& [name, key] : model) {
    if (key != nullptr) free_key(key);
  }
}

struct UnwrittenTest : ::testing::Test {
  void overwrite_all() {
    for (int n = 100; n < 200; ++n) master.run(txn(put(std::to_string(n), Bytes(1000, 'x'))));
  }
  void compact() {
    master.run(CompactRequest{master.keyspace.revision()});
    master.keyspace.sweep(SIZE_MAX);
  }
  double held_versions() const { return static_cast<double>(master.keyspace.bytes_held_by_snapshot()) / 1222; }

  Master master;
};

TEST_F(UnwrittenTest, ASnapshotHoldsOnlyTheVersionsThatItHasYetToWrite) {
  overwrite_all();
  compact();
  const uint64_t live = master.keyspace.memory_bytes();
  overwrite_all();
  const Bytes expected = snapshot_of(master.keyspace);
  Cursor cursor(master.keyspace, Measure::plain);
  Bytes bytes;
  for (size_t written = 0; written < 200; written += 20) {
    while (bytes.size() < expected.size() * written / 200) cursor.next(1000, &bytes);
    overwrite_all();
    compact();
    EXPECT_NEAR(held_versions(), static_cast<double>(200 - written), 3);
    EXPECT_LT(master.keyspace.memory_bytes(), live + 2000);
  }
  while (cursor.next(1000, &bytes)) continue;
  EXPECT_EQ(bytes, expected);
}

TEST_F(UnwrittenTest, WhatAnAbandonedSnapshotHeldIsFreedInSlices) {
  overwrite_all();
  {
    const Cursor cursor(master.keyspace, Measure::plain);
    overwrite_all();
    compact();
  }
  int slices = 0;
  for (; master.keyspace.can_sweep(); ++slices) master.keyspace.sweep(10);
  EXPECT_EQ(slices, 10);
}

TEST(Unwritten, NeitherSweepsNorDefragmentationChangeASnapshot) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    Random random(seed);
    Draw draw(random);
    Master master;
    const auto change = [&](uint64_t requests) {
      for (; requests > 0; --requests) master.run(draw.request(master.keyspace.revision()));
      if (random.chance(1, 3)) master.run(CompactRequest{master.keyspace.revision()});
      master.keyspace.sweep(random.below(30));
      Bytes next;
      Budget all = Budget::unlimited();
      master.keyspace.defragment(&next, all);
    };
    for (int round = 0; round < 4; ++round) {
      change(40);
      const Bytes expected = snapshot_of(master.keyspace);
      Bytes bytes;
      for (Cursor cursor(master.keyspace, Measure::plain); cursor.next(random.below(60), &bytes);)
        change(random.below(6));
      ASSERT_EQ(bytes, expected) << "seed " << seed << ", round " << round;
    }
  }
}

}  // namespace conclave::keys::testing::store_test
