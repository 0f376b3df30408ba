#include "replica/leases/history_bound.h"

#include <gtest/gtest.h>

#include "state/keys/testing/master.h"

namespace conclave::replica {
namespace history_bound_test {

// A write of 1,000 bytes every second: revision 2 at second 0.
struct Writes {
  explicit Writes(const HistoryOptions& options) : bound(options) {}
  void go_on(int seconds) {
    for (; seconds > 0; --seconds) {
      now = now + Duration::seconds(1);
      master.run(keys::testing::txn(keys::testing::put("a", Bytes(1000, 'x'))));
      EXPECT_TRUE(bound.note(master.keyspace, now));
    }
  }
  int64_t due(uint64_t state_bytes_max = UINT64_MAX) const {
    return bound.due(master.keyspace, keys::Measure::plain, master.keyspace.plain_bytes(), state_bytes_max, now)
        .value_or(0);
  }

  keys::testing::Master master;
  HistoryBound bound;
  Instant now{-1'000'000};
};

TEST(HistoryBoundTest, WhatIsOldGoes) {
  Writes writes({.age_max = Duration::seconds(100)});
  writes.go_on(100);
  EXPECT_EQ(writes.due(), 0);
  writes.go_on(11);
  EXPECT_EQ(writes.due(), 12);
  writes.master.run(keys::CompactRequest{12});
  EXPECT_EQ(writes.due(), 0);
}

TEST(HistoryBoundTest, WhatIsTooMuchGoesSoonerButNeverWhatIsYoung) {
  Writes writes({.age_max = {}, .bytes_max = 100'000});
  writes.go_on(80);
  EXPECT_EQ(writes.due(), 0);
  EXPECT_EQ(writes.due(0), 21) << "the revision of a minute ago";
  writes.go_on(120);
  writes.master.run(keys::CompactRequest{writes.due()});
  EXPECT_NEAR(static_cast<double>(writes.master.keyspace.sizes(keys::Measure::plain).history), 99'400, 600);

  Writes small({.bytes_max = 1000});
  small.go_on(60);
  EXPECT_EQ(small.due(), 0);
}

TEST(HistoryBoundTest, WantedVersionsExceedTheSizeUntilMemoryIsShort) {
  Writes writes({.bytes_max = 100'000, .age_wanted = Duration::seconds(600)});
  writes.go_on(600);
  EXPECT_EQ(writes.due(), 0);
  writes.go_on(100);
  EXPECT_EQ(writes.due(), 101) << "the revision of ten minutes ago";
  EXPECT_EQ(writes.due(3'000'000), 101);
  writes.master.run(keys::CompactRequest{writes.due(900'000)});
  EXPECT_NEAR(static_cast<double>(writes.master.keyspace.sizes(keys::Measure::plain).history), 299'400, 600);
}

}  // namespace history_bound_test
}  // namespace conclave::replica
