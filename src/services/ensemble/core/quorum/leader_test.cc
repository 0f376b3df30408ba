// A leader and learners of ours, over connections that the test carries: who is followed has a majority with all that
// was decided, and everybody gets the same.
#include "services/ensemble/core/quorum/leader.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wire/apache/testing/recordings.h"

namespace conclave::ensemble::leader_test {
namespace {

using namespace wire::apache;
using testing::ElementsAre;

constexpr Epoch kOne(1), kTwo(2);

Record record(Epoch epoch, uint32_t number) {
  return {.zxid = Zxid(epoch, number), .transaction = std::make_shared<const Bytes>("t" + std::to_string(number))};
}
History history(uint32_t last, Epoch epoch = kOne) {
  return {.accepted = epoch,
          .current = epoch,
          .last_zxid = Zxid(epoch, last),
          .recent = Recent(Zxid(epoch, last)),
          .open = {}};
}

// Brings a list of servers.
Record change(Epoch epoch, uint32_t number) {
  const Zxid zxid(epoch, number);
  Bytes bytes;
  encode(Transaction{.header = {.zxid = zxid, .type = OpCode::reconfig},
                     .body = SetData{.path = "/zookeeper/config", .data = "version=200000001", .version = -1},
                     .digest = {}},
         &bytes);
  return {.zxid = zxid, .transaction = std::make_shared<const Bytes>(std::move(bytes))};
}

struct LeaderTest : ::testing::Test {
  struct Other {
    Learner learner;
    uint64_t steps = 0;
    std::vector<Zxid> got;
    std::vector<DiskStep> disk;
    std::optional<Error> error;
    bool in_step = false, has_disk_time = true;
    int64_t next_leader = 0;  // as it was told with a new list of servers
  };

  void lead(const History& own) {
    leader.emplace(Leader::Settings{.self = 3, .voters = {.all = {1, 2, 3}}, .config = "version=0"}, own);
  }
  Other& join(int64_t server, const History& own, bool observer = false) {
    leader->connect(static_cast<LinkId>(server));
    const Learner::Settings settings{.self = server, .observer = observer, .has_disk = !observer};
    others.erase(server);
    return others.emplace(server, Other{.learner = Learner(settings, own), .got = {}, .disk = {}, .error = {}})
        .first->second;
  }
  // Until nobody has anything to say.
  void settle() {
    for (bool busy = true; busy;) {
      busy = false;
      for (auto& item : leader->take_news()) {
        busy = true;
        if (const auto* tree = std::get_if<NeedsTree>(&item)) {
          wanted_trees.push_back(tree->link);
          const Bytes snap = recording("q08-snap");
          const BytesView whole = BytesView(snap).substr(packet_size(snap).value());
          leader->send_tree(tree->link, whole.substr(0, 100), false);
          if (decided_meanwhile) leader->propose(*decided_meanwhile);
          leader->send_tree(tree->link, whole.substr(100), true);
        }
        if (const auto* done = std::get_if<Record>(&item)) decided.push_back(done->zxid);
        established |= std::holds_alternative<Established>(item);
      }
      if (const auto steps = leader->take_disk(); !steps.empty() && disk_works) {
        busy = true;
        leader->on_disk(leader_steps += steps.size());
      }
      for (auto& [link, bytes] : leader->take_bytes()) {
        busy = true;
        Other& other = others.at(static_cast<int64_t>(link));
        if (other.error) continue;
        if (const auto fed = other.learner.feed(bytes); !fed) other.error = fed.error();
      }
      for (auto& [server, other] : others) busy |= settle(server, other);
    }
  }
  bool settle(int64_t server, Other& other) {
    bool busy = false;
    for (auto& step : other.learner.take_disk()) other.disk.push_back(std::move(step));
    if (other.has_disk_time && other.steps != other.disk.size()) {
      other.learner.on_disk(other.steps = other.disk.size());
      busy = true;
    }
    for (auto& item : other.learner.take_news()) {
      if (const auto* done = std::get_if<Record>(&item)) other.got.push_back(done->zxid);
      if (const auto* servers = std::get_if<NewServers>(&item)) other.next_leader = servers->leader;
      other.in_step |= std::holds_alternative<InStep>(item);
    }
    if (const Bytes bytes = other.learner.take_bytes(); !bytes.empty()) {
      busy = true;
      EXPECT_TRUE(leader->feed(static_cast<LinkId>(server), bytes));
    }
    return busy;
  }

  std::optional<Leader> leader;
  uint64_t leader_steps = 0;
  bool disk_works = true;
  std::map<int64_t, Other> others;
  std::vector<Zxid> decided;
  std::vector<LinkId> wanted_trees;
  std::optional<Record> decided_meanwhile;  // while a tree is sent
  bool established = false;
};

TEST_F(LeaderTest, LeadsWhenAMajorityHasItsHistory) {
  lead(history(5));
  settle();
  EXPECT_FALSE(established);
  const Other& other = join(1, history(5));
  settle();
  EXPECT_TRUE(established);
  EXPECT_TRUE(other.in_step);
  leader->propose(record(kTwo, 1));
  leader->propose(record(kTwo, 2));
  settle();
  EXPECT_THAT(decided, ElementsAre(Zxid(kTwo, 1), Zxid(kTwo, 2)));
  EXPECT_EQ(other.got, decided);
}

TEST_F(LeaderTest, CommitsWhatAMajorityHasOnItsDisks) {
  lead(history(5));
  Other& one = join(1, history(5));
  Other& two = join(2, history(5));
  settle();
  one.has_disk_time = two.has_disk_time = false;
  leader->propose(record(kTwo, 1));
  settle();
  EXPECT_TRUE(decided.empty());
  one.has_disk_time = true;
  settle();
  EXPECT_THAT(decided, ElementsAre(Zxid(kTwo, 1)));
  EXPECT_EQ(two.got, decided) << "whoever is behind hears of it all the same";
}

TEST_F(LeaderTest, WhatItsLogHadAtTheEndIsDecided) {
  History own = history(7);
  own.recent = Recent(Zxid(kOne, 5));
  own.open = {record(kOne, 6), record(kOne, 7)};
  lead(own);
  const Other& other = join(1, history(5));
  settle();
  EXPECT_THAT(decided, ElementsAre(Zxid(kOne, 6), Zxid(kOne, 7)));
  EXPECT_EQ(other.got, decided);
  EXPECT_TRUE(wanted_trees.empty());
}

TEST_F(LeaderTest, GivesWayToWhoeverHasMore) {
  for (const auto& more : {history(6), history(1, kTwo)}) {
    established = false;
    others.clear();
    lead(history(5));
    join(1, more);
    settle();
    EXPECT_TRUE(leader->surpassed());
    EXPECT_FALSE(established);
  }
}

TEST_F(LeaderTest, EachLearnerGetsWhatItMisses) {
  lead(history(24));
  join(1, history(24));
  settle();
  leader->propose(record(kTwo, 1));
  settle();
  Other& late = join(2, history(24));  // misses one
  Other& watcher = join(4, {}, /*observer=*/true);
  settle();
  EXPECT_THAT(late.got, ElementsAre(Zxid(kTwo, 1)));
  EXPECT_THAT(wanted_trees, ElementsAre(4));
  EXPECT_TRUE(late.in_step && watcher.in_step);
  leader->propose(record(kTwo, 2));
  settle();
  EXPECT_EQ(late.got.back(), Zxid(kTwo, 2));
  EXPECT_EQ(watcher.got.back(), Zxid(kTwo, 2));
}

// Behind the tree comes what was proposed while it was sent.
TEST_F(LeaderTest, ATreeInPiecesLacksNothing) {
  lead(history(24));
  join(1, history(24));
  settle();
  decided_meanwhile = record(kTwo, 1);
  const Other& lost = join(2, {});
  settle();
  EXPECT_THAT(wanted_trees, ElementsAre(2));
  EXPECT_TRUE(lost.in_step);
  EXPECT_THAT(decided, ElementsAre(Zxid(kTwo, 1)));
  EXPECT_EQ(lost.got, decided);
}

// Servers that were in step with an epoch without transactions name its begin, where no transaction is.
TEST_F(LeaderTest, TheBeginOfAnEpochIsAPlaceInTheHistory) {
  History own = history(7);
  own.recent = Recent(Zxid(kOne, 5));
  own.recent.add(record(kOne, 6));
  own.recent.add(record(kOne, 7));
  lead(own);
  join(1, history(7));
  settle();
  leader->propose(record(kTwo, 1));
  settle();
  const Other& late = join(2, history(0, kTwo));
  settle();
  EXPECT_THAT(late.got, ElementsAre(Zxid(kTwo, 1)));
  EXPECT_TRUE(wanted_trees.empty());
}

// It had led alone for a moment; the others went on without what only it has (B42).
TEST_F(LeaderTest, WhoIsAheadLaterIsCutBack) {
  lead(history(5));
  join(1, history(5));
  settle();
  Other& ahead = join(2, history(9));
  settle();
  ASSERT_TRUE(ahead.error);
  EXPECT_EQ(ahead.error->kind, ErrorKind::unavailable);
  EXPECT_EQ(std::get<CutBehind>(ahead.disk.back()).last_kept, Zxid(kOne, 5));
}

// ZOOKEEPER-4394: Apache's followers stop at a COMMIT between NEWLEADER and UPTODATE.
TEST_F(LeaderTest, NoCommitComesBeforeUpToDate) {
  lead(history(5));
  join(1, history(5));
  settle();
  Other& slow = join(2, history(5));
  slow.has_disk_time = false;
  settle();
  leader->propose(record(kTwo, 1));
  settle();
  EXPECT_THAT(decided, ElementsAre(Zxid(kTwo, 1)));
  EXPECT_TRUE(slow.got.empty());
  slow.has_disk_time = true;
  settle();
  EXPECT_EQ(slow.got, decided);
}

// A follower comes back while its old connection still stands. What it had acknowledged there it is told to cut off,
// and then gets anew.
TEST_F(LeaderTest, WhatWasAcknowledgedBeforeComingBackDoesNotCount) {
  lead(history(5));
  join(1, history(5));
  settle();
  disk_works = false;
  leader->propose(record(kTwo, 1));
  settle();
  leader->connect(9);
  Bytes info;
  encode(LearnerInfo{.server = 1}, &info);
  ASSERT_TRUE(leader->feed(9, info));
  (void)leader->take_bytes();
  leader->on_disk(leader_steps + 1);
  settle();
  EXPECT_TRUE(decided.empty());
}

TEST_F(LeaderTest, ASyncIsAnsweredBehindWhatCameBeforeIt) {
  lead(history(5));
  join(1, history(5));
  settle();
  disk_works = false;
  leader->propose(record(kTwo, 1));
  leader->answer_sync(1);
  for (auto& [link, bytes] : leader->take_bytes()) {
    EXPECT_EQ(bytes.find(recording("q26-sync-answer")), Bytes::npos);
  }
}

TEST_F(LeaderTest, ANewListIsDecidedByTheVotersOfBoth) {
  lead(history(5));
  const Other& old = join(1, history(5));
  Other& newcomer = join(4, history(5));
  settle();
  newcomer.has_disk_time = false;
  Voters both{.all = {1, 2, 3}};
  both.next.push_back({.all = {3, 4}});
  leader->know(both, "version=200000001", 0);
  leader->propose(change(kTwo, 1));
  settle();
  EXPECT_TRUE(decided.empty()) << "1 and 3 are a majority of the old list alone";
  newcomer.has_disk_time = true;
  settle();
  EXPECT_THAT(decided, ElementsAre(Zxid(kTwo, 1)));
  EXPECT_EQ(old.next_leader, 3);
  EXPECT_EQ(newcomer.next_leader, 3);
  EXPECT_FALSE(leader->has_resigned());
}

TEST_F(LeaderTest, WhoIsLeftOutDecidesNothingMore) {
  lead(history(5));
  Other& behind = join(1, history(5));
  const Other& ahead = join(2, history(5));
  settle();
  Voters both{.all = {1, 2, 3}};
  both.next.push_back({.all = {1, 2}});
  leader->know(both, "version=200000001", 0);
  behind.has_disk_time = false;
  leader->propose(change(kTwo, 1));
  leader->propose(record(kTwo, 2));
  settle();
  behind.has_disk_time = true;
  settle();
  EXPECT_THAT(decided, ElementsAre(Zxid(kTwo, 1)));
  EXPECT_TRUE(leader->has_resigned());
  EXPECT_EQ(behind.next_leader, 2) << "it has more of the log";
  EXPECT_EQ(ahead.next_leader, 2);
}

TEST_F(LeaderTest, WhatLearnersMayNotSayEndsTheirConnection) {
  lead(history(5));
  for (const auto& wrong : {QuorumMessage(Ack{Zxid(kOne, 1)}), QuorumMessage(EpochProof{}), QuorumMessage(UpToDate{}),
                            QuorumMessage(ForwardedRequest{}), QuorumMessage(LearnerInfo{.protocol = 1})}) {
    leader->connect(9);
    Bytes bytes;
    encode(wrong, &bytes);
    EXPECT_FALSE(leader->feed(9, bytes));
    leader->disconnect(9);
  }
}

}  // namespace
}  // namespace conclave::ensemble::leader_test
