// One machine, whose driver, disk and neighbours are the test.
#include "flow/machine.h"

#include <gtest/gtest.h>
#include <string>

#include "base/codec/text.h"
#include "flow/line.h"

namespace conclave::flow {
namespace {

// Does what it is told: "b hello" sends `hello` to b, "later hello" rings with it after 10 ms, "draw b" sends a random
// number and the time to b, "save" asks for a checkpoint. It remembers all it was told.
struct Puppet : Process {
  std::string told;
  int calls = 0;  // not a part of its state

  void begin(Context& context) override { context.after(Duration::seconds(1000), "end"); }
  void receive(const Message& message, Context& context) override {
    ++calls;
    told += std::string(message.bytes) + ";";
    std::string_view rest = message.bytes;
    const std::string_view what = take_until(' ', &rest);
    if (what == "save") return context.save();
    if (what == "later") return context.after(Duration::millis(10), Bytes(rest));
    if (what == "large") return context.send(rest, Bytes(kMessageBytesMax + 1, 'x'));
    if (what == "empty") return context.send(rest, {});
    if (what == "count") return context.send("b", std::to_string(calls));
    if (what == "draw") return context.send(rest, std::to_string(context.random()) + std::to_string(context.now_ms()));
    if (!rest.empty()) context.send(what == "out" ? kOutside : what, Bytes(rest));
  }
  Bytes save() override { return told; }
  void load(BytesView state) override { told = state; }
};

constexpr int64_t kNow = 1'000'000;
constexpr int64_t kHourMs = 3'600'000;

// Process a of a flow, and what its disk would have.
struct Subject {
  explicit Subject(Keep keep, uint64_t life = 1, Config with = {})
      : machine(configured(std::move(with), keep, life), puppet) {}

  static Config configured(Config config, Keep keep, uint64_t life) {
    config.name = "a";
    config.address = "a:1";
    config.life = life;
    config.keep = keep;
    config.seed = 42;
    return config;
  }

  template <class... Events>
  Output turn(Events... events) {
    (machine.handle(now_ms, Event(std::move(events))), ...);
    Output output = machine.finish_turn();
    journal.insert(journal.end(), output.log.begin(), output.log.end());
    if (output.propose) record = *output.propose;
    return output;
  }
  // Until it runs, in a new flow.
  void begin() {
    Output output = turn(Chosen{});
    for (const Checkpoint& one : output.save) turn(Saved{one.id});
    output = turn(Chosen{record});
    if (output.load) turn(Loaded{{.id = *output.load, .state = {.name = "a"}, .program = {}}});
    ASSERT_TRUE(machine.is_running());
  }
  Output meet(uint64_t received = 0, uint64_t round = 0) {
    const Hello hello{.from = "b", .to = "a", .life = 1, .era = record.era, .round = round, .received = received};
    return turn(Connected{"b"}, Received{"b", hello});
  }
  Output hear(uint64_t number, const char* text, uint64_t round = 0) {
    return turn(Received{"b", Data{.number = number, .round = round, .bytes = Blob(Bytes(text))}});
  }
  Output post(const char* text) {
    return turn(Posted{.number = machine.posts().counted + 1, .bytes = Blob(Bytes(text))});
  }

  Puppet puppet;
  Machine machine;
  int64_t now_ms = kNow;
  Record record;
  std::vector<Input> journal;
};

template <class Message>
std::vector<Message> all(const Output& output) {
  std::vector<Message> out;
  for (const Envelope& one : output.send) {
    if (const auto* message = std::get_if<Message>(&one.message)) out.push_back(*message);
  }
  return out;
}
std::vector<std::string> texts(const Output& output) {
  std::vector<std::string> out;
  for (const Data& one : all<Data>(output)) out.push_back(std::to_string(one.number) + std::string(one.bytes.view()));
  return out;
}
using Texts = std::vector<std::string>;

// --- kept by `log`

// So nobody depends on a message that can be lost, and nobody is an orphan (ML-02).
TEST(FlowMachine, ML_03_WhatIsSentWaitsUntilItsCauseIsInTheJournal) {
  Subject a(Keep::log);
  a.begin();
  a.meet();
  EXPECT_EQ(texts(a.hear(1, "b one")), Texts());
  EXPECT_EQ(texts(a.hear(2, "b two")), Texts());
  EXPECT_EQ(a.puppet.told, "b one;b two;") << "it is told at once";
  const Output first = a.turn(Synced{a.journal[1].position});
  EXPECT_EQ(texts(first), Texts({"1one"}));
  EXPECT_EQ(all<Acknowledged>(first), (std::vector<Acknowledged>{{.number = 1}}));
  EXPECT_EQ(texts(a.turn(Synced{a.journal[2].position})), Texts({"2two"}));
}

TEST(FlowMachine, L2_WhatIsSentTwiceIsToldOnce) {
  Subject a(Keep::log);
  a.begin();
  a.meet();
  a.hear(1, "x");
  a.turn(Disconnected{"b"});
  const auto hello = all<Hello>(a.meet());
  ASSERT_EQ(hello.size(), 1u);
  EXPECT_EQ(hello[0].received, 1u);
  EXPECT_EQ(hello[0].acknowledged, 0u) << "it is not on the disk yet";
  a.hear(1, "x");
  a.hear(2, "y");
  EXPECT_EQ(a.puppet.told, "x;y;");
  EXPECT_EQ(a.hear(4, "z").disconnect, (std::vector<Name>{"b"}));
}

// The dead one starts alone, and nobody notices more than a pause.
TEST(FlowMachine, CK_04_AfterACrashItGoesOnWhereItWas) {
  Subject a(Keep::log);
  a.begin();
  a.meet();
  a.hear(1, "b one");
  a.hear(2, "draw b");
  a.hear(3, "later b ring");
  const Texts sent = texts(a.turn(Synced{a.journal.back().position}));
  ASSERT_EQ(sent.size(), 2u);

  Subject again(Keep::log, 2);
  for (const Input& input : a.journal) {
    const auto same = again.machine.replay(input);
    ASSERT_TRUE(same) << same.error().message;
  }
  EXPECT_EQ(again.puppet.told, a.puppet.told);
  EXPECT_EQ(again.machine.state(), a.machine.state());
  again.turn(Chosen{a.record});
  again.turn(Chosen{again.record});
  EXPECT_EQ(texts(again.meet(1)), Texts({sent[1]})) << "the rest, with the same number and the same content";
}

TEST(FlowMachine, L4_ACheckpointTakesThePlaceOfTheJournalWhenItIsOnTheDisk) {
  Subject a(Keep::log, 1, {.log_bytes_max = 200});
  a.begin();
  a.meet();
  a.hear(1, "b hello");
  const Output output = a.hear(2, "later b hello");
  ASSERT_EQ(output.save.size(), 1u);
  EXPECT_EQ(output.needed->behind, Index()) << "it may never get there";
  const Checkpoint& checkpoint = output.save[0];
  EXPECT_EQ(checkpoint.state.links.at("b").kept.size(), 1u) << "the receiver does not have it yet";
  a.hear(3, "x");
  const Output saved = a.turn(Saved{checkpoint.id});
  ASSERT_TRUE(saved.needed);
  EXPECT_EQ(*saved.needed, (Needed{.behind = checkpoint.state.position, .checkpoints = {checkpoint.id}}));

  Subject again(Keep::log, 2);
  again.machine.load(checkpoint);
  ASSERT_TRUE(again.machine.replay(a.journal.back()));
  EXPECT_EQ(again.machine.state(), a.machine.state());
  again.turn(Chosen{a.record});
  again.turn(Chosen{again.record});
  EXPECT_EQ(texts(again.meet()), Texts({"1hello"}));
}

TEST(FlowMachine, L4_EmptyInputsCountTowardsACheckpoint) {
  Subject a(Keep::log, 1, {.log_bytes_max = 10'000});
  a.begin();
  size_t checkpoints = 0;
  for (int i = 0; i < 200; ++i) checkpoints += a.post("").save.size();
  EXPECT_EQ(checkpoints, 1u);
}

TEST(FlowMachine, AnOrderlyStopLeavesNothingToReplay) {
  Subject a(Keep::log);
  a.begin();
  a.meet();
  a.hear(1, "b one");
  const Output output = a.turn(Stop{});
  ASSERT_EQ(output.save.size(), 1u);
  a.hear(2, "b two");
  a.post("b three");
  EXPECT_EQ(output.save[0].state.position, a.journal.back().position);
  EXPECT_FALSE(a.machine.has_stopped());
  EXPECT_FALSE(a.turn(Saved{output.save[0].id}).needed) << "the journal stays, for a replay in a debugger";
  EXPECT_TRUE(a.machine.has_stopped());

  Subject again(Keep::log, 2);
  again.machine.load(output.save[0]);
  EXPECT_TRUE(again.turn(Stop{}).save.empty()) << "nothing has happened since";
  EXPECT_TRUE(again.machine.has_stopped());
}

TEST(FlowMachine, AnInvalidMessageEndsTheProcessAndItsCauseIsNotLogged) {
  for (const auto& [order, complaint] : {std::pair("large b", "1048577 bytes"), std::pair("large a", "1048577 bytes"),
                                         std::pair("empty b.c", "invalid process name \"b.c\"")}) {
    Subject a(Keep::log);
    a.begin();
    const Output output = a.post(order);
    ASSERT_TRUE(output.failure) << order;
    EXPECT_TRUE(output.failure->message.contains(complaint)) << output.failure->message;
    EXPECT_EQ(a.journal.size(), 1u);
    EXPECT_TRUE(a.turn(Stop{}).save.empty());
  }
}

// Time and random numbers come from the context; whoever takes something else is found out, and where.
TEST(FlowMachine, ML_01_AReplayThatGoesAnotherWayIsNamed) {
  Subject a(Keep::log);
  a.begin();
  a.meet();
  a.hear(1, "draw b");
  a.hear(2, "count");
  a.hear(3, "x");
  Subject again(Keep::log, 2);
  again.puppet.calls = 7;
  ASSERT_TRUE(again.machine.replay(a.journal[0]));
  EXPECT_FALSE(again.machine.replay(a.journal[2])) << "one is missing";
  ASSERT_TRUE(again.machine.replay(a.journal[1]));
  const auto other = again.machine.replay(a.journal[2]);
  ASSERT_FALSE(other);
  EXPECT_TRUE(other.error().message.starts_with("input 3 of `a`")) << other.error().message;
}

TEST(FlowMachine, ADiskThatHasLostSomethingIsFoundOut) {
  Subject a(Keep::log);
  a.begin();
  EXPECT_TRUE(a.meet(1).failure) << "b has a message that a never sent";
  Subject other(Keep::log);
  other.begin();
  const Hello hello{.from = "b", .to = "a", .life = 1, .forgotten = 3};
  EXPECT_TRUE(other.turn(Connected{"b"}, Received{"b", hello}).failure) << "b cannot send again what a lacks";
}

// --- kept by `line`

// All take a checkpoint in each round, and nobody stops for it.
TEST(FlowMachine, CK_03_AMessageOfALaterRoundIsToldAfterTheCheckpoint) {
  Subject a(Keep::line);
  a.begin();
  a.meet();
  EXPECT_EQ(texts(a.hear(1, "b one")), Texts({"1one"})) << "at once";
  const Output output = a.hear(2, "b two", 1);
  ASSERT_EQ(output.save.size(), 1u);
  EXPECT_EQ(output.save[0].program.view(), "b one;");
  EXPECT_EQ(output.save[0].state.links.at("b").kept.size(), 1u) << "it may still be on its way";
  ASSERT_EQ(all<Data>(output).size(), 1u);
  EXPECT_EQ(all<Data>(output)[0].round, 1u);

  // An acknowledgement, too, says what happened after the other one's checkpoint.
  const Output later = a.turn(Received{"b", Acknowledged{.number = 2, .round = 2}});
  ASSERT_EQ(later.save.size(), 1u);
  EXPECT_EQ(later.save[0].state.links.at("b").kept.size(), 2u);
  EXPECT_TRUE(a.machine.state().links.at("b").kept.empty());
}

TEST(FlowMachine, CK_03_ARoundBeginsWhenSomethingHasHappened) {
  Subject a(Keep::line);
  a.begin();
  a.now_ms += 5000;
  ASSERT_EQ(a.turn(Tick{}).save.size(), 1u) << "it has begun";
  a.now_ms += 5000;
  EXPECT_EQ(a.turn(Tick{}).save.size(), 0u);
  a.hear(1, "x");
  a.turn(Saved{{.era = 0, .number = 1}});
  a.turn(Chosen{a.record});
  EXPECT_EQ(a.record.find("a")->checkpoints.size(), 1u) << "the older one has gone";
  EXPECT_EQ(a.machine.wake_ms(), a.machine.state().alarms.at(1).due_ms) << "and it rests";
}

TEST(FlowMachine, AfterACrashOfAnyAllGoBackToTheLine) {
  Subject a(Keep::line);
  a.begin();
  a.post("out one");
  EXPECT_EQ(a.machine.posts().counted, 1u);
  a.now_ms += 5000;
  const Output round = a.turn(Tick{});
  ASSERT_EQ(round.save.size(), 1u);
  EXPECT_TRUE(round.leave.empty()) << "it could still be undone";
  a.turn(Saved{round.save[0].id});
  const Output line = a.turn(Chosen{a.record});
  ASSERT_EQ(line.leave.size(), 1u);
  EXPECT_EQ(line.leave[0].bytes.view(), "one");
  EXPECT_EQ(a.machine.posts().settled, 1u);
  a.post("out two");

  Record other = a.record;
  ++other.era;
  const Output back = a.turn(Chosen{other});
  EXPECT_EQ(back.load, round.save[0].id);
  a.turn(Loaded{round.save[0]});
  EXPECT_EQ(a.puppet.told, "out one;");
  EXPECT_EQ(a.machine.posts().counted, 1u) << "the source gives it again";
}

TEST(FlowMachine, WhoHasCrashedSendsAllBack) {
  Subject a(Keep::line);
  a.begin();
  Subject again(Keep::line, 2);
  again.turn(Chosen{a.record});
  EXPECT_EQ(again.record.era, a.record.era + 1);
  EXPECT_EQ(again.turn(Chosen{again.record}).load, (CheckpointId{.era = 0, .number = 0}));
}

// A cell that was restored from a backup knows less than the processes do.
TEST(FlowMachine, AnOlderRecordIsReplacedByTheNewest) {
  Subject a(Keep::line);
  a.begin();
  const Record former = a.record;
  a.now_ms += 5000;
  const Output round = a.turn(Tick{});
  ASSERT_EQ(round.save.size(), 1u);
  a.turn(Saved{round.save[0].id});
  a.turn(Chosen{a.record});
  EXPECT_EQ(a.turn(Chosen{former}).propose, a.machine.record());
  EXPECT_NE(a.machine.record(), former);
  EXPECT_EQ(a.turn(Chosen{}).propose, a.machine.record());
  EXPECT_TRUE(a.machine.is_running());

  Record other = a.record;
  other.processes[0].name = "b";
  ++other.era;
  EXPECT_EQ(a.turn(Chosen{other}).failure->kind, ErrorKind::corrupt) << "others went on without it";
}

// It would begin anew in silence.
TEST(FlowMachine, ARecordThatWasRemovedWhileNobodyRanIsMissed) {
  Subject a(Keep::line, 2, {.has_run = true});
  EXPECT_EQ(a.turn(Chosen{}).failure->kind, ErrorKind::corrupt);
}

// --- kept by `own`

TEST(FlowMachine, CK_02_CheckpointsAreTakenWhenTheProgramLikes) {
  Subject a(Keep::own);
  a.begin();
  a.meet();
  const Output first = a.hear(1, "b one");
  EXPECT_EQ(texts(first), Texts({"1one"}));
  EXPECT_TRUE(all<Acknowledged>(first).empty()) << "a may have to ask for it again";
  const Output saved = a.hear(2, "save");
  ASSERT_EQ(saved.save.size(), 1u);
  a.turn(Saved{saved.save[0].id});
  const Output line = a.turn(Chosen{a.record});
  EXPECT_EQ(all<Acknowledged>(line), (std::vector<Acknowledged>{{.number = 2}}));
}

// --- all of them

TEST(FlowMachine, L5_TheNewerProcessOfANameCounts) {
  Subject a(Keep::log);
  a.begin();
  Record record = a.record;
  record.processes.push_back({.name = "b", .life = 5, .address = "b:1", .checkpoints = {}});
  a.turn(Chosen{record});
  const Hello former{.from = "b", .to = "a", .life = 4};
  EXPECT_EQ(a.turn(Connected{"b"}, Received{"b", former}).disconnect, (std::vector<Name>{"b"}));
  record.processes[0].life = 2;
  EXPECT_EQ(a.turn(Chosen{record}).failure->kind, ErrorKind::closed);
  EXPECT_FALSE(a.machine.is_running());
}

TEST(FlowMachine, L6_NothingNewComesInWhileAnybodyKeepsTooMuch) {
  Subject a(Keep::log, 1, {.kept_bytes_max = 10});
  a.begin();
  a.meet();
  EXPECT_TRUE(a.machine.accepts());
  EXPECT_EQ(all<Full>(a.post("b a longer message")), (std::vector<Full>{{.is_full = true}}));
  EXPECT_FALSE(a.machine.accepts());
  a.hear(1, "x");
  EXPECT_EQ(a.puppet.told, "b a longer message;x;") << "messages of the flow are told, or it would stand still";
  a.turn(Synced{a.journal.back().position});
  EXPECT_EQ(all<Full>(a.turn(Received{"b", Acknowledged{.number = 1}})), (std::vector<Full>{{.is_full = false}}));
  EXPECT_TRUE(a.machine.accepts());
  a.turn(Received{"b", Full{.is_full = true}});
  EXPECT_FALSE(a.machine.accepts());
}

TEST(FlowMachine, L6_EmptyMessagesCountToo) {
  Subject a(Keep::log, 1, {.kept_bytes_max = 1000});
  a.begin();
  for (int i = 0; i < 100; ++i) a.post("empty b");
  EXPECT_FALSE(a.machine.accepts());
}

TEST(FlowMachine, AStepOfTheWallClockDoesNotMoveAnAlarm) {
  for (const int64_t step_ms : {-kHourMs, kHourMs}) {
    Subject a(Keep::log);
    a.machine.see_wall_clock(10 * kHourMs);
    a.begin();
    a.post("later ring");
    a.machine.see_wall_clock(10 * kHourMs + step_ms);
    a.now_ms += 9;
    EXPECT_TRUE(a.turn(Tick{}).log.empty()) << step_ms;
    a.now_ms += 1;
    ASSERT_EQ(a.turn(Tick{}).log.size(), 1u) << step_ms;
    EXPECT_EQ(a.journal.back().time_ms, a.now_ms + 10 * kHourMs + (step_ms > 0 ? step_ms : 0));
  }
}

TEST(FlowMachine, AnAlarmRingsAfterARestartWithTheWallClockSetBack) {
  Subject a(Keep::log);
  a.machine.see_wall_clock(kHourMs);
  a.begin();
  a.post("later ring");
  Subject again(Keep::log, 2);
  for (const Input& input : a.journal) ASSERT_TRUE(again.machine.replay(input));
  again.turn(Chosen{a.record});
  again.turn(Chosen{again.record});
  EXPECT_EQ(again.machine.wake_ms(), kNow + 10);
}

TEST(FlowMachine, OneProcessTooManyIsRefusedBeforeItSpoilsTheRecord) {
  Record record;
  for (size_t i = 0; i < kProcessesMax; ++i) record.processes.push_back({.name = "p" + std::to_string(100 + i)});
  const Output output = Subject(Keep::log).turn(Chosen{record});
  ASSERT_TRUE(output.failure);
  EXPECT_EQ(output.failure->kind, ErrorKind::limit);
}

TEST(FlowMachine, TheDiskOfAnotherProcessIsRefused) {
  Subject a(Keep::log);
  a.machine.load({.id = {}, .state = {.name = "b"}, .program = {}});
  EXPECT_EQ(a.turn(Chosen{}).failure->kind, ErrorKind::invalid_argument);
}

TEST(FlowMachine, ADirectoryThatWasLostIsMissed) {
  Subject a(Keep::log, 1, {.place = 7});
  a.begin();
  Subject back(Keep::log, 2, {.place = 7});
  EXPECT_FALSE(back.turn(Chosen{a.record}).failure);
  Subject other(Keep::log, 2, {.place = 8});
  EXPECT_EQ(other.turn(Chosen{a.record}).failure->kind, ErrorKind::corrupt);
}

TEST(FlowMachine, AFlowIsKeptInOneWay) {
  Subject a(Keep::log);
  a.begin();
  Subject b(Keep::line, 2);
  EXPECT_EQ(b.turn(Chosen{a.record}).failure->kind, ErrorKind::invalid_argument);
}

}  // namespace
}  // namespace conclave::flow
