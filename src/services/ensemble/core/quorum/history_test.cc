// What a learner that has missed something is sent: the place where it is, plus what follows there, is the tree.
#include "services/ensemble/core/quorum/history.h"

#include <gtest/gtest.h>
#include <vector>

namespace conclave::ensemble::history_test {
namespace {

struct Size {
  size_t bytes;     // of a transaction
  size_t kept_min;  // how many there is room for
};

class RecentTest : public ::testing::TestWithParam<Size> {};

TEST_P(RecentTest, APlaceThatWasPassedLacksNothingBehindIt) {
  const auto transaction = std::make_shared<const Bytes>(GetParam().bytes, 'x');
  const Zxid begin(Epoch(1), 5);
  std::vector<Zxid> history = {begin};
  Recent recent(begin);
  for (uint32_t epoch = 1; epoch <= 5; ++epoch) {
    for (uint32_t i = 1; i <= 500; ++i) {
      history.emplace_back(Epoch(epoch), epoch == 1 ? 5 + i : i);
      recent.add({.zxid = history.back(), .transaction = transaction});
      if (i % 250 != 0) continue;
      size_t passed = 0;
      for (size_t place = 0; place < history.size(); ++place) {
        if (!recent.passed(history[place])) continue;
        ++passed;
        std::vector<Zxid> all(history.begin() + static_cast<std::ptrdiff_t>(place), history.end());
        std::vector<Zxid> sent = {history[place]};
        recent.for_each_after(history[place], [&](const Record& record) { sent.push_back(record.zxid); });
        ASSERT_EQ(sent, all);
      }
      EXPECT_GE(passed, std::min(history.size(), GetParam().kept_min)) << "whoever missed a few gets a whole tree";
      EXPECT_EQ(recent.last(), history.back());
    }
  }
}

INSTANTIATE_TEST_SUITE_P(Limits, RecentTest,
                         testing::Values(Size{.bytes = 10, .kept_min = Recent::kRecordsMax},
                                         Size{.bytes = 100'000, .kept_min = 300}),
                         [](const auto& test) { return test.param.bytes == 10 ? "OfRecords" : "OfBytes"; });

}  // namespace
}  // namespace conclave::ensemble::history_test
