#include "group/feed/listener.h"

#include <algorithm>
#include <deque>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/random.h"

namespace conclave::group::feed {
namespace {

constexpr MemberId kHead{1000};

// The head of a group and those that listen, on a network that carries datagrams to all and loses some.
class Listening : public testing::Test {
 protected:
  static constexpr Duration kTravel = Duration::millis(1);

  void start(size_t listeners, uint32_t lost_percent) {
    lost_percent_ = lost_percent;
    options_.datagrams = true;
    view_.number = 1;
    view_.members.push_back({.who = {.id = kHead, .name = "head", .address = {}}});
    head_ = std::make_unique<Parent>(kHead, options_, 0, 1);
    head_->begin(view_);
    head_->set_source(true);
    for (uint64_t id = 0; id < listeners; ++id) {
      const Identity who{.id = MemberId(id), .name = {}, .address = fmt::format("host{}:1", id)};
      // The first ones listen to the head, each of the others to one of those.
      const size_t children = options_.children_max;
      const MemberId parent = id < children ? kHead : MemberId(id / children - 1);
      listeners_.push_back(std::make_unique<Listener>(who, parent, options_, view_, 0, id + 7));
      Parent& at = parent == kHead ? *head_ : listeners_[parent.value]->as_parent();
      at.receive(who.id, Listen{.who = who, .has = 0, .by_datagrams = true});
    }
    heard_.resize(listeners);
  }

  void say(const std::string& text) { head_->add({.sender = kHead, .view = view_.number, .content = Blob(text)}); }
  // All that is due up to then, a millisecond after the other.
  void run(Duration time) {
    for (const Instant end = now_ + time; now_ < end; now_ = now_ + kTravel) {
      std::vector<std::pair<MemberId, Message>> told = std::exchange(told_, {});
      std::vector<std::pair<MemberId, Envelope>> sent = std::exchange(sent_, {});
      for (const auto& [from, message] : told) tell(from, message);
      for (const auto& [from, envelope] : sent) deliver(from, envelope);
      Output output;
      Instant next = now_ + kTravel;
      head_->take_output(now_, &output, &next);
      put(kHead, output);
      for (size_t id = 0; id < listeners_.size(); ++id) {
        Listener::Output mine = listeners_[id]->take_output(now_);
        for (const auto& it : mine.deliver) {
          if (const auto* heard = std::get_if<Listener::Heard>(&it)) heard_[id] += heard->message.content.view();
        }
        put(MemberId(id), mine);
      }
    }
  }
  uint64_t complaints() const {
    uint64_t all = 0;
    for (const auto& listener : listeners_) all += listener->complaints();
    return all;
  }

  Options options_;
  View view_;
  Instant now_{0};
  std::unique_ptr<Parent> head_;
  std::vector<std::unique_ptr<Listener>> listeners_;
  std::vector<std::string> heard_;
  uint32_t lost_percent_ = 0;

 private:
  void put(MemberId from, Output& output) {
    for (Message& message : output.tell) told_.emplace_back(from, std::move(message));
    for (Envelope& envelope : output.send) sent_.emplace_back(from, std::move(envelope));
  }
  void tell(MemberId from, const Message& message) {
    const auto* stretch = std::get_if<Stretch>(&message);
    const auto* complaint = std::get_if<Complaint>(&message);
    if (from != kHead) {
      if (stretch != nullptr) head_->receive(*stretch);
      if (complaint != nullptr) head_->receive(now_, *complaint);
    }
    for (size_t id = 0; id < listeners_.size(); ++id) {
      if (MemberId(id) == from || random_.below(100) < lost_percent_) continue;
      if (stretch != nullptr) listeners_[id]->receive(now_, *stretch);
      if (complaint != nullptr) listeners_[id]->receive(now_, from, *complaint);
    }
  }
  void deliver(MemberId from, const Envelope& envelope) {
    if (const auto* complaint = std::get_if<Complaint>(&envelope.message)) {
      Parent& parent = envelope.to == kHead ? *head_ : listeners_[envelope.to.value]->as_parent();
      parent.mend(from, *complaint);
    }
    if (envelope.to == kHead) return;
    if (const auto* stretch = std::get_if<Stretch>(&envelope.message))
      listeners_[envelope.to.value]->receive(now_, *stretch);
    if (const auto* began = std::get_if<Began>(&envelope.message)) listeners_[envelope.to.value]->receive(*began);
  }

  Random random_{5};
  std::vector<std::pair<MemberId, Message>> told_;
  std::vector<std::pair<MemberId, Envelope>> sent_;
};

TEST_F(Listening, RM_02_WithoutLossesNobodySaysAnything) {
  start(50, 0);
  for (int i = 0; i < 100; ++i) {
    say(fmt::format("{},", i));
    run(Duration::millis(2));
  }
  run(Duration::millis(10));
  EXPECT_EQ(complaints(), 0U);
  for (const std::string& heard : heard_) EXPECT_EQ(heard, heard_[0]);
  EXPECT_TRUE(heard_[0].ends_with(",99,"));
}

TEST_F(Listening, RM_02_WhatIsLostIsRepeated) {
  start(50, 10);
  std::string all;
  for (int i = 0; i < 300; ++i) {
    all += fmt::format("{},", i);
    say(fmt::format("{},", i));
    run(Duration::millis(1));
  }
  run(Duration::seconds(3));
  for (const std::string& heard : heard_) EXPECT_EQ(heard, all);
}

TEST_F(Listening, RM_03_OneComplaintSilencesTheOthers) {
  start(200, 0);
  lost_percent_ = 100;
  say("a");
  run(Duration::millis(2));
  lost_percent_ = 0;
  say("b");
  run(Duration::millis(30));
  for (const std::string& heard : heard_) ASSERT_EQ(heard, "ab");
  EXPECT_GT(complaints(), 0U);
  EXPECT_LT(complaints(), 80U);  // those that had begun before they could hear of the first
}

TEST_F(Listening, WithoutDatagramsAGapIsReportedToTheParent) {
  Listener listener({}, kHead, Options{}, view_, 0, 1);
  listener.receive(now_, Stretch{.first = 3, .messages = {}});
  const Listener::Output output = listener.take_output(now_ + Duration::seconds(1));
  EXPECT_TRUE(output.tell.empty());
  ASSERT_EQ(output.send.size(), 1U);
  EXPECT_EQ(output.send[0].to, kHead);
}

TEST_F(Listening, AMessageOfAnOlderViewIsIgnored) {
  view_.number = 5;
  Listener listener({}, kHead, Options{}, view_, 0, 1);
  listener.receive(now_, Stretch{.first = 1, .messages = {{.sender = kHead, .view = 3, .content = {}}}});
  EXPECT_EQ(listener.last(), 0U);
}

TEST_F(Listening, RM_04_AParentHasFewChildrenAndNamesThemToOthers) {
  start(16, 0);
  const Identity late{.id = MemberId(99), .name = {}, .address = "late:1"};
  head_->receive(late.id, Listen{.who = late, .has = 0, .by_datagrams = false});
  Output output;
  Instant next = now_;
  head_->take_output(now_, &output, &next);
  const auto answer = std::ranges::find(output.send, late.id, &Envelope::to);
  ASSERT_NE(answer, output.send.end());
  EXPECT_EQ(std::get<Full>(answer->message).children.size(), 16U);
}

TEST_F(Listening, RM_04_AListenerMendsWhatItsChildrenMiss) {
  start(17, 0);
  for (int i = 0; i < 5; ++i) say("x");
  run(Duration::millis(5));
  Parent& parent = listeners_[0]->as_parent();
  EXPECT_EQ(parent.children(), std::vector{MemberId(16)});
  parent.mend(MemberId(16), Complaint{.from = MemberId(16), .parent = MemberId(0), .first = 2, .last = 4});
  Output output;
  Instant next = now_;
  parent.take_output(now_, &output, &next);
  ASSERT_EQ(output.send.size(), 1U);
  EXPECT_EQ(output.send[0].to, MemberId(16));
  EXPECT_EQ(std::get<Stretch>(output.send[0].message).messages.size(), 3U);
}

}  // namespace
}  // namespace conclave::group::feed
