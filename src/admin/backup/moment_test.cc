#include <gtest/gtest.h>

#include "admin/backup/backup.h"

namespace conclave::cli {
namespace {

TEST(Moment, IsATransactionOrATime) {
  EXPECT_TRUE(parse_moment("").value().holds(Zxid(UINT64_MAX), INT64_MAX));
  const auto zxid = parse_moment("0x3000012a7").value();
  EXPECT_TRUE(zxid.holds(Zxid(0x3000012a7), INT64_MAX));
  EXPECT_FALSE(zxid.holds(Zxid(0x3000012a8), 0));
  EXPECT_EQ(parse_moment("1970-01-02T00:00:01Z").value().time_ms_max, 86'401'999) << "all of that second";
  EXPECT_EQ(parse_moment("1970-01-02T00:00:01.250Z").value().time_ms_max, 86'401'250);
}

TEST(Moment, OtherTextIsRefused) {
  for (const char* text : {"0x", "0xg", "12", "yesterday", "1970-01-02", "1970-01-02T00:00:01",
                           "1970-01-02T00:00:01.2Z", "1970-01-02T00:00:01+01", "1970-01-02T00:00:01.x50Z",
                           "1970-01-02T00:00:01.-50Z", "2026-02-31T00:00:00Z", "2026-02-01T00:00:61Z"}) {
    EXPECT_FALSE(parse_moment(text)) << text;
  }
}

}  // namespace
}  // namespace conclave::cli
