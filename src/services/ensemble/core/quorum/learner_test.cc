// A learner hears what a leader of ZooKeeper 3.8.0 said to its own, and says what that one said.
#include "services/ensemble/core/quorum/learner.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wire/apache/testing/recordings.h"

namespace conclave::ensemble::learner_test {
namespace {

using namespace wire::apache;

constexpr Epoch kOne(1);

struct LearnerTest : ::testing::Test {
  void connect(const Learner::Settings& settings, const History& history) {
    learner.emplace(settings, history);
    gather();
  }
  void hear(BytesView bytes) {
    const auto fed = learner->feed(bytes);
    ASSERT_TRUE(fed) << fed.error().message;
    gather();
  }
  void hear(const QuorumMessage& message) {
    Bytes bytes;
    encode(message, &bytes);
    hear(bytes);
  }
  void gather() {
    said += learner->take_bytes();
    for (auto& step : learner->take_disk()) disk.push_back(std::move(step));
    for (auto& item : learner->take_news()) news.push_back(std::move(item));
  }
  void sync() {
    learner->on_disk(disk.size());
    gather();
  }
  template <class Item>
  size_t count(const auto& items) const {
    return static_cast<size_t>(
        std::ranges::count_if(items, [](const auto& item) { return std::holds_alternative<Item>(item); }));
  }
  static Bytes bytes_of(const QuorumMessage& message) {
    Bytes bytes;
    encode(message, &bytes);
    return bytes;
  }

  std::optional<Learner> learner;
  Bytes said;
  std::vector<DiskStep> disk;
  std::vector<News> news;
};

History up_to(uint32_t last) {
  return {
      .accepted = kOne, .current = kOne, .last_zxid = Zxid(kOne, last), .recent = Recent(Zxid(kOne, last)), .open = {}};
}
const History kSixth = up_to(6);

TEST_F(LearnerTest, WhoMissedTransactionsGetsThem) {
  const Bytes heard = recording("x02-join-diff-to-learner");
  for (const size_t piece : {1u, 7u, 100u, 10'000u}) {
    said.clear(), disk.clear(), news.clear();
    connect({.self = 1}, kSixth);
    for (size_t at = 0; at < heard.size(); at += piece) {
      hear(BytesView(heard).substr(at, piece));
      sync();
    }
    EXPECT_EQ(said, recording("x01-join-diff-to-leader") + bytes_of(Ack{Zxid(kOne, 0)})) << "the last one comes again";
    EXPECT_EQ(count<Record>(disk), 5u);
    EXPECT_EQ(count<EnterEpoch>(disk), 1u);
    ASSERT_EQ(count<Record>(news), 5u);
    EXPECT_EQ(std::get<Record>(news.front()).zxid, Zxid(kOne, 7));
    EXPECT_TRUE(std::holds_alternative<InStep>(news.back()));
    EXPECT_TRUE(learner->is_in_step());
  }
}

TEST_F(LearnerTest, NothingIsClaimedBeforeItIsOnTheDisk) {  // B39
  const Bytes heard = recording("x02-join-diff-to-learner");
  connect({.self = 1}, kSixth);
  hear(BytesView(heard).substr(0, heard.size() - bytes_of(UpToDate{}).size()));
  const Bytes claimed = recording("x01-join-diff-to-leader");
  const size_t before = claimed.size() - bytes_of(Ack{}).size();
  EXPECT_EQ(said, claimed.substr(0, before));
  ASSERT_TRUE(std::holds_alternative<EnterEpoch>(disk.back())) << "behind all transactions";
  learner->on_disk(disk.size() - 1);
  hear(Ping{Zxid(kOne, 11)});
  EXPECT_EQ(said, claimed.substr(0, before)) << "a leader that waits for the ACK bears nothing else";
  sync();
  EXPECT_EQ(said, claimed);
}

TEST_F(LearnerTest, WhoIsAheadGoesBack) {
  connect({.self = 3}, up_to(12));
  const Bytes heard = recording("x04-join-trunc-to-learner");
  const auto fed = learner->feed(heard);
  ASSERT_FALSE(fed);
  EXPECT_EQ(fed.error().kind, ErrorKind::unavailable) << "the state has to be loaded anew";
  gather();
  EXPECT_EQ(std::get<CutBehind>(disk.back()).last_kept, Zxid(kOne, 11));
  EXPECT_EQ(count<EnterEpoch>(disk), 0u);
}

// What is cut off was never in the tree: nothing has to be loaded.
TEST_F(LearnerTest, WhatWasOpenIsGivenUp) {
  History ahead = up_to(10);
  for (const uint32_t number : {11u, 12u}) {
    ahead.last_zxid = Zxid(kOne, number);
    ahead.open.push_back({.zxid = Zxid(kOne, number), .transaction = std::make_shared<const Bytes>("t")});
  }
  connect({.self = 3}, ahead);
  hear(recording("x04-join-trunc-to-learner"));
  sync();
  EXPECT_EQ(std::get<CutBehind>(disk[1]).last_kept, Zxid(kOne, 11));
  ASSERT_EQ(count<Record>(news), 1u);
  EXPECT_EQ(std::get<Record>(news.front()).zxid, Zxid(kOne, 11));
  EXPECT_TRUE(learner->is_in_step());
}

TEST_F(LearnerTest, WhatWasDecidedIsNotCutOff) {
  History ahead = up_to(12);
  ahead.decided = Zxid(kOne, 12);
  connect({.self = 3}, ahead);
  const auto fed = learner->feed(recording("x04-join-trunc-to-learner"));
  ASSERT_FALSE(fed);
  EXPECT_EQ(fed.error().kind, ErrorKind::corrupt);
  gather();
  EXPECT_EQ(count<CutBehind>(disk), 0u);
}

TEST_F(LearnerTest, WhoHasNothingGetsTheTree) {
  connect({.self = 4, .observer = true, .has_disk = false}, {});
  EXPECT_EQ(said, recording("q02-observerinfo"));
  hear(recording("q03-leaderinfo"));
  hear(recording("q08-snap"));
  hear(recording("p01-createsession"));  // in the tree already
  hear(Commit{Zxid(kOne, 1)});
  const Bytes inform = recording("p22-inform");
  hear(inform);
  EXPECT_TRUE(news.empty()) << "the tree is not the leader's yet";
  hear(recording("q09-newleader"));
  ASSERT_EQ(news.size(), 2u);
  EXPECT_TRUE(std::get<NextServers>(news.front()).config.ends_with("version=0"));
  const auto& state = *std::get<NewState>(news.back()).state;
  EXPECT_EQ(state.last_zxid, Zxid(kOne, 25));
  EXPECT_TRUE(state.tree.nodes().contains("/L"));
  EXPECT_EQ(state.tree.sessions().size(), 1u);
  hear(recording("q11-uptodate"));
  EXPECT_TRUE(std::holds_alternative<InStep>(news.back()));
  EXPECT_TRUE(disk.empty());
}

TEST_F(LearnerTest, AFollowerAcknowledgesWhatIsOnItsDiskAndTakesWhatIsCommitted) {
  connect({.self = 1}, up_to(0));
  hear(recording("q03-leaderinfo"));
  hear(Diff{Zxid(kOne, 0)});
  hear(recording("p01-createsession"));  // open when it joined
  hear(recording("q09-newleader"));
  hear(recording("q11-uptodate"));
  sync();
  said.clear(), news.clear();
  hear(recording("p02-create"));
  EXPECT_TRUE(said.empty());
  sync();
  EXPECT_EQ(said, recording("p20-ack"));
  EXPECT_TRUE(news.empty());
  hear(Commit{Zxid(kOne, 1)});
  hear(recording("p21-commit"));
  EXPECT_EQ(count<Record>(news), 2u);
  EXPECT_FALSE(learner->feed(bytes_of(Commit{Zxid(kOne, 4)}))) << "nothing is open";
}

// What was open when the leader was lost belongs to the next one's history if that says so.
TEST_F(LearnerTest, WhatWasOpenIsDecidedByTheNextLeader) {
  History history = kSixth;
  history.open.push_back({.zxid = Zxid(kOne, 6), .transaction = std::make_shared<const Bytes>("six")});
  connect({.self = 1}, history);
  EXPECT_EQ(learner->take_open().size(), 1u) << "nobody has said anything";
  connect({.self = 1}, history);
  hear(recording("q03-leaderinfo"));
  hear(recording("q06-diff"));
  ASSERT_EQ(news.size(), 1u);
  EXPECT_EQ(std::get<Record>(news.front()).zxid, Zxid(kOne, 6));
  EXPECT_TRUE(learner->take_open().empty());
}

TEST_F(LearnerTest, HolesInTheHistoryOfALeaderAreNoticed) {
  connect({.self = 1}, kSixth);
  hear(recording("q03-leaderinfo"));
  hear(recording("q06-diff"));
  Bytes bytes;
  encode(Proposal{.zxid = Zxid(kOne, 8), .transaction = "eight"}, &bytes);
  const auto fed = learner->feed(bytes);
  ASSERT_FALSE(fed);
  EXPECT_EQ(fed.error().kind, ErrorKind::corrupt) << "come back for the whole tree";
}

TEST_F(LearnerTest, AnEarlierEpochThanWasPromisedIsRefused) {
  connect({.self = 1}, {.accepted = Epoch(2), .current = kOne, .last_zxid = Zxid(kOne, 6)});
  EXPECT_FALSE(learner->feed(recording("q03-leaderinfo")));
}

TEST_F(LearnerTest, SignsOfLifeGoWithTheAnswerToAPing) {
  connect({.self = 1}, kSixth);
  hear(recording("x02-join-diff-to-learner"));
  sync();
  said.clear();
  learner->touch(SessionId(0x10000041c290000), 10'000);
  hear(Ping{Zxid(kOne, 9)});
  EXPECT_EQ(said, recording("q14-ping-answer-touch"));
  said.clear();
  hear(recording("q12-ping"));
  EXPECT_EQ(said, recording("q13-ping-answer-empty"));
}

}  // namespace
}  // namespace conclave::ensemble::learner_test
