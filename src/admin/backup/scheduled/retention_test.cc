#include "admin/backup/scheduled/retention.h"

#include <gtest/gtest.h>

namespace conclave::backup::retention_test {
namespace {

// "a1 b2 a2" lists archive 1, backup 2 and archive 2.
std::string expired_of(std::string_view listing, size_t keep) {
  std::vector<Stored> stored;
  for (size_t at = 0; at < listing.size(); at += 3) {
    stored.push_back({.number = static_cast<uint64_t>(listing[at + 1] - '0'), .is_archive = listing[at] == 'a'});
  }
  std::string text;
  for (const Stored& one : expired(stored, keep)) {
    text += (text.empty() ? "" : " ") + std::string(one.is_archive ? "a" : "b") + std::to_string(one.number);
  }
  return text;
}

TEST(Retention, KeepsTheLogSinceTheOldestBackupThatStays) {
  EXPECT_EQ(expired_of("a1 b2 a2", 2), "");
  EXPECT_EQ(expired_of("a1 b2 a2 b3 a3", 2), "a1");
  EXPECT_EQ(expired_of("b2 a2 a3 b4 a4 b5 a5", 2), "b2 a2 a3");
  EXPECT_EQ(expired_of("b2 a2 b3", 1), "b2");  // no archive was begun after backup 3
  EXPECT_EQ(expired_of("a1 a2 a3", 1), "");
}

TEST(Retention, TakesOnlyItsOwnNames) {
  const Stored stored{.number = 12, .is_archive = true, .time_ms = 1'797'825'901'000};
  EXPECT_EQ(stored.name(), "000012-20261221T040501Z.archive");
  EXPECT_EQ(parse_stored(stored.name()), stored);
  for (const char* name : {"", "LOCK", "12-20261221T040501Z.backup", "000012-20261321T040501Z.backup",
                           "000012-20261221T040501Z.backup.unfinished", "000012-20261221T040501Z copy.backup"}) {
    EXPECT_EQ(parse_stored(name), std::nullopt) << name;
  }
}

}  // namespace
}  // namespace conclave::backup::retention_test
