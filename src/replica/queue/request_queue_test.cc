#include "replica/queue/request_queue.h"

#include <gmock/gmock.h>

#include "env/testing/fakes.h"

namespace conclave::replica::request_queue_test {
namespace {

using testing::ElementsAre;

class RequestQueueTest : public testing::Test {
 protected:
  // Session 0 stands for the master itself.
  TakenRequest admitted(int64_t session) {
    TakenRequest taken{.tag = {.number = session == 0 ? 0u : 1u},
                       .request = {.session = SessionId(session), .body = state::SetDataRequest{}}};
    queue.admit(taken);
    return taken;
  }
  std::vector<uint64_t> arrivals() {
    std::vector<uint64_t> all;
    while (queue.any_ready()) all.push_back(queue.pop().arrival);
    return all;
  }
  void release(uint64_t ticket) {
    std::function<void()> evaluated;
    ASSERT_TRUE(queue.release(ticket, evaluated));
  }

  env::FakeClock clock;
  RequestQueue queue{clock};
};

TEST_F(RequestQueueTest, M8_TheMastersRequestsGoFirstAndEachKindInOrderOfArrival) {
  for (const int64_t session : {7, 0, 8, 0}) queue.push(admitted(session));
  EXPECT_FALSE(queue.is_next(Priority::master));
  EXPECT_THAT(arrivals(), ElementsAre(2, 4, 1, 3));
  queue.push(admitted(7));
  EXPECT_TRUE(queue.is_next(Priority::master));
  EXPECT_FALSE(queue.is_next(Priority::client));
}

TEST_F(RequestQueueTest, M8_HeldRequestsKeepTheirPlacesInWhateverOrderTheyAreReleased) {
  queue.hold(admitted(7), "");
  queue.hold(admitted(8), "");
  TakenRequest behind = admitted(7);
  ASSERT_TRUE(queue.keep_behind(behind));
  queue.push(admitted(9));
  queue.push(admitted(0));
  release(1);
  release(2);
  EXPECT_THAT(arrivals(), ElementsAre(5, 1, 2, 3, 4));
}

TEST_F(RequestQueueTest, M8_OnlyAnImmediateRequestGoesBeforeAnUnfinishedOne) {
  queue.suspend(admitted(7));
  EXPECT_TRUE(queue.is_next(Priority::immediate));
  EXPECT_FALSE(queue.is_next(Priority::master));
  EXPECT_EQ(queue.resume().arrival, 1u);
  EXPECT_TRUE(queue.is_next(Priority::client));
}

}  // namespace
}  // namespace conclave::replica::request_queue_test
