// Which transaction answers which request.
#include "services/ensemble/core/waiting_requests.h"

#include <gtest/gtest.h>
#include <set>

namespace conclave::ensemble::waiting_requests_test {
namespace {

constexpr SessionId kSession(7);

// A client goes from one server to another while both have just begun to follow.
TEST(WaitingRequestsTest, NoTwoServersHaveTheSameNumbers) {
  std::set<int32_t> numbers;
  for (const int64_t server : {1, 2, 254}) {
    WaitingRequests waiting(server, (int64_t{1} << 22) - 10);
    for (int i = 0; i < 100; ++i) EXPECT_TRUE(numbers.insert(waiting.add(kSession, [](const auto&) {})).second);
  }
  EXPECT_GE(*numbers.begin(), 1 << 30) << "below are those of clients";
}

TEST(WaitingRequestsTest, ATransactionAnswersTheRequestThatItCarries) {
  WaitingRequests waiting(1, 0);
  int answered = 0;
  const int32_t number = waiting.add(kSession, [&](const auto&) { ++answered; });
  waiting.applied(kSession, number - 1, {});
  waiting.applied(SessionId(8), number, {});
  EXPECT_EQ(answered, 0);
  waiting.applied(kSession, number, {});
  waiting.applied(kSession, number, {});
  EXPECT_EQ(answered, 1);
  EXPECT_EQ(waiting.size(), 0u);
}

}  // namespace
}  // namespace conclave::ensemble::waiting_requests_test
