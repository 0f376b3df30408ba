#include "services/swarm/units.h"

#include <gtest/gtest.h>

namespace conclave::cli {
namespace {

TEST(SwarmUnits, ARateNeedsItsUnit) {
  EXPECT_EQ(parse_rate("100Mbit/s"), 12'500'000U);
  EXPECT_EQ(parse_rate("4MiB"), 4U << 20);
  for (const char* text : {"100", "10M", "10Mb", "0MB", "3GB"}) EXPECT_FALSE(parse_rate(text)) << text;
}

}  // namespace
}  // namespace conclave::cli
