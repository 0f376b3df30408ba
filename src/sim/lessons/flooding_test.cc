// The promises of flooding consensus, over thousands of runs: messages in any order, and crashes in the middle of
// telling the others. Then what a detector does that is wrong once.
#include "sim/lessons/flooding.h"

#include <algorithm>
#include <gtest/gtest.h>

#include "base/random.h"

namespace conclave::lessons::flooding_test {
namespace {

constexpr uint8_t kProcesses = 4;

class Group {
 public:
  explicit Group(uint64_t seed) : random_(seed) {
    for (uint8_t n = 1; n <= kProcesses; ++n) processes_.emplace_back(Process(n), kProcesses);
    for (uint8_t n = 1; n <= kProcesses; ++n) waiting_.push_back({Process(n), Propose{value_of(n)}});
  }

  static Value value_of(uint8_t n) { return std::string(1, static_cast<char>('a' + n)); }

  // Until nothing is left to happen. At most so many crash, each at a moment of its own.
  void finish(size_t crashes) {
    while (!waiting_.empty()) {
      std::swap(waiting_[random_.below(waiting_.size())], waiting_.back());
      const auto [to, event] = std::move(waiting_.back());
      waiting_.pop_back();
      if (dead_.contains(to)) continue;
      const Flooding::Output output = at(to).step(event);
      if (output.decided) {
        EXPECT_FALSE(decided_.contains(to)) << "FL3";
        decided_[to] = *output.decided;
      }
      const bool crashes_now = dead_.size() < crashes && random_.chance(1, 12);
      for (const FloodingMessage& message : output.send_to_others) {
        for (uint8_t n = 1; n <= kProcesses; ++n) {
          const bool is_lost = crashes_now && random_.chance(1, 2);
          if (Process(n) != to && !is_lost) waiting_.push_back({Process(n), Received{to, message}});
        }
      }
      if (crashes_now) crash(to);
    }
  }
  void crash(Process who) {
    dead_.insert(who);
    for (uint8_t n = 1; n <= kProcesses; ++n) waiting_.push_back({Process(n), TakenForDead{who}});
  }

  Flooding& at(Process process) { return processes_[process.value - 1u]; }
  const std::map<Process, Value>& decided() const { return decided_; }
  const Processes& dead() const { return dead_; }

 private:
  struct Waiting {
    Process to;
    FloodingEvent event;
  };

  Random random_;
  std::vector<Flooding> processes_;
  std::vector<Waiting> waiting_;
  Processes dead_;
  std::map<Process, Value> decided_;
};

TEST(Flooding, FL1ToFL4_AgreesWithATrueDetector) {
  size_t disturbed = 0;
  for (uint64_t seed = 0; seed < 5000; ++seed) {
    Group run(seed);
    run.finish(seed % kProcesses);
    disturbed += run.dead().empty() ? 0 : 1;
    std::set<Value> decisions;
    for (uint8_t n = 1; n <= kProcesses; ++n) {
      if (run.dead().contains(Process(n))) continue;
      ASSERT_TRUE(run.decided().contains(Process(n))) << "FL1, seed " << seed;
      decisions.insert(run.decided().at(Process(n)));
    }
    ASSERT_EQ(decisions.size(), 1u) << "FL4, seed " << seed;
    ASSERT_GE(*decisions.begin(), Group::value_of(1)) << "FL2, seed " << seed;
    ASSERT_LE(*decisions.begin(), Group::value_of(kProcesses)) << "FL2, seed " << seed;
  }
  EXPECT_GT(disturbed, 2000u);
}

TEST(Flooding, WithoutCrashesOneRoundIsEnough) {
  Group run(1);
  run.finish(0);
  for (uint8_t n = 1; n <= kProcesses; ++n) {
    EXPECT_EQ(run.at(Process(n)).round(), 1u);
    EXPECT_EQ(run.at(Process(n)).decision(), Group::value_of(1));
  }
}

// 1 lives, but its messages are slow. It has heard of all; the others go on without it.
TEST(Flooding, FL4_IsBrokenByADetectorThatIsWrong) {
  Flooding one(Process(1), 3), two(Process(2), 3), three(Process(3), 3);
  const auto values_of = [](const Flooding::Output& output) { return output.send_to_others.at(0); };
  const auto a = values_of(one.step(Propose{"a"}));
  const auto b = values_of(two.step(Propose{"b"}));
  const auto c = values_of(three.step(Propose{"c"}));
  EXPECT_FALSE(one.step(Received{Process(2), b}).decided);
  EXPECT_EQ(one.step(Received{Process(3), c}).decided, "a");

  EXPECT_FALSE(two.step(Received{Process(3), c}).decided);
  EXPECT_FALSE(three.step(Received{Process(2), b}).decided);
  const auto from_two = values_of(two.step(TakenForDead{Process(1)}));
  const auto from_three = values_of(three.step(TakenForDead{Process(1)}));
  EXPECT_EQ(two.step(Received{Process(3), from_three}).decided, "b");
  EXPECT_EQ(three.step(Received{Process(2), from_two}).decided, "b");

  EXPECT_FALSE(two.step(Received{Process(1), a}).decided) << "too late";
  EXPECT_FALSE(three.step(Received{Process(1), Decided{"a"}}).decided);
}

}  // namespace
}  // namespace conclave::lessons::flooding_test
