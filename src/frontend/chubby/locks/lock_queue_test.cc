// Q1 ... Q3: turns at a lock (CH-50).
#include "frontend/chubby/locks/lock_queue.h"

#include <functional>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <utility>

namespace conclave::frontend::chubby {
namespace {

using state::LockHolder;
using state::LockMode;
using testing::ElementsAre;
using testing::IsEmpty;

LockHolder holder(int64_t session) {
  return {SessionId(session), 1};
}

class LockQueueTest : public testing::Test, private LockDesk {
 protected:
  // Calls that were answered since the last look.
  std::vector<uint64_t> offered() { return std::exchange(offered_, {}); }
  enum class Free { nobody, readers, all };
  void set_free(bool is_free) {
    free_for = is_free ? Free::all : Free::nobody;
    queue.lock_changed("/l");
  }
  bool may_try(int64_t session, LockMode mode) { return queue.may_try("/l", holder(session), mode, 99); }
  void drop_late(Instant now) {
    for (Budget budget(1); !queue.drop_late(now, budget);) budget = Budget(1);
  }
  std::vector<Waiter> leave_all(std::string_view path) {
    queue.node_deleted(path);
    std::vector<Waiter> out;
    while (const auto waiter = queue.take_orphan()) out.push_back(*waiter);
    return out;
  }

  LockQueue queue{*this, *std::make_shared<env::Memory>()};
  Free free_for = Free::nobody;

 private:
  bool is_free_for(std::string_view, const Waiter& waiter) const override {
    return free_for == Free::all || (free_for == Free::readers && waiter.mode == LockMode::shared);
  }
  std::optional<Instant> offer(const Waiter& waiter) override {
    offered_.push_back(waiter.call);
    return Instant{10};
  }
  std::vector<uint64_t> offered_;
};

TEST_F(LockQueueTest, Q1_TheFirstIsOfferedTheLockAndTheNextWaits) {
  queue.wait("/l", holder(1), LockMode::exclusive, 11);
  queue.wait("/l", holder(2), LockMode::exclusive, 12);
  EXPECT_THAT(offered(), IsEmpty()) << "it is held";
  set_free(true);
  EXPECT_THAT(offered(), ElementsAre(11));
  EXPECT_EQ(queue.leave("/l", holder(1)), 0u) << "it was answered";
  EXPECT_THAT(offered(), ElementsAre(12));
}

TEST_F(LockQueueTest, Q1_ReadersBehindAReaderAreOfferedItTogether) {
  queue.wait("/l", holder(1), LockMode::shared, 11);
  queue.wait("/l", holder(2), LockMode::shared, 12);
  queue.wait("/l", holder(3), LockMode::exclusive, 13);
  queue.wait("/l", holder(4), LockMode::shared, 14);
  set_free(true);
  EXPECT_THAT(offered(), ElementsAre(11, 12));
}

TEST_F(LockQueueTest, Q1_WhoDidNotGetItKeepsItsPlace) {
  queue.wait("/l", holder(1), LockMode::exclusive, 11);
  queue.wait("/l", holder(2), LockMode::exclusive, 12);
  set_free(true);
  EXPECT_THAT(offered(), ElementsAre(11));
  EXPECT_EQ(queue.wait("/l", holder(1), LockMode::exclusive, 21), 0u) << "it was answered";
  EXPECT_THAT(offered(), ElementsAre(21));
}

TEST_F(LockQueueTest, Q2_OthersAreTurnedAwayWhileOneIsOfferedTheLock) {
  set_free(true);
  queue.wait("/l", holder(1), LockMode::shared, 11);
  EXPECT_FALSE(may_try(2, LockMode::exclusive));
  EXPECT_TRUE(may_try(2, LockMode::shared));
  EXPECT_TRUE(may_try(1, LockMode::shared));
  EXPECT_TRUE(queue.may_try("/other", holder(2), LockMode::exclusive, 99));
}

TEST_F(LockQueueTest, Q2_NobodyOvertakesOneThatWaits) {
  queue.wait("/l", holder(1), LockMode::shared, 11);
  queue.wait("/l", holder(2), LockMode::exclusive, 12);
  queue.wait("/l", holder(3), LockMode::shared, 13);
  EXPECT_TRUE(may_try(1, LockMode::shared)) << "it is the first";
  EXPECT_FALSE(may_try(2, LockMode::exclusive));
  EXPECT_FALSE(may_try(3, LockMode::shared));
  EXPECT_FALSE(may_try(4, LockMode::shared));
}

// Readers that could share the lock with its holder wait behind a writer that cannot. However that one goes, it is
// their turn, and nobody has to say so.
TEST_F(LockQueueTest, Q3_EveryWayToLeaveALineOffersTheLockToWhoIsNext) {
  const std::vector<std::pair<std::string, std::function<void()>>> ways = {
      {"leaves", [&] { queue.leave("/l", holder(1)); }},
      {"cancels", [&] { queue.cancel(SessionId(1), 11); }},
      {"lets its time pass", [&] { drop_late(Instant{10}); }},
      {"becomes a reader", [&] { queue.wait("/l", holder(1), LockMode::shared, 14); }},
  };
  for (const auto& [way, go] : ways) {
    // Only the one that lets its time pass was offered the lock before.
    free_for = way == "lets its time pass" ? Free::all : Free::readers;
    queue.wait("/l", holder(1), LockMode::exclusive, 11);
    queue.wait("/l", holder(2), LockMode::shared, 12);
    queue.wait("/l", holder(3), LockMode::shared, 13);
    offered();
    go();
    EXPECT_THAT(offered(), testing::IsSupersetOf({12, 13})) << way;
    leave_all("/l");
  }
}

TEST_F(LockQueueTest, WhoLetsItsTimePassLosesItsTurn) {
  set_free(true);
  queue.wait("/l", holder(1), LockMode::exclusive, 11);
  queue.wait("/l", holder(2), LockMode::exclusive, 12);
  EXPECT_THAT(offered(), ElementsAre(11));
  drop_late(Instant{9});
  EXPECT_THAT(offered(), IsEmpty());
  drop_late(Instant{10});
  EXPECT_THAT(offered(), ElementsAre(12));
  drop_late(Instant{10});
  EXPECT_EQ(queue.size(), 0u);
}

TEST_F(LockQueueTest, CH_98_WhoCancelsLeaves) {
  queue.wait("/l", holder(1), LockMode::exclusive, 11);
  EXPECT_EQ(queue.cancel(SessionId(2), 11), 0u);
  EXPECT_EQ(queue.size(), 1u);
  EXPECT_EQ(queue.cancel(SessionId(1), 11), 11u);
  EXPECT_EQ(queue.size(), 0u);
}

TEST_F(LockQueueTest, CH_98_WhoCancelsWhatItWasOfferedGivesUpItsTurn) {
  set_free(true);
  queue.wait("/l", holder(1), LockMode::exclusive, 11);
  queue.wait("/l", holder(2), LockMode::exclusive, 12);
  queue.wait("/l", holder(3), LockMode::exclusive, 13);
  offered();
  EXPECT_EQ(queue.cancel(SessionId(1), 11), 0u) << "it was answered";
  EXPECT_THAT(offered(), ElementsAre(12));
  ASSERT_TRUE(queue.may_try("/l", holder(2), LockMode::exclusive, 22));
  EXPECT_EQ(queue.cancel(SessionId(2), 12), 0u) << "it takes the lock by another call";
  EXPECT_THAT(offered(), IsEmpty());
  EXPECT_EQ(queue.cancel(SessionId(2), 22), 0u);
  EXPECT_THAT(offered(), ElementsAre(13));
}

// A client that does so has only itself to blame, and harms nobody else.
TEST_F(LockQueueTest, ANumberThatIsUsedTwiceIsNoHarm) {
  queue.wait("/l", holder(1), LockMode::exclusive, 11);
  queue.wait("/m", holder(1), LockMode::exclusive, 11);
  queue.leave("/m", holder(1));
  EXPECT_EQ(queue.cancel(SessionId(1), 11), 0u);
  queue.wait("/m", holder(1), LockMode::exclusive, 11);
  queue.wait("/l", {SessionId(1), 2}, LockMode::exclusive, 11);
  EXPECT_EQ(leave_all("/l").size(), 2u);
  EXPECT_EQ(queue.cancel(SessionId(1), 11), 0u);
  EXPECT_EQ(leave_all("/m").size(), 1u);
}

TEST_F(LockQueueTest, Q4_ManyReadersAreOfferedTheLockAsTheQueueMovesUp) {
  for (int64_t n = 1; n <= 1000; ++n) queue.wait("/l", holder(n), LockMode::shared, static_cast<uint64_t>(n));
  set_free(true);
  EXPECT_EQ(offered().size(), LockQueue::kWindow);
  EXPECT_TRUE(may_try(1, LockMode::shared));
  EXPECT_FALSE(may_try(1001, LockMode::shared));
  queue.leave("/l", holder(1));
  EXPECT_THAT(offered(), ElementsAre(LockQueue::kWindow + 1));
}

TEST_F(LockQueueTest, WaitersOfADeletedNodeAreNotOfferedTheLockOfItsSuccessor) {
  queue.wait("/l", holder(1), LockMode::exclusive, 11);
  queue.wait("/l", holder(2), LockMode::exclusive, 12);
  queue.node_deleted("/l");
  queue.wait("/l", holder(3), LockMode::exclusive, 13);
  set_free(true);
  EXPECT_EQ(queue.take_orphan().value().call, 11u);
  EXPECT_EQ(queue.take_orphan().value().call, 12u);
  EXPECT_FALSE(queue.take_orphan());
  EXPECT_THAT(offered(), ElementsAre(13));
}

TEST_F(LockQueueTest, AllLeaveWhenTheNodeGoes) {
  queue.wait("/l", holder(1), LockMode::exclusive, 11);
  queue.wait("/l", holder(2), LockMode::exclusive, 12);
  EXPECT_EQ(leave_all("/l").size(), 2u);
  EXPECT_EQ(queue.leave("/l", holder(1)), 0u);
}

}  // namespace
}  // namespace conclave::frontend::chubby
