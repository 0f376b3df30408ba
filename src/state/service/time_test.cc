// The stamps of transactions: the master's clock, which may be wrong, and which another master need not share.
#include <gtest/gtest.h>

#include "state/service/testing/loading.h"
#include "state/service/testing/support.h"

namespace conclave::state {
namespace {

using namespace testing;

constexpr int64_t kHour = 3'600'000;
constexpr int64_t kNow = 1'000 * kHour;

struct Time : ::testing::Test {
  Time() {
    cell.now_ms = kNow;
    cell.open();
  }
  int64_t write(int64_t clock_ms) {
    cell.now_ms = clock_ms;
    cell.create("/n" + std::to_string(++nodes_));
    return cell.last_transaction.time_ms;
  }
  void create_for(const std::string& path, int64_t ttl_ms) {
    ASSERT_EQ(cell.client(CreateRequest{.path = path, .acl = kOpen, .kind = NodeKind::ttl, .ttl_ms = ttl_ms}).code,
              Code::ok);
  }
  std::vector<std::string> due(int64_t now_ms) { return cell.service.due_for_reaping(now_ms); }

  Cell cell;
  int nodes_ = 0;
};

TEST_F(Time, DoesNotGoBackByWhatClocksMayDiffer) {
  EXPECT_EQ(write(kNow + 100), kNow + 100);
  EXPECT_EQ(write(kNow - 4000), kNow + 100);
  EXPECT_EQ(write(kNow + 101), kNow + 101);
}

TEST_F(Time, AWrongClockIsLeftWithTheNextTransaction) {
  EXPECT_EQ(write(kNow + 9 * kHour), kNow + 9 * kHour);
  cell.next_epoch();
  EXPECT_EQ(write(kNow + 50), kNow + 50);
  EXPECT_EQ(cell.service.last_time_ms(), kNow + 50);
}

TEST_F(Time, ANodeStampedByAWrongClockLivesNoLongerThanItsTime) {
  cell.now_ms = kNow + 9 * kHour;
  create_for("/t", kHour);
  write(kNow);
  EXPECT_EQ(cell.stat("/t").mtime_ms, kNow + 9 * kHour) << "what clients were told stays";
  EXPECT_TRUE(due(kNow + kHour).empty());
  EXPECT_EQ(due(kNow + kHour + 1), std::vector<std::string>{"/t"});

  Service loaded;
  ASSERT_TRUE(load(loaded, snapshot_of(*cell.service.begin_snapshot())));
  EXPECT_EQ(loaded.due_for_reaping(kNow + kHour + 1), std::vector<std::string>{"/t"});

  cell.now_ms = kNow + kHour;
  EXPECT_EQ(cell.run({SessionId(), {}, ReapRequest{"/t"}}).code, Code::bad_version);
  cell.now_ms = kNow + kHour + 1;
  EXPECT_EQ(cell.run({SessionId(), {}, ReapRequest{"/t"}}).code, Code::ok);
}

TEST_F(Time, AClockThatIsBehindTakesNobodysTime) {
  create_for("/t", kHour);
  write(kNow - 9 * kHour);
  EXPECT_TRUE(due(kNow - 8 * kHour).empty());
  EXPECT_TRUE(due(kNow + kHour / 2).empty()) << "the clock is right again, and nothing was written since";
  write(kNow + kHour / 2);
  EXPECT_TRUE(due(kNow + kHour).empty());
  EXPECT_EQ(due(kNow + kHour + 1), std::vector<std::string>{"/t"});
}

}  // namespace
}  // namespace conclave::state
