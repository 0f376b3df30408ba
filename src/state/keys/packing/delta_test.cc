#include "state/keys/packing/delta.h"

#include <algorithm>
#include <gtest/gtest.h>

#include "base/random.h"
#include "state/keys/packing/documents.h"

namespace conclave::keys {
namespace delta_test {

TEST(DeltaTest, EachEditCostsAFewBytes) {
  DeltaEncoder encoder;
  for (uint64_t seed = 0; seed < 500; ++seed) {
    Random random(seed);
    const Bytes base = document(seed, ~seed, 0, random.between(100, 5000));
    Bytes value = base, decoded;
    const uint64_t edits = random.below(6);
    for (uint64_t edit = 0; edit < edits; ++edit) {
      const size_t at = random.below(value.size() + 1);
      if (random.chance(1, 4)) {
        std::ranges::rotate(value, value.begin() + static_cast<ptrdiff_t>(at));
      } else {
        value.replace(at, random.below(20), random.below(10), '#');
      }
    }
    const auto delta = encoder.encode(value, base, 1000);
    ASSERT_TRUE(delta) << seed;
    ASSERT_LE(delta->size(), 4 + 60 * edits) << seed;
    ASSERT_TRUE(apply_delta(*delta, base, value.size(), &decoded));
    ASSERT_EQ(decoded, value);
  }
}

TEST(DeltaTest, UnrelatedValuesHaveNone) {
  EXPECT_FALSE(DeltaEncoder().encode(document(1, 2, 0, 1000), document(3, 4, 0, 1000), 500));
}

TEST(DeltaTest, ACopyMustLieWithinTheBaseAndTheValue) {
  using namespace std::string_view_literals;  // NOLINT(google-build-using-namespace)
  Bytes value;
  ASSERT_TRUE(apply_delta("\1x\3\2\1y"sv, "abcde", 5, &value));
  EXPECT_EQ(value, "xcdey");
  EXPECT_FALSE(apply_delta("\1x\3\4\1y"sv, "abcde", 5, &value));
  EXPECT_FALSE(apply_delta("\1x\3\3\1y"sv, "abcde", 5, &value));
  EXPECT_FALSE(apply_delta("\1x\3\2\1y"sv, "abcde", 3, &value));
  EXPECT_FALSE(apply_delta("\1x\3\2\1y"sv, "abcde", 6, &value));
  EXPECT_FALSE(apply_delta("\1x\3\2\2y"sv, "abcde", 5, &value));
}

}  // namespace delta_test
}  // namespace conclave::keys
