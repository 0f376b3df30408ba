// Processes of a flow on threads, with a cell in memory and directories on the disk of this machine.
#include "client/blocking/flow/flow.h"

#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <map>
#include <mutex>
#include <unistd.h>

#include "base/codec/text.h"
#include "client/blocking/flow/replay.h"
#include "client/blocking/testing/blocking.h"

namespace conclave::flow::flow_test {
namespace {

using testing::HasSubstr;

// Sends the sum of all numbers so far.
struct Sum : Process {
  void receive(const Message& message, Context& context) override {
    sum += parse_number<uint64_t>(message.bytes).value_or(0);
    if (prefix == "faulty" && message.bytes == "2") context.send("no name", {});
    context.send(kOutside, prefix + std::to_string(sum));
  }
  Bytes save() override { return std::to_string(sum); }
  void load(BytesView state) override { sum = parse_number<uint64_t>(state).value_or(0); }

  uint64_t sum = 0;
  std::string prefix;  // differs between versions of the program
};

// Gives 1 to `last`, and waits for what comes back.
class Ends : public Outside {
 public:
  std::optional<Bytes> post(uint64_t number) override {
    const std::lock_guard lock(mutex_);
    return number <= last_ ? std::optional(std::to_string(number)) : std::nullopt;
  }
  void take(uint64_t number, BytesView message) override {
    const std::lock_guard lock(mutex_);
    taken_[number] = message;
    changed_.notify_all();
  }
  void begin(std::function<void()> wake) override {
    const std::lock_guard lock(mutex_);
    wake_ = std::move(wake);
  }

  void give(uint64_t last) {
    const std::lock_guard lock(mutex_);
    last_ = last;
    if (wake_) wake_();
  }
  Bytes wait_for(uint64_t number) {
    std::unique_lock lock(mutex_);
    changed_.wait_for(lock, std::chrono::seconds(30), [&] { return taken_.contains(number); });
    return taken_[number];
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  uint64_t last_ = 0;
  std::map<uint64_t, Bytes> taken_;
  std::function<void()> wake_;
};

class FlowTest : public blocking::BlockingTest {
 protected:
  FlowTest() { std::filesystem::remove_all(directory); }
  ~FlowTest() override { std::filesystem::remove_all(directory); }

  std::future<Result<>> start(const blocking::Client& client, Ends& ends, std::stop_token stop,
                              const std::string& prefix = "") {
    return std::async(std::launch::async, [this, &client, &ends, prefix, stop = std::move(stop)] {
      Sum sum;
      sum.prefix = prefix;
      return run(client, "/flows/sums", "sum", sum, {.directory = directory, .outside = &ends, .stop = stop});
    });
  }

  // Leaves a journal that only the faulty version can replay, and an input at which that version fails.
  void run_faulty_version(Ends& ends) {
    auto running = start(*a, ends, {}, "faulty");
    ends.give(1);
    ends.wait_for(1);
    ends.give(2);
    ASSERT_FALSE(running.get());
    EXPECT_THAT(start(*a, ends, {}).get().error().message, HasSubstr("CONCLAVE_FLOW_CHECKPOINT=1"));
  }
  void expect_corrected_version_runs(Ends& ends) {
    std::stop_source stop;
    auto running = start(*a, ends, stop.get_token());
    EXPECT_EQ(ends.wait_for(2), "3");
    stop.request_stop();
    EXPECT_TRUE(running.get());
  }

  const std::string directory = testing::TempDir() + "conclave-flow-" + std::to_string(getpid());
};

TEST_F(FlowTest, GoesOnWhereItWasAfterAStopAndAfterTheEndOfItsSession) {
  Ends ends;
  std::stop_source first;
  auto running = start(*a, ends, first.get_token());
  ends.give(3);
  EXPECT_EQ(ends.wait_for(3), "6");
  on_loop([this] { fake_a->expire(); });
  ends.give(4);
  EXPECT_EQ(ends.wait_for(4), "10");
  first.request_stop();
  EXPECT_TRUE(running.get());

  std::stop_source second;
  running = start(*b, ends, second.get_token());
  ends.give(6);
  EXPECT_EQ(ends.wait_for(6), "21");
  second.request_stop();
  EXPECT_TRUE(running.get());

  // The last life can be replayed, although it has ended with a checkpoint.
  Sum again;
  const auto same = replay({.directory = directory, .until = Index(6)}, "/flows/sums", "sum", again);
  ASSERT_TRUE(same);
  EXPECT_TRUE(*same);
  EXPECT_EQ(again.sum, 15u) << "the beginning is input 1";
  EXPECT_FALSE(replay({.directory = directory, .until = {}}, "/flows/sums", "another", again));
  const auto beyond = replay({.directory = directory, .until = Index(4711)}, "/flows/sums", "sum", again);
  EXPECT_THAT(beyond.value().error().message, HasSubstr("the journal only has inputs 6 to 7"));
}

TEST_F(FlowTest, TheProgramMayBeChangedAfterAnOrderlyStop) {
  Ends ends;
  for (const uint64_t version : {1u, 2u}) {
    std::stop_source stop;
    auto running = start(*a, ends, stop.get_token(), std::to_string(version) + ": ");
    ends.give(version);
    EXPECT_EQ(ends.wait_for(version), version == 1 ? "1: 1" : "2: 3");
    stop.request_stop();
    const auto ended = running.get();
    EXPECT_TRUE(ended) << ended.error().message;
  }
}

TEST_F(FlowTest, AStopBeforeTheCellHasAnsweredTakesTheCheckpointToo) {
  Ends ends;
  run_faulty_version(ends);
  on_loop([this] { fake_b->jeopardize(); });
  std::stop_source stop;
  stop.request_stop();
  EXPECT_TRUE(start(*b, ends, stop.get_token(), "faulty").get());
  on_loop([this] { fake_b->make_safe(); });
  expect_corrected_version_runs(ends);
}

TEST_F(FlowTest, AProgramThatFailsAtAnInputCanTakeTheCheckpointForItsSuccessor) {
  Ends ends;
  const auto take_checkpoint = [&] {
    setenv("CONCLAVE_FLOW_CHECKPOINT", "1", 1);  // NOLINT(concurrency-mt-unsafe): no other thread reads it now
    Result<> taken = start(*a, ends, {}, "faulty").get();
    unsetenv("CONCLAVE_FLOW_CHECKPOINT");  // NOLINT(concurrency-mt-unsafe)
    return taken;
  };
  EXPECT_THAT(take_checkpoint().error().message, HasSubstr("has no journal"));
  run_faulty_version(ends);
  EXPECT_TRUE(take_checkpoint());
  expect_corrected_version_runs(ends);
}

TEST_F(FlowTest, ASecondProcessIsRefused) {
  Ends ends;
  std::stop_source stop;
  auto running = start(*a, ends, stop.get_token());
  ends.give(1);
  ends.wait_for(1);
  const auto second = start(*b, ends, stop.get_token()).get();
  ASSERT_FALSE(second);
  EXPECT_THAT(second.error().message, HasSubstr("in use by another process"));
  stop.request_stop();
  EXPECT_TRUE(running.get());
}

TEST_F(FlowTest, WrongNamesAreToldAtOnce) {
  Sum sum;
  EXPECT_THAT(run(*a, "words", "sum", sum, {.directory = directory}).error().message, HasSubstr("/flows/NAME"));
  EXPECT_THAT(run(*a, "/flows/words", "a.b", sum, {.directory = directory}).error().message,
              HasSubstr("not a valid process name"));
  EXPECT_THAT(run(*a, "/flows/words", "sum", sum, {}).error().message, HasSubstr("directory"));
}

TEST(Replay, IsADirectoryAndANumber) {
  EXPECT_EQ(parse_replay("/a:b:12")->directory, "/a:b");
  EXPECT_EQ(parse_replay("/a:12")->until, Index(12));
  EXPECT_EQ(parse_replay("/a:")->until, Index());
  for (const char* text : {"", "/a", ":1", "/a:x"}) EXPECT_FALSE(parse_replay(text)) << text;
}

}  // namespace
}  // namespace conclave::flow::flow_test
