// Whole processes of a flow in virtual time, each on a machine of its own that crashes.
#include "client/flow/driver.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <map>

#include "base/codec/text.h"
#include "client/chubby/fake.h"
#include "client/flow/lifecycle.h"
#include "client/flow/seat.h"
#include "sim/world/world.h"

namespace conclave::flow::driver_test {
namespace {

constexpr const char* kFlow = "/flows/sums";
constexpr uint64_t kPosts = 300;

// `a` hands numbers to `b` and `c` in turns, which pass on their squares, and `d` adds up.
class Program final : public Process {
 public:
  explicit Program(Name name) : name_(std::move(name)) {}

  void receive(const Message& message, Context& context) override {
    const uint64_t number = parse_number<uint64_t>(message.bytes).value_or(0);
    ++count_;
    sum_ += number;
    if (name_ == "a") {
      context.send(number % 2 == 0 ? "b" : "c", Bytes(message.bytes));
    } else if (name_ != "d") {
      context.send("d", std::to_string(number * number));
    } else if (count_ == kPosts) {
      context.send(kOutside, std::to_string(sum_));
    }
  }
  Bytes save() override { return std::to_string(count_) + " " + std::to_string(sum_); }
  void load(BytesView state) override {
    count_ = parse_number<uint64_t>(take_until(' ', &state)).value_or(0);
    sum_ = parse_number<uint64_t>(state).value_or(0);
  }

 private:
  const Name name_;
  uint64_t count_ = 0;
  uint64_t sum_ = 0;
};

struct Source final : Outside {
  std::optional<Bytes> post(uint64_t number) override {
    if (on_post) on_post();
    if (number > there) return std::nullopt;
    last = number;
    return std::to_string(number);
  }
  void settled(uint64_t /*number*/) override {
    if (last_when_settled == 0) last_when_settled = last;
  }
  std::function<void()> on_post;
  uint64_t there = 0;
  uint64_t last = 0;
  uint64_t last_when_settled = 0;  // for the first time
};
struct Sink final : Outside {
  void take(uint64_t number, BytesView message) override { taken[number] = message; }
  std::map<uint64_t, Bytes> taken;
};

// A life of a process.
class Runner final : Cell {
 public:
  struct Options {
    Name name;
    std::string address;
    std::string network;
    Keep keep = Keep::log;
    Outside* outside = nullptr;
  };
  Runner(const env::World& world, chubby::LockService& service, const Options& options,
         std::vector<std::string>& failures, std::vector<std::string>& warnings)
      : program_(options.name),
        lifecycle_({.world = world,
                    .cell = *this,
                    .program = program_,
                    .outside = options.outside,
                    .wake = [] {},
                    .ended =
                        [&failures, name = options.name](const Result<Lifecycle::End>& how) {
                          if (!how) failures.push_back(name + ": " + how.error().message);
                        },
                    .undeliverable = [&warnings](const std::string& why) { warnings.push_back(why); }},
                   {.flow = kFlow,
                    .config = {.name = options.name,
                               .keep = options.keep,
                               .checkpoint_every = Duration::millis(100),
                               .log_bytes_max = 2000},
                    .address = options.address,
                    .network = options.network}),
        seat_(service,
              {.flow = kFlow,
               .name = options.name,
               .place = lifecycle_.open().value(),
               .where = "there",
               .network = options.network},
              {.taken = [this](const Result<uint64_t>& life) { lifecycle_.on_taken(life); },
               .lost = [this] { lifecycle_.on_lost(); },
               .record = [this](const chubby::Outcome<chubby::Contents>& there) { lifecycle_.on_record(there); }}) {
    seat_.take();
  }

 private:
  void read() override { seat_.read(); }
  void write(Bytes record, uint64_t over) override { seat_.write(std::move(record), over); }
  void check(std::string sequencer, std::move_only_function<void(bool)> done) override {
    seat_.check(sequencer, std::move(done));
  }
  void network_of(Name name, uint64_t life, std::move_only_function<void(std::string)> done) override {
    seat_.network_of(name, life, std::move(done));
  }

  Program program_;
  Lifecycle lifecycle_;
  Seat seat_;
};

class DriverTest : public testing::TestWithParam<Keep> {
 protected:
  static constexpr uint16_t kPort = 7400;

  ~DriverTest() override {
    for (uint32_t host = 1; host <= 4; ++host) world.host(host).crash();
    world.run_for(Duration::millis(1));  // the processes go before the sessions
  }
  // On host 1 to 4, again after each crash. The session of a life that has ended stays, with its lock.
  void boot(uint32_t host, const Name& name, std::string address = "") {
    if (address.empty()) address = env::to_string(sim::World::address(host, kPort));
    world.host(host).boot([this, host, name, address](const env::World& env) {
      sessions.push_back(std::make_unique<chubby::Fake>(cell, env.executor));
      return std::make_shared<Runner>(env, *sessions.back(),
                                      Runner::Options{.name = name,
                                                      .address = address,
                                                      .network = std::to_string(host),
                                                      .keep = GetParam(),
                                                      .outside = name == "a"   ? static_cast<Outside*>(&source)
                                                                 : name == "d" ? &sink
                                                                               : nullptr},
                                      failures, warnings);
    });
  }

  void remove_record() {
    chubby::Fake other(cell, world.host(5).env().executor);
    bool is_removed = false;
    other.open(kFlow, {.mode = {.write = true}}, [&](const chubby::Outcome<chubby::Opened>& opened) {
      other.remove(opened->handle, [&](const chubby::Outcome<void>& removed) { is_removed = removed.has_value(); });
    });
    EXPECT_TRUE(world.run_until([&] { return is_removed; }, Duration::seconds(1)));
  }

  sim::World world{7};
  chubby::FakeCell cell;
  std::vector<std::unique_ptr<chubby::Fake>> sessions;
  Source source;
  Sink sink;
  std::vector<std::string> failures, warnings;
};

TEST_P(DriverTest, TheResultIsRightWhoeverCrashes) {
  for (uint32_t host = 1; host <= 4; ++host) boot(host, Name(1, static_cast<char>('a' + host - 1)));
  constexpr int kCrashes = 40;
  for (int crash = 0; crash < kCrashes; ++crash) {
    source.there += kPosts / kCrashes;
    world.run_for(Duration::millis(static_cast<int64_t>(world.random().below(400))));
    const auto host = static_cast<uint32_t>(1 + world.random().below(4));
    world.host(host).crash(world.random().below(2) == 0 ? sim::Crash::power_cut : sim::Crash::kill);
    world.run_for(Duration::millis(static_cast<int64_t>(world.random().below(100))));
    world.host(host).restart();
  }
  source.there = kPosts;
  EXPECT_TRUE(world.run_until([this] { return !sink.taken.empty(); }, Duration::seconds(60)));
  constexpr uint64_t kSum = kPosts * (kPosts + 1) * (2 * kPosts + 1) / 6;
  EXPECT_THAT(sink.taken, testing::ElementsAre(testing::Pair(1, std::to_string(kSum))));
  EXPECT_THAT(failures, testing::IsEmpty());
}

// The first one to write it draws another key.
TEST_P(DriverTest, TheRecordMayBeRemovedWhileTheFlowRuns) {
  for (uint32_t host = 1; host <= 4; ++host) boot(host, Name(1, static_cast<char>('a' + host - 1)));
  source.there = kPosts / 2;
  world.run_for(Duration::seconds(1));
  remove_record();
  world.run_for(Duration::seconds(1));
  EXPECT_TRUE(cell.contents(kFlow));
  world.host(2).crash();
  world.host(2).restart();
  source.there = kPosts;
  EXPECT_TRUE(world.run_until([this] { return !sink.taken.empty(); }, Duration::seconds(60)));
  EXPECT_THAT(failures, testing::IsEmpty());
}

// A journal has all that there was. Without one nobody knows which checkpoints fit together.
TEST_P(DriverTest, WithoutARecordNobodyBeginsAnewInSilence) {
  boot(1, "a");
  source.there = 1;
  world.run_for(Duration::seconds(1));
  world.host(1).crash();
  remove_record();
  world.host(1).restart();
  world.run_for(Duration::seconds(1));
  const auto complains =
      testing::ElementsAre(testing::HasSubstr("does not list the process `a`, although the process has run"));
  EXPECT_THAT(failures, testing::Conditional(GetParam() == Keep::log, testing::IsEmpty(), complains));
}

TEST_P(DriverTest, ASlowProgramIsNotToldAllBeforeAnythingElseHappens) {
  source.there = kPosts;
  source.on_post = [this] { world.host(1).jump_clock(Duration::millis(20)); };
  world.host(1).set_slow(Duration::millis(1), Duration::millis(1));
  boot(1, "a");
  EXPECT_TRUE(world.run_until([this] { return source.last_when_settled > 0; }, Duration::seconds(10)));
  EXPECT_LT(source.last_when_settled, kPosts);
}

TEST_P(DriverTest, TheFlowContinuesWhenTheWallClockIsSetBack) {
  for (uint32_t host = 1; host <= 4; ++host) boot(host, Name(1, static_cast<char>('a' + host - 1)));
  source.there = kPosts / 2;
  world.run_for(Duration::seconds(1));
  for (uint32_t host = 1; host <= 4; ++host) world.host(host).jump_wall_clock(Duration::seconds(-3600));
  source.there = kPosts;
  EXPECT_TRUE(world.run_until([this] { return !sink.taken.empty(); }, Duration::seconds(5)));
}

// `a` sends to `b` and `c`, and never accepts a connection, so its own address does not matter.
TEST_P(DriverTest, MessagesForALoopbackAddressOfAnotherMachineAreAnError) {
  boot(1, "a", "127.0.0.1:0");
  boot(2, "b", "127.0.0.1:0");
  boot(3, "c");
  boot(4, "d", "0.0.0.0:0");
  world.run_for(Reachability::kTimeout * 2);
  EXPECT_THAT(failures, testing::IsEmpty()) << "processes that exchange no messages need no connection";
  source.there = 2;
  world.run_for(Reachability::kTimeout * 2);
  EXPECT_THAT(failures, testing::UnorderedElementsAre(testing::ContainsRegex("^a: .*`b` listens on 127.0.0.1:"),
                                                      testing::ContainsRegex("^c: .*`d` listens on 0.0.0.0:")));
}

TEST_P(DriverTest, ACutBetweenRunningProcessesIsReportedOnceAndRetried) {
  world.cut(1, 2);
  boot(1, "a");
  boot(2, "b");
  boot(3, "c");
  boot(4, "d");
  source.there = kPosts;
  world.run_for(Reachability::kTimeout * 3);
  EXPECT_THAT(warnings, testing::ElementsAre(testing::HasSubstr("`a` has no connection to `b` at ")));
  world.end_faults();
  EXPECT_TRUE(world.run_until([this] { return !sink.taken.empty(); }, Duration::seconds(60)));
  EXPECT_THAT(failures, testing::IsEmpty());
}

// As after a reboot, which makes the machine look like another one.
TEST_P(DriverTest, TheLockOfAKilledProcessOnAnotherMachineIsNoError) {
  boot(1, "b", "127.0.0.1:0");
  world.run_for(Duration::seconds(1));
  world.host(1).crash();
  source.there = 2;
  boot(2, "a", "127.0.0.1:0");
  world.run_for(Duration::seconds(12));
  sessions.front()->expire();
  world.run_for(Reachability::kTimeout * 2);
  EXPECT_THAT(failures, testing::IsEmpty());
}

INSTANTIATE_TEST_SUITE_P(All, DriverTest, testing::Values(Keep::log, Keep::line, Keep::own),
                         [](const auto& one) { return std::string(to_string(one.param)); });

}  // namespace
}  // namespace conclave::flow::driver_test
