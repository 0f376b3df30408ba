#include "settings/spelling/units.h"

#include <gtest/gtest.h>

namespace conclave::settings::units_test {
namespace {

TEST(Units, ConvertsIntoTheWantedUnit) {
  EXPECT_EQ(parse_quantity("10m", kSeconds), 600);
  EXPECT_EQ(parse_quantity("250 ms", kMilliseconds), 250);
  EXPECT_EQ(parse_quantity("1m30s", kMilliseconds), 90'000);
  EXPECT_EQ(parse_quantity("0.1s", kMilliseconds), 100);
  EXPECT_EQ(parse_quantity("1.5GiB", kMebibytes), 1'536);
  EXPECT_EQ(parse_quantity("64MB", kBytes), 64'000'000);
  EXPECT_EQ(parse_quantity("9223372036854775807B", kBytes), INT64_MAX);
}

TEST(Units, RefusesWhatItWouldHaveToGuessOrRound) {
  for (const char* text :
       {"", "10", "m", "-1s", "1m30", "5M", "5MiB", "1,5s", "1..5s", "1500ms", "99999999999999999999h"}) {
    EXPECT_FALSE(parse_quantity(text, kSeconds)) << text;
  }
  for (const char* text : {"64M", "64m", "64Mb", "0.5B", "9223372036854775808B", "9999999999999999999TiB"}) {
    EXPECT_FALSE(parse_quantity(text, kBytes)) << text;
  }
}

TEST(Units, FormatsInTheLargestWholeUnit) {
  EXPECT_EQ(quantity_text(90'000, kMilliseconds), "90s");
  EXPECT_EQ(quantity_text(600, kSeconds), "10m");
  EXPECT_EQ(quantity_text(2'048, kMebibytes), "2GiB");
  EXPECT_EQ(quantity_text(1'000, kBytes), "1000B");
}

}  // namespace
}  // namespace conclave::settings::units_test
