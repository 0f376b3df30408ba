#include "base/memory/value_blocks.h"

#include <cstring>
#include <gtest/gtest.h>
#include <utility>
#include <vector>

#include "base/random.h"

namespace conclave::value_blocks_test {

TEST(ValueBlocks, AValueOf2KiBWastesLittleAndMovingValuesEmptiesTheSlabs) {
  ValueBlocks values;
  constexpr size_t kBytes = 2048 + 64, kCount = 10'000;
  std::vector<void*> blocks, kept;
  for (size_t n = 0; n < kCount; ++n) blocks.push_back(values.allocate(kBytes));
  EXPECT_EQ(ValueBlocks::block_bytes(kBytes), 2176U);
  EXPECT_NEAR(static_cast<double>(values.slab_bytes()), kCount * 2176.0, 1 << 20);

  for (size_t n = 0; n < kCount; ++n) n % 10 == 0 ? kept.push_back(blocks[n]) : ValueBlocks::free(blocks[n], kBytes);
  EXPECT_GT(values.slab_bytes(), kCount * 2000);
  const size_t sparse_bytes = values.slab_bytes();
  blocks.resize(kCount / 2);
  for (void*& block : blocks) block = values.allocate(kBytes);
  EXPECT_EQ(values.slab_bytes(), sparse_bytes) << "freed slots are reused";
  for (void* const block : blocks) ValueBlocks::free(block, kBytes);
  for (void*& block : kept) ValueBlocks::free(std::exchange(block, values.allocate(kBytes)), kBytes);
  EXPECT_LT(values.slab_bytes(), kept.size() * 2500);
  for (void* const block : kept) ValueBlocks::free(block, kBytes);
  EXPECT_EQ(values.slab_bytes(), 0U);
}

TEST(ValueBlocks, BlocksNeverOverlap) {
  ValueBlocks values;
  constexpr size_t kSizes[] = {1, 512, 513, 536, 537, 2168, 2169, 17'408, 17'409};
  Random random(1);
  std::vector<std::pair<char*, size_t>> blocks(12'000);
  const auto check_and_free = [&](size_t place) {
    const auto [block, bytes] = blocks[place];
    if (block == nullptr) return;
    EXPECT_TRUE(block[0] == static_cast<char>(place) && std::memcmp(block, block + 1, bytes - 1) == 0) << bytes;
    ValueBlocks::free(block, bytes);
  };
  for (int step = 0; step < 40'000; ++step) {
    const size_t place = random.below(blocks.size()), bytes = kSizes[random.below(std::size(kSizes))];
    check_and_free(place);
    blocks[place] = {static_cast<char*>(std::memset(values.allocate(bytes), static_cast<int>(place), bytes)), bytes};
  }
  for (size_t place = 0; place < blocks.size(); ++place) check_and_free(place);
  EXPECT_EQ(values.slab_bytes(), 0U);
}

}  // namespace conclave::value_blocks_test
