// The format of scenarios, its errors, and what no script may hide.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sstream>

#include "sim/scenario/command.h"
#include "sim/scenario/interpreter.h"

namespace conclave::sim::scenario {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// What the script prints, step by step; or the error.
std::vector<Output> outputs(std::string_view text) {
  const auto script = parse_script(text);
  if (!script) return {{"error: " + script.error().message}};
  const auto result = run(*script);
  if (!result) return {{"error: " + result.error().message}};
  std::vector<Output> out;
  for (const Step& step : result->steps) out.push_back(step.output);
  return out;
}

std::string error_of(std::string_view text) {
  const auto out = outputs(text);
  return out.at(0).at(0).starts_with("error: ") ? out[0][0] : "no error";
}

TEST(Script, IsWrittenAsItWasRead) {
  const std::string text = "# why\n\nengine\n----\nok\n\n# more\nstate\n  # within\nstate\n----\na\nb\n\n# after\n";
  const auto script = parse_script(text);
  ASSERT_TRUE(script);
  ASSERT_EQ(script->steps.size(), 2u);
  EXPECT_EQ(script->steps[0].output_line, 5u);
  EXPECT_THAT(script->steps[1].output, ElementsAre("a", "b"));
  EXPECT_EQ(to_text(*script), text);
}

TEST(Script, MayHaveTabsIndentationAndComments) {
  const auto plain = outputs("cell\nclient a\na create /x #1\nat 1s kill 2\nrun 2s\ncheck\n----\n");
  EXPECT_THAT(plain.at(0), testing::Contains(HasSubstr("create /x \"#1\"")));
  EXPECT_EQ(outputs("  cell\t\n\t# why\n\tclient\ta #one\n a create /x #1 # data\nat  1s\tkill 2 # at=once\nrun "
                    "2s\ncheck\n ----\n"),
            plain);
  EXPECT_EQ(headline(*parse_script("  title\tIssue #5\n  # Why?\n", Outputs::optional)).text, "Why?");
}

TEST(Script, ErrorsNameTheLine) {
  EXPECT_EQ(parse_script("----\n").error().message, "line 1: ---- without a command");
  EXPECT_EQ(parse_script("engine\n\nstate\n----\n").error().message, "line 2: the commands before it have no ----");
  EXPECT_EQ(parse_script("engine\nstate").error().message, "line 2: the last commands have no ----");
}

TEST(Script, DifferencesHavePlaceAndLines) {
  const auto expected = parse_script("engine\nstate\n----\na\nb\nc\n\nstate\n----\nx\n");
  auto actual = *expected;
  actual.steps[0].output = {"a", "new", "c"};
  EXPECT_EQ(difference("f.txt", *expected, actual), "f.txt:4: state\n      a\n    - b\n    + new\n      c\n");
  EXPECT_EQ(difference("f.txt", *expected, *expected), "");
}

TEST(Engines, AreNamedByTheScriptOrLeftOpen) {
  const auto is_for_raft = [](std::string_view text) {
    return is_for(*parse_script(text), consensus::EngineKind::raft);
  };
  EXPECT_TRUE(is_for_raft("cell\ncheck\n----\n"));
  EXPECT_TRUE(is_for_raft("engines paxos raft\ncell\ncheck\n----\n"));
  EXPECT_FALSE(is_for_raft("engines paxos\ncell\ncheck\n----\n"));
  EXPECT_FALSE(is_for_raft("cell engine=raft\ncheck\n----\n")) << "as it is written it runs on Raft already";
  EXPECT_FALSE(is_for_raft("engine raft\n----\n"));
  EXPECT_TRUE(is_for_raft("for n in 1..2\nquiet cell seed=$n\ncheck\nend\n----\n"));
  EXPECT_THAT(error_of("engines paxos viewstamped\ncell\ncheck\n----\n"), HasSubstr("line 1"));
  EXPECT_THAT(error_of("engines\ncell\ncheck\n----\n"), HasSubstr("engines: which?"));
  EXPECT_THAT(error_of("engine\nengines paxos\n----\n"), HasSubstr("before anything else"));
}

TEST(CommandLine, WordsAndSettings) {
  Command command("client a set /x=1 v version=3 limit=2s");
  EXPECT_TRUE(command.take("client"));
  EXPECT_EQ(command.word(), "a");
  EXPECT_FALSE(command.take("get"));
  EXPECT_EQ(command.word(), "set");
  EXPECT_EQ(command.word(), "/x=1");
  EXPECT_EQ(command.number("version", -1), 3);
  EXPECT_EQ(command.number("absent", -1), -1);
  EXPECT_EQ(command.finished().error().message, "\"v\" is one word too many");
  command.word();
  EXPECT_EQ(command.finished().error().message, "there is no setting \"limit\" here");
  EXPECT_EQ(command.duration("limit", {}), Duration::seconds(2));
  EXPECT_TRUE(command.finished());
  EXPECT_THAT(*parse_numbers("2..4,9"), ElementsAre(2, 3, 4, 9));
  EXPECT_EQ(parse_numbers("4..2").error().message, "\"4..2\" goes backwards");
  EXPECT_EQ(parse_numbers("1,x").error().message, "\"x\" is not a whole number");
}

TEST(Interpreter, ErrorsOfCommandsNameTheLine) {
  EXPECT_THAT(error_of("state\n----\n"), HasSubstr("line 1: "));
  EXPECT_THAT(error_of("engine\nstate\nfly\n----\n"), HasSubstr("line 3: engines know no command \"fly\""));
  EXPECT_THAT(error_of("engine replicas=9\n----\n"), HasSubstr("line 1: replicas: 2 to 5"));
  EXPECT_THAT(error_of("cell replicas=9\n----\n"), HasSubstr("line 1: replicas 9: out of bounds"));
  EXPECT_THAT(error_of("cell\nuntil serving limits=1s\n----\n"), HasSubstr("no setting \"limits\" here"));
  EXPECT_THAT(error_of("cell\na get /x\n----\n"), HasSubstr("cells know no command \"a\""));
  EXPECT_THAT(error_of("cell\nclient a\na fly /x\n----\n"), HasSubstr("line 3: clients know no request \"fly\""));
  EXPECT_THAT(error_of("cell\ndisk 1 fail sync with=luck\n----\n"), HasSubstr("with=luck: expected eio"));
  EXPECT_THAT(error_of("cell\ndisk 1 lose x\n----\n"), HasSubstr("does not run"));
  EXPECT_THAT(error_of("cell\nkill 1\ndisk 1 lose x\n----\n"), HasSubstr("there is no file \"x...\""));
  EXPECT_THAT(error_of("cell\ndisk 1 flip newest:journal/ text=no\n----\n"), HasSubstr("does not hold \"no\""));
  EXPECT_THAT(error_of("for n in 1..2\n  engine\n----\n"), HasSubstr("for without end"));
  EXPECT_THAT(error_of("for n in 1..2\n  engine\n  fly\nend\n----\n"), HasSubstr("line 3: engines know no"));
}

TEST(Interpreter, CommandsThatCannotBeAreRefused) {
  const auto refused = [](const std::string& commands) { return error_of("cell\n" + commands + "\ncheck\n----\n"); };
  EXPECT_THAT(refused("clock 1 ppm=-1000000"), HasSubstr("ppm: from"));
  EXPECT_THAT(refused("half-open 1-1"), HasSubstr("\"1-1\" is no link"));
  EXPECT_THAT(refused("kill 1..4"), HasSubstr("\"4\" is no replica"));
  EXPECT_THAT(refused("client a\nstop a"), HasSubstr("a cannot be asked to stop"));
  EXPECT_THAT(refused("power-cut 1 torn=3"), HasSubstr("torn: 512 or 4096"));
  EXPECT_THAT(refused("power-cut 1 survive=101"), HasSubstr("survive: from 0 to 100"));
  EXPECT_THAT(refused("disk 1 flip newest:journal/ at=5 bits=0"), HasSubstr("bits: from 1"));
  EXPECT_THAT(refused("disk 1 fail read with=lie"), HasSubstr("write, sync and sync-directory alone"));
  EXPECT_THAT(refused("disk 1 fail sync with=misdirect"), HasSubstr("read and write alone"));
  EXPECT_THAT(refused("until"), HasSubstr("until what?"));
  for (const std::string name : {"run", "disk", "master", "serving", "say", "title", "at"}) {
    EXPECT_THAT(refused("client " + name), HasSubstr("\"" + name + "\" means something else in scripts"));
  }
  for (const std::string name : {"1", "A"}) EXPECT_THAT(refused("client " + name), HasSubstr("small letters"));
  EXPECT_THAT(refused("client a\nclient a"), HasSubstr("there is a client a"));
  EXPECT_THAT(refused("client a\na create /x version=3"), HasSubstr("no setting \"version\" here"));
  EXPECT_THAT(refused("client a\na create /x size=-1"), HasSubstr("at most 1 MiB"));
  EXPECT_THAT(refused("client a\na multi"), HasSubstr("multi: of what?"));
}

// A step that cannot be taken is told like a broken promise: what follows may still show why.
TEST(Interpreter, WhatDoesNotComeAboutIsNoErrorOfTheScript) {
  const auto out = outputs("engine\ndeliver 1->2\nrestart 1\nwritten 1\n----\n").at(0);
  ASSERT_EQ(out.size(), 3u);
  for (const std::string& line : out) EXPECT_THAT(line, testing::StartsWith("NOT possible: "));
}

TEST(Interpreter, ACellHasToBeChecked) {
  EXPECT_THAT(error_of("cell\nrun 1s\n----\n"), HasSubstr("a cell ends with \"check\""));
  EXPECT_THAT(error_of("cell\ncheck\nrun 1s\nengine\n----\n"), HasSubstr("a cell ends with \"check\""));
  EXPECT_THAT(outputs("cell\ncheck\n----\n").at(0).at(0), HasSubstr("ok: 0 operations"));
}

TEST(Interpreter, WhoeverWatchesNeedsNeitherOutputsNorACheck) {
  const auto script = parse_script("title One\ncell\n\nrun 1s", Outputs::optional);
  ASSERT_TRUE(script) << script.error().message;
  EXPECT_EQ(script->steps.size(), 2u);
  EXPECT_EQ(headline(*script).title, "One");
  recording::Recording recording;
  EXPECT_TRUE(run(*script, {.recording = &recording}));
  EXPECT_FALSE(run(*script));
}

TEST(Interpreter, EqualOutputsOfALoopAreShownOnce) {
  const auto out = outputs("for n in 2..4\n  engine replicas=$n\n  quiet timeout 1\n  tick 1\nend\n----\n");
  EXPECT_THAT(out, ElementsAre(ElementsAre("n = 2..4:", HasSubstr("nothing changes"))));
}

TEST(Interpreter, EqualScriptsPrintTheSame) {
  const std::string_view script =
      "cell replicas=5 seed=9 clients=3\nrun 1s\nkill master\nrun 5s\nstart *\nload ends\nuntil agreed\nstatus\n"
      "check\n----\n";
  EXPECT_EQ(outputs(script), outputs(script));
  EXPECT_GT(outputs(script).at(0).size(), 5u);
}

// What was waited for and did not come is told in spite of "quiet", and so is what is wrong.
TEST(Interpreter, QuietHidesNothingThatIsWrong) {
  const auto out = outputs("cell replicas=2\nkill *\nquiet until serving within=1s\nquiet check\n----\n");
  EXPECT_THAT(out, ElementsAre(ElementsAre("NOT serving within 1s")));
}

// Each world has a time of its own; a recording has one.
TEST(Interpreter, ARecordingOfSeveralWorldsNeverGoesBackInTime) {
  const auto script = parse_script(
      "engine\ntimeout 1\nsay Once\n\ncell\nisolate 1\nrun 1s\nsay Twice\n\ncell\nrun 1s\n\ncommit\nrun 1s\nsay "
      "More\n\n"
      "engine\ntimeout 2\n",
      Outputs::optional);
  ASSERT_TRUE(script) << script.error().message;
  recording::Recording recording;
  const auto ran = run(*script, {.recording = &recording});
  ASSERT_TRUE(ran) << ran.error().message;
  std::istringstream text(recording.text());
  std::string line;
  std::getline(text, line);
  int64_t before = 0;
  while (std::getline(text, line)) {
    const int64_t time = std::stoll(line.substr(line.find(':') + 1));
    ASSERT_GE(time, before) << line;
    before = time;
  }
  EXPECT_GT(before, 3'000'000);
}

// What happened, event by event; `story` follows the line that begins the cell.
std::vector<std::string> recorded(const std::string& story) {
  recording::Recording recording;
  const auto script = parse_script("cell lock-service=on\n" + story + "check\n----\n");
  EXPECT_TRUE(run(*script, {.recording = &recording}));
  std::istringstream text(recording.text());
  std::vector<std::string> lines;
  for (std::string line; std::getline(text, line);) lines.push_back(line);
  lines.erase(lines.begin());  // the head
  return lines;
}

TEST(Faults, ARunIsTheSameUpToTheFaultThatIsAdded) {
  const std::string story = "program a\na acquire /x\nrun 2s\n";
  const auto before = recorded(story), after = recorded("at 1.5s kill master\nat 1.8s start *\n" + story);
  const auto [end, other] = std::ranges::mismatch(before, after);
  ASSERT_NE(other, after.end());
  EXPECT_GT(end - before.begin(), 500);
  EXPECT_THAT(*other, HasSubstr("\"at\":\"1\",\"mark\":\"kill\""));
  EXPECT_EQ(std::ranges::count_if(after, [](const auto& line) { return line.contains("\"mark\":\"start\""); }), 1);
}

TEST(Faults, ThoseThatCannotStrikeAreTold) {
  const auto told = [](const std::string& fault) {
    return outputs("cell\n" + fault + "\nrun 1s\ncheck\n----\n").at(0).at(0);
  };
  EXPECT_EQ(told("at 10ms start 2"), "NOT possible: start 2: 2 runs");
  EXPECT_EQ(told("at 2s kill 2"), "NOT possible: kill 2: the scenario ends before");
  EXPECT_EQ(told("start 2"), "NOT possible: start 2: 2 runs");
  EXPECT_THAT(error_of("cell\nat 1s status\ncheck\n----\n"), HasSubstr("what is done to a machine"));
  EXPECT_THAT(error_of("cell\nrun 1s\nat 1s kill 1\ncheck\n----\n"), HasSubstr("line 3: at 1s: that time has passed"));
}

std::string in_laboratory(std::string_view text) {
  recording::Recording recording;
  const auto ran = run(*parse_script(text, Outputs::optional), {.recording = &recording, .goes_on = true});
  return ran ? recording.text() : "error: " + ran.error().message;
}

TEST(Faults, OneThatDerailsAStoryDoesNotStopTheClock) {
  const std::string text = in_laboratory(
      "title T\ncell lock-service=on\nat 0us pause 3\nat 100ms kill a\nprogram a\nprogram b\na acquire /x\nask b "
      "acquire /x\n"
      "run 200ms\na release /x\nsay Never\n");
  EXPECT_THAT(text, testing::ContainsRegex("story_ends.*\"holder\":\"b\""));
  EXPECT_THAT(text, testing::Not(testing::AnyOf(HasSubstr("Never"), HasSubstr("\"found\""))));
}

TEST(Faults, BareEnginesElectAnotherLeaderWithoutTheScript) {
  for (const std::string fault : {"kill", "isolate"}) {
    const std::string text = in_laboratory("title T\nengine raft\nat 0us " + fault +
                                           " 1\ntimeout 1\nsettle\nsay Led\npropose 1\nsay Never\n");
    EXPECT_THAT(text, testing::ContainsRegex("story_ends.*\"at\":\"[23]\",\"is\":\"leader\"")) << fault;
    EXPECT_THAT(text, testing::Not(HasSubstr("Never")));
  }
}

TEST(Operator, WritesAndChangesTheMembers) {
  const auto out = outputs(
      "cell spares=1\nadd 4\nrun 1s\nremove 3\nrun 1s\nkill 2,3\nwrite 4\nrun 1s\ndrop 1->4 1s\nwrite 1\nrun "
      "100ms\ncheck\n----\n");
  EXPECT_THAT(out.at(0), ElementsAre("4: v1 committed", HasSubstr("ok: ")));
}

TEST(Programs, AStoreTakesWritesUnderItsLockAlone) {
  const auto out = outputs(
      "cell lock-service=on\nprogram a\nprogram store behind=/x\na write store\na acquire /y\na write store\n"
      "a acquire /x\na write store\na release /x\na write store\nstore acquire /x\nstore write a\ncheck\n----\n");
  EXPECT_THAT(
      out.at(0),
      ElementsAre("a: write store -> refused: without the lock /x", HasSubstr("a: acquire /y -> generation"),
                  "a: write store -> refused: without the lock /x", HasSubstr("a: acquire /x -> generation"),
                  "a: write store -> done", "a: release /x -> ok",
                  "a: write store -> refused: the lock has another holder, or none",
                  HasSubstr("store: acquire /x -> generation"),
                  "store: write a -> refused: it has no data that a lock guards", HasSubstr("ok: 0 operations")));
  EXPECT_THAT(error_of("cell\nprogram a\ncheck\n----\n"), HasSubstr("begin with \"cell lock-service=on\""));
}

}  // namespace
}  // namespace conclave::sim::scenario
