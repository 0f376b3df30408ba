#include "group/watch.h"

#include <gtest/gtest.h>
#include <memory>
#include <string>
#include <vector>

namespace conclave::group {
namespace {

// Three members in one place: what one says the others hear at once, unless it is away.
class Watched : public testing::Test {
 protected:
  Watched() {
    View view{.number = 1, .members = {}, .former = {}, .order = 0, .key = {}};
    for (uint64_t id = 0; id < 3; ++id)
      view.members.push_back({.who = {.id = MemberId(id), .name = {}, .address = {}}});
    file_ = view;
    for (uint64_t id = 0; id < 3; ++id) {
      members_.push_back(std::make_unique<Member>(MemberId(id), view));
      watches_.push_back(std::make_unique<Watch>(Timing{}));
      for (uint64_t to = 0; to < 3; ++to) members_[id]->connected(MemberId(to));
    }
  }

  void run(Duration time) {
    for (const Instant end = now_ + time; now_ < end; now_ = now_ + Duration::millis(1)) {
      for (uint64_t id = 0; id < 3; ++id) {
        if (away_[id]) continue;
        watches_[id]->tick(*members_[id], now_);
        Output output = members_[id]->take_output();
        for (Envelope& envelope : output.send) {
          if (away_[envelope.to.value]) continue;
          watches_[envelope.to.value]->heard(MemberId(id), now_);
          members_[envelope.to.value]->receive(MemberId(id), std::move(envelope.message));
        }
        if (output.propose && output.propose->number > file_.number) file_ = *output.propose;
        if (output.propose || output.read) members_[id]->in_file(file_);
      }
    }
  }

  View file_;
  std::vector<std::unique_ptr<Member>> members_;
  std::vector<std::unique_ptr<Watch>> watches_;
  bool away_[3] = {};
  Instant now_{1'000'000};
};

TEST_F(Watched, AtRestNothingChanges) {
  run(Duration::seconds(5));
  EXPECT_EQ(file_.number, 1U);
}

TEST_F(Watched, ASilentMemberIsLeftOutWithinASecond) {
  run(Duration::seconds(1));
  away_[0] = true;
  run(Duration::millis(350));
  EXPECT_EQ(file_.number, 1U);
  run(Duration::millis(300));
  EXPECT_EQ(file_.number, 2U);
  EXPECT_EQ(file_.members.size(), 2U);
  EXPECT_FALSE(members_[1]->stopped());
}

TEST_F(Watched, WhoDidNotRunAccusesNobody) {
  run(Duration::seconds(1));
  now_ = now_ + Duration::seconds(2);
  run(Duration::seconds(1));
  EXPECT_EQ(file_.number, 1U);
}

TEST_F(Watched, AnEndedProcessIsLeftOutAtOnce) {
  run(Duration::seconds(1));
  away_[2] = true;
  for (const size_t id : {0U, 1U}) watches_[id]->refused(MemberId(2));
  run(Duration::millis(3));
  EXPECT_EQ(file_.number, 2U);
}

TEST_F(Watched, OneThatHoldsUpTheOthersIsLeftOut) {
  run(Duration::seconds(1));
  members_[2]->take_more(false);
  const auto send = [&](Duration time) {
    for (; time > Duration(); time = time - Duration::millis(10)) {
      if (members_[1]->unheld_bytes() < kWindowBytes)
        members_[1]->multicast(Order::safe, Blob(std::string(200'000, 'x')));
      run(Duration::millis(10));
    }
  };
  send(Duration::millis(900));
  EXPECT_EQ(file_.number, 1U);
  send(Duration::seconds(1));
  EXPECT_EQ(file_.number, 2U);
  EXPECT_FALSE(file_.place(MemberId(2)));
}

class WatchedHung : public Watched, public testing::WithParamInterface<size_t> {};
INSTANTIATE_TEST_SUITE_P(Places, WatchedHung, testing::Values(0, 1, 2));

TEST_P(WatchedHung, IsExpelledAlthoughOneSmallMessageWaits) {
  const size_t hung = GetParam();
  Member& sender = *members_[(hung + 1) % 3];
  run(Duration::seconds(1));
  members_[hung]->take_more(false);
  sender.multicast(Order::safe, Blob(std::string("x")));
  run(Duration::millis(900));
  EXPECT_EQ(file_.number, 1U);
  run(Duration::millis(300));
  EXPECT_EQ(file_.members.size(), 2U);
  EXPECT_FALSE(file_.place(MemberId(hung)));
  EXPECT_EQ(sender.unheld_bytes(), 0U);
}

TEST_F(Watched, MembersThatAreAllFullExpelNobody) {
  for (const auto& member : members_) member->take_more(false);
  run(Duration::seconds(5));
  EXPECT_EQ(file_.number, 1U);
}

TEST_F(Watched, AHungMemberThatMustStayIsNamed) {
  for (const size_t id : {1U, 2U}) members_[id]->take_more(false);
  run(Duration::seconds(5));
  EXPECT_EQ(file_.members.size(), 2U);
  EXPECT_EQ(watches_[0]->blocker(), MemberId(1));
}

}  // namespace
}  // namespace conclave::group
