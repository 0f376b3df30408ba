// The runs of the laboratory (tests/scenarios/lab): each shows what it is there for, whatever the seed.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <iterator>
#include <string>
#include <vector>

#include "sim/scenario/runner/files.h"
#include "sim/scenario/runner/testing/source_directory.h"

namespace conclave::cli::lab {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;

constexpr size_t kNowhere = SIZE_MAX;

// The recording of one run, line by line.
class Recorded {
 public:
  Recorded(const std::string& id, int64_t seed) {
    const fs::path file = fs::path(testing::TempDir()) / ("lab_" + id);
    const auto result = record_scenario(fs::path(source_directory()) / "tests/scenarios/lab" / (id + ".txt"), seed,
                                        consensus::kDefaultEngine, file);
    EXPECT_TRUE(result.passed) << result.message;
    std::ifstream in(file, std::ios::binary);
    for (std::string line; std::getline(in, line);) lines_.push_back(std::move(line));
    fs::remove(file);
  }

  // The first line from `from` on that has all of these parts.
  size_t find(const std::vector<std::string>& parts, size_t from = 0) const {
    for (size_t n = from; n < lines_.size(); ++n) {
      if (std::ranges::all_of(parts, [&](const auto& part) { return lines_[n].contains(part); })) return n;
    }
    return kNowhere;
  }
  size_t count(const std::vector<std::string>& parts, size_t from = 0, size_t to = kNowhere) const {
    size_t found = 0;
    for (size_t n = find(parts, from); n < to; n = find(parts, n + 1)) ++found;
    return found;
  }
  std::vector<double> curve(const std::string& name) const {
    std::vector<double> values;
    const std::string point = "\"point\":\"" + name + "\",\"value\":";
    for (const std::string& line : lines_) {
      if (const size_t at = line.find(point); at != kNowhere)
        values.push_back(std::stod(line.substr(at + point.size())));
    }
    return values;
  }
  // What is sent from one of these lines to the next: when, by whom, to whom and what, without ballots.
  std::vector<std::string> messages_between(const std::vector<std::string>& parts) const {
    std::vector<std::string> found;
    const auto time = [this](size_t line) { return std::stoll(lines_[line].substr(5)); };
    for (size_t from = find(parts), to = find(parts, from + 1); to != kNowhere; from = to, to = find(parts, from + 1)) {
      found.emplace_back();
      for (size_t n = from; n < to; ++n) {
        const size_t begin = lines_[n].find("\"from\""), end = lines_[n].find(",\"text\"");
        if (lines_[n].contains("\"send\"")) {
          found.back() += std::to_string(time(n) - time(from)) + lines_[n].substr(begin, end - begin) + "\n";
        }
      }
    }
    return found;
  }
  // Of the story.
  size_t say(const std::string& title) const {
    const size_t line = find({"\"say\":\"" + title + "\""});
    EXPECT_NE(line, kNowhere) << title;
    return line;
  }

 private:
  std::vector<std::string> lines_;
};

std::string sends(const std::string& from, const std::string& to) {
  return "\"from\":\"" + from + "\",\"to\":\"" + to + "\"";
}
std::string at(const std::string& place) {
  return "\"at\":\"" + place + "\"";
}
std::string is(const std::string& state) {
  return "\"is\":\"" + state;
}

class Lab : public testing::TestWithParam<int64_t> {
 protected:
  static Recorded run(const std::string& id) { return {id, GetParam()}; }
};

INSTANTIATE_TEST_SUITE_P(Seeds, Lab, testing::Values(0, 1, 2));

// All are READY without a coordinator: each asks each, nobody may choose, and the locks stay.
TEST_P(Lab, TwoPhaseCommitBlocks) {
  const Recorded it = run("2pc");
  const size_t crash = it.find({at("coordinator"), "\"mark\":\"kill\""});
  const size_t back = it.find({at("coordinator"), "\"mark\":\"start\""});
  for (const std::string site : {"1", "2"}) {
    EXPECT_LT(it.find({at(site), is("READY"), "\"look\":\"stuck\""}), crash);
    const std::string other = site == "1" ? "2" : "1";
    EXPECT_LT(it.find({sends(site, other), "\"type\":\"ask\""}, crash), back);
    EXPECT_LT(it.find({sends(site, other), "\"type\":\"ready\""}, crash), back);
    EXPECT_EQ(it.count({at(site), "\"is\""}, crash, back), 0u) << "decided alone";
    const std::string lock = "\"lock\":\"data of " + site + "\"";
    EXPECT_EQ(it.count({lock, "\"holder\""}, 0, crash), 1u);
    EXPECT_EQ(it.count({lock}, crash, back), 0u) << "unlocked";
    EXPECT_EQ(it.count({at(site), is("COMMIT")}, back), 1u);
    EXPECT_EQ(it.count({lock}, back), 1u);
  }
}

// Each Prepare makes the other one's Accept fail; it ends when one waits, and what is chosen stays so.
TEST_P(Lab, DuellingProposersEndWhenOneWaits) {
  const Recorded it = run("duel");
  const size_t waits = it.say("P waits");
  for (const std::string proposer : {"P", "Q"}) {
    const std::string other = proposer == "P" ? "Q" : "P";
    const size_t proposes = it.find({at(proposer), is("proposing")});
    const size_t refused = it.find({at(proposer), is("refused")});
    EXPECT_LT(proposes, refused);
    EXPECT_LT(refused, waits);
    EXPECT_LT(it.find({sends(other, "1"), "\"type\":\"Prepare\""}), proposes);
    EXPECT_EQ(it.count({at(proposer), "\"mark\":\"chosen\""}, 0, waits), 0u);
  }
  EXPECT_EQ(it.count({at("Q"), "\"mark\":\"chosen\",\"text\":\"blue\""}, waits), 1u);
  EXPECT_EQ(it.count({at("P"), "\"mark\":\"chosen\",\"text\":\"blue\""}, waits), 1u) << "it wanted red";
}

// All messages arrive, nobody fails, and each round is as the one before, but for its ballots: nothing is ever chosen.
TEST_P(Lab, AScheduleThatNeverEnds) {
  const Recorded it = run("flp");
  EXPECT_EQ(it.count({"\"lost\""}) + it.count({"\"mark\":\"kill\""}) + it.count({"\"found\""}), 0u);
  EXPECT_EQ(it.count({"\"mark\":\"chosen\""}), 0u);
  EXPECT_GT(it.count({at("P"), is("refused")}), 7u);
  EXPECT_GT(it.count({at("Q"), is("refused")}), 7u);
  const std::vector<std::string> rounds = it.messages_between({at("P"), is("asking")});
  ASSERT_GT(rounds.size(), 7u);
  for (size_t n = 3; n < rounds.size(); ++n) EXPECT_EQ(rounds[n], rounds[n - 1]) << n;
}

// One is suspected that lives, and two decide differently; with a true detector they agree.
// An entry is on three disks of five, and another one takes its place everywhere.
TEST_P(Lab, RaftReplacesAnEntryOnAMajority) {
  const Recorded it = run("raft");
  const size_t majority = it.say("v1 is on three disks of five");
  EXPECT_EQ(it.count({"\"entry\":2", "\"text\":\"v1\""}, 0, majority), 3u);
  EXPECT_EQ(it.count({"\"applied\":2"}), 0u) << "it never counts as chosen";
  for (const std::string replica : {"1", "2", "3", "4"}) {
    EXPECT_EQ(it.count({at(replica), "\"entry\":2", "\"ballot\":\"2.5\""}, majority), 1u);
  }
}

// Replica 1 has the longest log, is refused, and loses what was never committed.
TEST_P(Lab, ZabCutsATailOff) {
  const Recorded it = run("zab");
  const size_t refused = it.find({sends("3", "1"), "granted=no"});
  EXPECT_LT(it.find({at("1"), "\"entry\":3"}), refused);
  EXPECT_LT(it.find({at("1"), "\"cut_log\":2"}, refused), it.say("The tail is cut off"));
  EXPECT_EQ(it.count({"\"applied\":3"}), 0u);
}

TEST_P(Lab, FloodingWithAWrongDetector) {
  const Recorded it = run("flood");
  const size_t again = it.say("The same again, with a true detector");
  EXPECT_EQ(it.count({"\"mark\":\"kill\""}), 0u);
  EXPECT_EQ(it.count({"\"mark\":\"suspect\",\"text\":\"1\""}, 0, again), 2u);
  EXPECT_EQ(it.count({at("1"), is("decided amber")}, 0, again), 1u);
  EXPECT_EQ(it.count({is("decided blue")}, 0, again), 2u);
  EXPECT_EQ(it.count({"\"mark\":\"suspect\""}, again), 0u);
  EXPECT_EQ(it.count({is("decided amber")}, again), 3u);
}

TEST_P(Lab, ThreePhaseCommitSplitsWhereTheNetworkParts) {
  const Recorded it = run("3pc");
  EXPECT_EQ(it.count({"\"mark\":\"kill\""}), 0u);
  EXPECT_EQ(it.count({at("1"), is("COMMIT")}), 1u);
  EXPECT_EQ(it.count({at("coordinator"), is("COMMIT")}), 1u);
  EXPECT_EQ(it.count({at("2"), is("ABORT")}), 1u);
  EXPECT_EQ(it.count({"\"found\":\"split"}), 1u);
}

// Participants that ask propose to abort; the first word in the register was commit, and it counts.
TEST_P(Lab, PaxosCommitGoesOn) {
  const Recorded it = run("pc");
  const size_t crash = it.find({at("coordinator"), "\"mark\":\"kill\""});
  EXPECT_EQ(it.count({at("cell"), "\"mark\":\"chosen\",\"text\":\"committed\""}, crash), 1u);
  for (const std::string site : {"1", "2"}) {
    const size_t asks = it.find({sends(site, "cell"), "\"text\":\"propose abort\""}, crash);
    EXPECT_LT(asks, it.find({at(site), is("COMMIT")}, crash));
  }
  EXPECT_EQ(it.count({is("COMMIT")}), 2u) << "without the coordinator";
}

// One failure rolls everybody back to the start; when they have saved together, each goes back once.
TEST_P(Lab, TheDominoEffectOfCheckpoints) {
  const Recorded it = run("domino");
  const size_t together = it.say("Now they save together");
  const size_t line = it.say("Process 1 asks all to save");
  for (const std::string process : {"1", "2", "3"}) {
    EXPECT_GT(it.count({at(process), "\"mark\":\"saved\""}, 0, together), 0u);
    EXPECT_EQ(it.count({at(process), is("back at the start")}, 0, together), 1u);
    EXPECT_EQ(it.count({at(process), "\"mark\":\"saved\""}, together), 1u);
    EXPECT_EQ(it.count({at(process), is("back at")}, line), 1u);
    EXPECT_EQ(it.count({at(process), is("back at checkpoint 1")}, line), 1u);
  }
}

// The curve of the members that ship is near that of theory, and the run shown is one of these groups.
TEST_P(Lab, GossipSpreadsAsTheorySays) {
  const Recorded it = run("gossip");
  EXPECT_EQ(it.count({is("susceptible")}, 0, it.say("One member has news")), 40u);
  EXPECT_GT(it.count({is("infected")}), 30u);
  const std::vector<double> shipped = it.curve("mean of 200 runs"), theory = it.curve("theory");
  ASSERT_GT(theory.size(), 10u);
  ASSERT_EQ(shipped.size(), theory.size());
  ASSERT_EQ(it.curve("this run").size(), theory.size());
  for (size_t round = 0; round < theory.size(); ++round) EXPECT_NEAR(shipped[round], theory[round], 0.06) << round;
}

// The lock stays with its holder when the master dies. The holder stands still, thinks that it has the lock, and is
// refused in the end: lease, lock-delay, next generation, in this order.
TEST_P(Lab, ALockOutlivesItsMaster) {
  const std::string lock = "\"lock\":\"/leader\"";
  const Recorded it = run("failover");
  const size_t dies = it.find({"\"mark\":\"kill\""}, it.find({lock, "\"holder\":\"a\""}));
  const size_t leads = it.find({"\"look\":\"lead\""}, dies);
  const size_t still = it.find({at("a"), "\"look\":\"still\""}, leads);
  const size_t lost = it.find({lock, "lock-delay of 2s: a had it"}, still);
  EXPECT_EQ(it.count({lock}, 0, lost) - it.count({lock, "\"holder\":\"a\""}, 0, lost), 0u) << "it was a's throughout";
  const size_t wrong = it.find({at("a"), "\"look\":\"belief\""}, lost);
  const size_t next = it.find({lock, "\"holder\":\"b\""}, wrong);
  const size_t asks = it.find({sends("a", "store"), "\"type\":\"write\""}, next);
  const size_t no = it.find({"\"to\":\"store\",\"type\":\"no\""}, asks);
  EXPECT_NE(it.find({sends("store", "a"), "\"type\":\"refused\""}, no), kNowhere);
  EXPECT_EQ(it.count({"\"type\":\"done\"", sends("store", "a")}), 1u) << "while it had the lock";
}

}  // namespace
}  // namespace conclave::cli::lab
