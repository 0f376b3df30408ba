// The promises of checkpoints, over thousands of runs and held against the line that follows from their definition; the
// domino effect, and how coordinated checkpoints end it.
#include "sim/lessons/checkpoints.h"

#include <algorithm>
#include <deque>
#include <gtest/gtest.h>

#include "base/random.h"

namespace conclave::lessons::checkpoints_test {
namespace {

constexpr uint8_t kProcesses = 3;

// All messages that were sent and received, with the intervals of both.
struct Sent {
  Process from, to;
  Interval sent = 0, received = 0;
};

class Group {
 public:
  explicit Group(uint64_t seed) : random_(seed) {
    for (uint8_t n = 1; n <= kProcesses; ++n) processes_.emplace_back(Process(n), kProcesses);
  }

  Checkpoints& at(uint8_t n) { return processes_[n - 1u]; }
  Interval interval(uint8_t n) { return at(n).interval(); }

  void step(uint8_t n, const CheckpointEvent& event) {
    const Checkpoints::Output output = at(n).step(event);
    if (output.go_back) {
      ++times_back_[n];
      const Interval to = *output.go_back;
      std::erase_if(history_, [&](const Sent& it) { return it.to == Process(n) && it.received >= to; });
    }
    for (const Envelope& envelope : output.send) under_way_.push_back({n, envelope});
  }
  // Until all that the processes told each other has arrived, in any order; or so much of it.
  void settle(size_t messages = SIZE_MAX) {
    for (; messages > 0 && !under_way_.empty(); --messages) {
      std::swap(under_way_[random_.below(under_way_.size())], under_way_.back());
      const auto [from, envelope] = under_way_.back();
      under_way_.pop_back();
      step(envelope.to.value, Told{Process(from), envelope.message});
    }
  }
  // What is under way to `n`, which is down.
  void lose(uint8_t n) {
    std::erase_if(under_way_, [n](const auto& it) { return it.second.to == Process(n); });
  }
  void send(uint8_t from, uint8_t to) {
    const auto stamp = at(from).stamp();
    if (!stamp) return;
    history_.push_back({Process(from), Process(to), stamp->interval, interval(to)});
    step(to, Delivered{Process(from), *stamp});
  }
  void work() {
    const auto one = static_cast<uint8_t>(random_.between(1, kProcesses));
    const auto other = static_cast<uint8_t>(one % kProcesses + 1);
    if (random_.chance(1, 4)) return step(one, Save{});
    random_.chance(1, 2) ? send(one, other) : send(other, one);
  }

  // The latest line without a receipt that lacks its send, by trying whatever there is (CK-01).
  std::array<Interval, kProcesses> line_without(uint8_t crashed) {
    std::array<Interval, kProcesses> best{};
    const auto end = [&](uint8_t n) { return n == crashed ? interval(n) : interval(n) + 1; };  // what runs may stay
    for (Interval a = 0; a <= end(1); ++a) {
      for (Interval b = 0; b <= end(2); ++b) {
        for (Interval c = 0; c <= end(3); ++c) {
          const std::array line{a, b, c};  // the first interval of each that is undone
          const bool holds = std::ranges::none_of(history_, [&](const Sent& it) {
            return it.received < line[it.to.value - 1u] && it.sent >= line[it.from.value - 1u];
          });
          if (holds && a + b + c >= best[0] + best[1] + best[2]) best = line;
        }
      }
    }
    return best;
  }

  Random random_;
  std::map<uint8_t, int> times_back_;

 private:
  std::vector<Checkpoints> processes_;
  std::vector<Sent> history_;
  std::vector<std::pair<uint8_t, Envelope>> under_way_;
};

TEST(Checkpoints, CP1AndCP2_AllGoBackToTheLatestConsistentLine) {
  size_t far = 0;
  for (uint64_t seed = 0; seed < 2000; ++seed) {
    Group run(seed);
    for (int crash = 0; crash < 3; ++crash) {
      for (int i = 0; i < 12; ++i) run.work();
      const auto crashed = static_cast<uint8_t>(run.random_.between(1, kProcesses));
      const auto line = run.line_without(crashed);
      std::array<Interval, kProcesses> before{};
      for (uint8_t n = 1; n <= kProcesses; ++n) before[n - 1u] = run.interval(n);
      run.step(crashed, Crashed{});
      run.settle();
      for (uint8_t n = 1; n <= kProcesses; ++n) {
        ASSERT_EQ(run.interval(n), std::min(line[n - 1u], before[n - 1u])) << "process " << int{n} << ", seed " << seed;
        far += run.interval(n) + 1 < before[n - 1u] ? 1 : 0;
      }
    }
  }
  EXPECT_GT(far, 500u);
}

// Each saves what it got before it goes on: so every checkpoint has a receipt that depends on what the next one lost.
TEST(Checkpoints, CK02_OneCrashTakesAllBackToTheStart) {
  Group run(1);
  for (int i = 0; i < 9; ++i) {
    const auto from = static_cast<uint8_t>(i % kProcesses + 1);
    const auto to = static_cast<uint8_t>(from % kProcesses + 1);
    run.send(from, to);
    run.step(to, Save{});
  }
  run.send(1, 2);
  run.step(1, Crashed{});
  run.settle();
  for (uint8_t n = 1; n <= kProcesses; ++n) EXPECT_EQ(run.interval(n), 0u);
  EXPECT_GT(run.times_back_[1], 1);
}

TEST(Checkpoints, CP3_NobodyGoesBehindWhatAllSavedTogether) {
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    Group run(seed);
    for (int i = 0; i < 10; ++i) run.work();
    run.step(1, SaveTogether{});
    run.settle();
    std::array<Interval, kProcesses> line{};
    for (uint8_t n = 1; n <= kProcesses; ++n) line[n - 1u] = run.interval(n);
    for (int i = 0; i < 10; ++i) run.work();
    run.step(static_cast<uint8_t>(run.random_.between(1, kProcesses)), Crashed{});
    run.settle();
    for (uint8_t n = 1; n <= kProcesses; ++n) ASSERT_GE(run.interval(n), line[n - 1u]) << "seed " << seed;
  }
}

TEST(Checkpoints, CK03_NobodySendsUntilAllHaveSaved) {
  Group run(1);
  run.step(1, SaveTogether{});
  EXPECT_FALSE(run.at(1).stamp());
  EXPECT_TRUE(run.at(2).stamp()) << "it has not heard of it";
  run.step(2, Told{Process(1), SaveNow{{.life = 0, .interval = 1}}});
  EXPECT_FALSE(run.at(2).stamp());
  run.settle();
  for (uint8_t n = 1; n <= kProcesses; ++n) EXPECT_TRUE(run.at(n).stamp());
}

// Whoever it is, the one that asked too, and whatever had arrived by then.
TEST(Checkpoints, CP4_ACrashLetsAllGoOn) {
  for (uint64_t seed = 0; seed < 1000; ++seed) {
    Group run(seed);
    run.step(1, SaveTogether{});
    run.settle(run.random_.below(5));
    const auto crashed = static_cast<uint8_t>(run.random_.between(1, kProcesses));
    run.lose(crashed);
    run.step(crashed, Crashed{});
    run.settle();
    for (uint8_t n = 1; n <= kProcesses; ++n)
      ASSERT_TRUE(run.at(n).stamp()) << "process " << int{n} << ", seed " << seed;
  }
}

TEST(Checkpoints, MessagesOfATimeThatIsUndoneAreDropped) {
  Group run(1);
  const Stamp late = *run.at(1).stamp();
  run.step(1, Crashed{});
  run.settle();
  EXPECT_TRUE(run.at(2).step(Delivered{Process(1), late}).drop);
  EXPECT_FALSE(run.at(2).step(Delivered{Process(1), *run.at(1).stamp()}).drop);
}

}  // namespace
}  // namespace conclave::lessons::checkpoints_test
