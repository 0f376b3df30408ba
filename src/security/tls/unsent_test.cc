#include "security/tls/unsent.h"

#include <gtest/gtest.h>

namespace conclave::tls::unsent_test {
namespace {

constexpr size_t kOverhead = 29;

TEST(Unsent, WhatLeavesCountsAndWhatIsWrittenDoesNot) {
  Unsent unsent;
  size_t below = 0;
  uint64_t written = 0;
  const auto write = [&](size_t plain) {
    below += plain + kOverhead;
    written += plain;
    unsent.wrote(plain, plain + kOverhead, below);
  };
  write(1'000);
  EXPECT_EQ(unsent.plain(below), 1'000u);
  EXPECT_EQ(unsent.plain(0), 0u);
  write(100'000);
  below -= 50'000;
  const uint64_t left = written - unsent.plain(below);
  EXPECT_NEAR(static_cast<double>(left), 50'000, 2 * kOverhead);
  // Somebody who does not read gets events all the same: none of them looks like a sign of life.
  for (int i = 0; i < 10'000; ++i) {
    write(100);
    ASSERT_EQ(written - unsent.plain(below), left) << i;
  }
  below = 0;
  EXPECT_EQ(unsent.plain(below), 0u);
  write(10);
  EXPECT_EQ(unsent.plain(below), 10u);
}

TEST(Unsent, WhatIsNotOursDoesNotCount) {
  Unsent unsent;
  unsent.wrote(0, 500, 500);  // a handshake
  EXPECT_EQ(unsent.plain(500), 0u);
  unsent.wrote(10, 39, 539);
  EXPECT_EQ(unsent.plain(539), 10u);
  EXPECT_EQ(unsent.plain(39), 10u);
  EXPECT_EQ(unsent.plain(1), 0u);
}

}  // namespace
}  // namespace conclave::tls::unsent_test
