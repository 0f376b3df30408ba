// Every run of small transactions, and the runs that lead to what the protocols are known for.
#include "commit/testing/explorer.h"

#include <cstdio>
#include <gtest/gtest.h>
#include <string>

namespace conclave::commit::testing::explorer_test {
namespace {

Explored run(const Rules& rules) {
  const Explored out = explore(rules);
  std::printf("%s, %u participants, %u crashes%s%s: %zu states\n%s%s", std::string(to_string(rules.protocol)).c_str(),
              rules.participants, rules.crashes, rules.punctual ? ", punctual" : "", rules.may_part ? ", parted" : "",
              out.states, out.blocked.c_str(), out.broken.c_str());
  return out;
}

// As docs/internals/protocols/commit.md shows them: tools/check_docs.py compares.
constexpr std::string_view kBlocked = R"(
// [blocked]
1   coordinator begins: WAIT; sends request to participant 1, participant 2
2   participant 1 gets request from coordinator: READY; sends ready to coordinator
3   participant 2 gets request from coordinator: READY; sends ready to coordinator
4   coordinator crashes
    coordinator WAIT (down), participant 1 READY, participant 2 READY
    blocked: nobody can decide
// [end]
)";
constexpr std::string_view kSplit = R"(
// [split]
1   coordinator begins: WAIT; sends request to participant 1, participant 2
2   participant 1 gets request from coordinator: READY; sends ready to coordinator
3   participant 2 gets request from coordinator: READY; sends ready to coordinator
4   coordinator gets ready from participant 1
5   coordinator gets ready from participant 2: PRECOMMIT; sends precommit to participant 1, participant 2
6   participant 1 gets precommit from coordinator: PRECOMMIT; sends precommitted to coordinator
7   coordinator gets precommitted from participant 1
8   the network parts: participant 2 on the other side
9   participant 2 has waited too long; sends ask to coordinator, participant 1
10  participant 2 has waited too long: ABORT; sends abort to participant 1
11  coordinator has waited too long: COMMIT; sends commit to participant 1, participant 2
    coordinator COMMIT, participant 1 PRECOMMIT, participant 2 ABORT
    split: some commit, some abort
// [end]
)";

std::string marked(const std::string& name, const std::string& found) {
  return "\n// [" + name + "]\n" + found + "// [end]\n";
}

// TP-09: it never splits, but it blocks.
TEST(CommitExplorer, TP09_TwoPhaseCommitBlocks) {
  const Explored found = run({.protocol = Protocol::two_phase, .crashes = 2});
  EXPECT_TRUE(found.complete) << found.broken;
  ASSERT_FALSE(found.blocked.empty());
  EXPECT_EQ(marked("blocked", found.blocked), kBlocked);
}

// TP-10: if time-outs tell the truth, participants decide without the coordinator.
TEST(CommitExplorer, TP10_ThreePhaseCommitNeitherBlocksNorSplitsWhileTimeOutsTellTheTruth) {
  for (const uint8_t participants : {uint8_t{2}, uint8_t{3}}) {
    const Explored found =
        run({.protocol = Protocol::three_phase, .participants = participants, .crashes = 1, .punctual = true});
    EXPECT_TRUE(found.complete) << found.broken;
    EXPECT_EQ(found.blocked, "");
  }
}

TEST(CommitExplorer, TP10_ThreePhaseCommitIsMadeForOneCrashAtATime) {
  const Explored found = run({.protocol = Protocol::three_phase, .crashes = 2, .punctual = true});
  EXPECT_NE(found.broken.find("split"), std::string::npos) << found.broken;
}

TEST(CommitExplorer, TP10_ThreePhaseCommitSplitsWhenTheNetworkParts) {
  const Explored found = run({.protocol = Protocol::three_phase, .crashes = 0, .punctual = true, .may_part = true});
  ASSERT_NE(found.broken.find("split"), std::string::npos) << found.broken;
  EXPECT_EQ(marked("split", found.broken), kSplit);
}

TEST(CommitExplorer, TP10_PaxosCommitNeitherBlocksNorSplits) {
  const Explored found = run({.protocol = Protocol::paxos_commit, .crashes = 2});
  EXPECT_TRUE(found.complete) << found.broken;
  EXPECT_EQ(found.blocked, "");
}

TEST(CommitExplorer, ThreeParticipants) {
  for (const Protocol protocol : {Protocol::two_phase, Protocol::paxos_commit}) {
    const bool blocks = protocol == Protocol::two_phase;  // and has too many states for a test when it is not punctual
    const Explored found = run({.protocol = protocol, .participants = 3, .punctual = blocks});
    EXPECT_TRUE(found.complete) << found.broken;
    EXPECT_EQ(!found.blocked.empty(), blocks);
  }
}

}  // namespace
}  // namespace conclave::commit::testing::explorer_test
