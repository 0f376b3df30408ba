// Servers that elect among themselves, with messages that arrive one after the other: who is followed, and by whom.
#include "services/ensemble/core/election/election.h"

#include <algorithm>
#include <deque>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <map>
#include <set>

#include "base/random.h"

namespace conclave::ensemble::election_test {
namespace {

using testing::Optional;

struct Server {
  int64_t zxid = 0;
  int64_t epoch = 0;
  bool leads = true;
};

class Servers {
 public:
  explicit Servers(std::map<int64_t, Server> servers, std::vector<int64_t> observers = {})
      : servers_(std::move(servers)), observers_(std::move(observers)) {
    std::vector<int64_t> voters;
    voters.reserve(servers_.size());
    for (const auto& [number, server] : servers_) voters.push_back(number);
    for (const auto& [number, server] : servers_) make(number, voters, server.leads);
    for (const int64_t number : observers_) make(number, voters, false);
  }

  void look(int64_t number) {
    const Server& server = servers_[number];
    elections_.at(number).look(server.zxid, server.epoch, now_);
  }
  void look_all() {
    for (auto& [number, election] : elections_) look(number);
  }
  void lose(int64_t number) { elections_.erase(number); }

  // Time passes, and what is sent arrives, in an order of `random` between different servers.
  void run(Duration time, Random* random = nullptr) {
    for (const Instant end = now_ + time; now_ < end; now_ = now_ + Duration::millis(10)) {
      for (auto& [number, election] : elections_) election.tick(now_);
      for (int turn = 0; turn < 1'000 && deliver(random); ++turn) {
      }
    }
  }
  std::optional<int64_t> leader(int64_t number) const { return elections_.at(number).leader(); }
  // Whoever leads, and is followed by a majority.
  std::optional<int64_t> winner() const {
    for (const auto& [number, election] : elections_) {
      if (election.leader() != number) continue;
      const auto follows = [&](const auto& other) { return other.second.leader() == number; };
      if (std::ranges::count_if(elections_, follows) > std::ssize(servers_) / 2) return number;
    }
    return std::nullopt;
  }
  Election& at(int64_t number) { return elections_.at(number); }
  size_t sent = 0;

 private:
  void make(int64_t number, const std::vector<int64_t>& voters, bool leads) {
    elections_.emplace(
        number, ElectionSettings{.self = number, .voters = {.all = voters}, .config = "version=0", .leads = leads});
  }
  bool deliver(Random* random) {
    for (auto& [number, election] : elections_) {
      for (auto& message : election.take_messages()) under_way_[{number, message.to}].push_back(message.said);
    }
    std::erase_if(under_way_, [](const auto& link) { return link.second.empty(); });
    if (under_way_.empty()) return false;
    auto link = under_way_.begin();
    if (random != nullptr) std::advance(link, static_cast<std::ptrdiff_t>(random->below(under_way_.size())));
    const Notification said = link->second.front();
    link->second.pop_front();
    ++sent;
    const auto to = elections_.find(link->first.second);
    if (to != elections_.end()) to->second.on(link->first.first, said, now_);
    return true;
  }

  std::map<int64_t, Server> servers_;
  std::vector<int64_t> observers_;
  std::map<int64_t, Election> elections_;
  std::map<std::pair<int64_t, int64_t>, std::deque<Notification>> under_way_;
  Instant now_{1'000'000};
};

TEST(ElectionTest, TheNewestHistoryWinsThenTheLargestNumber) {
  for (const auto& [servers, leader] : {std::pair<std::map<int64_t, Server>, int64_t>{{{1, {}}, {2, {}}, {3, {}}}, 3},
                                        {{{1, {.zxid = 9}}, {2, {.zxid = 9}}, {3, {.zxid = 8}}}, 2},
                                        {{{1, {.zxid = 1, .epoch = 2}}, {2, {.zxid = 9, .epoch = 1}}, {3, {}}}, 1}}) {
    Servers all(servers);
    all.look_all();
    all.run(Duration::seconds(1));
    for (const auto& [number, server] : servers) EXPECT_THAT(all.leader(number), Optional(leader)) << number;
  }
}

// A server may decide just before a better candidate appears, whom the others then elect. It finds out when its leader
// does not lead, or is not followed, and looks again. Whoever has won is not disturbed by that.
TEST(ElectionTest, AllAgreeInWhateverOrderMessagesCome) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    std::map<int64_t, Server> servers;
    for (int64_t number = 1; number <= 5; ++number) servers[number] = {.zxid = static_cast<int64_t>(random.below(3))};
    Servers all(servers);
    const auto pass = [&] { all.run(Duration::millis(static_cast<int64_t>(random.below(300))), &random); };
    for (const auto& [number, server] : servers) {
      all.look(number);
      pass();
    }
    all.run(Duration::seconds(10), &random);
    std::optional<int64_t> winner = all.winner();
    for (int turn = 0; turn < 3; ++turn) {
      for (const auto& [number, server] : servers) {
        ASSERT_TRUE(all.leader(number)) << number << " finds nobody";
        if (winner && all.leader(number) == winner) continue;
        all.look(number);
        pass();
      }
      all.run(Duration::seconds(10), &random);
      if (winner) {
        ASSERT_EQ(all.winner(), winner);
      }
      winner = all.winner();
    }
    ASSERT_TRUE(winner);
    for (const auto& [number, server] : servers) EXPECT_EQ(all.leader(number), winner) << number;
  }
}

TEST(ElectionTest, ANewcomerJoinsTheLeaderThatThereIs) {
  Servers all({{1, {}}, {2, {}}, {3, {.zxid = 99}}}, {4});
  all.look(1);
  all.look(2);
  all.run(Duration::seconds(1));
  ASSERT_THAT(all.leader(1), Optional(2));
  all.look(3);  // whatever it has
  all.look(4);
  all.run(Duration::millis(20));
  EXPECT_THAT(all.leader(3), Optional(2));
  EXPECT_THAT(all.leader(4), Optional(2));
}

// Newcomers need a majority that says the same, and servers come into step one after the other.
TEST(ElectionTest, NobodyIsFollowedWhileEpochsDiffer) {
  Servers all({{1, {}}, {2, {}}, {3, {}}});
  all.look(1);
  all.look(2);
  all.run(Duration::seconds(1));
  all.at(2).in_step(1);
  all.look(3);
  all.run(Duration::millis(100));
  EXPECT_EQ(all.leader(3), std::nullopt);
  all.at(1).in_step(1);
  all.run(Duration::seconds(1));
  EXPECT_THAT(all.leader(3), Optional(2));
}

TEST(ElectionTest, AnObserverDecidesNothing) {
  Servers all({{1, {}}, {2, {}}, {3, {}}}, {4});
  all.look(1);
  all.look(4);
  all.run(Duration::seconds(5));
  EXPECT_EQ(all.leader(1), std::nullopt);
  EXPECT_EQ(all.leader(4), std::nullopt);
  EXPECT_LT(all.sent, 200u) << "answers are not answered";
}

TEST(ElectionTest, WhoeverCannotLeadVotesForACandidateThatHasAllOfIt) {
  Servers all({{1, {}}, {2, {}}, {3, {.leads = false}}});
  all.look(2);
  all.look(3);
  all.run(Duration::seconds(1));
  EXPECT_THAT(all.leader(2), Optional(2));
  EXPECT_THAT(all.leader(3), Optional(2));

  Servers newer({{1, {}}, {2, {.zxid = 5}}, {3, {.zxid = 5, .leads = false}}});
  newer.look(1);
  newer.look(3);
  newer.run(Duration::seconds(3));
  EXPECT_EQ(newer.leader(1), std::nullopt) << "it lacks what two servers have acknowledged";
  newer.look(2);
  newer.run(Duration::seconds(3));
  for (int64_t number = 1; number <= 3; ++number) EXPECT_THAT(newer.leader(number), Optional(2)) << number;
}

// A server reads its disk, and the others ask it already.
TEST(ElectionTest, WhoeverDoesNotKnowWhatItHasVotesForNobody) {
  Servers all({{1, {}}, {2, {}}, {3, {.zxid = 9}}});
  all.look(1);
  all.run(Duration::seconds(3));
  EXPECT_EQ(all.leader(1), std::nullopt);
  all.look(3);
  all.run(Duration::millis(500));
  EXPECT_THAT(all.leader(1), Optional(3));
  all.at(1).pause();
  EXPECT_EQ(all.leader(1), std::nullopt);
}

TEST(VotersTest, GroupsDecideByWeight) {
  const auto decide = [](const Voters& voters, const std::set<int64_t>& agree) {
    return voters.decide([&](int64_t server) { return agree.contains(server); });
  };
  const Voters plain{.all = {1, 2, 3, 4}};
  EXPECT_FALSE(decide(plain, {1, 2}));
  EXPECT_TRUE(decide(plain, {1, 2, 4}));
  const Voters groups{.all = {1, 2, 3, 4, 5, 6, 7},
                      .groups = {{.id = 1, .servers = {1, 2, 3}}, {.id = 2, .servers = {4, 5, 6}}, {3, {7}}},
                      .weights = {{.server = 4, .weight = 3}, {.server = 7, .weight = 0}}};
  EXPECT_TRUE(decide(groups, {1, 2, 4})) << "two of two groups: one has no weight";
  EXPECT_FALSE(decide(groups, {1, 2, 3, 5, 6, 7}));
  EXPECT_EQ(groups.weight(5), 1);
  EXPECT_EQ(groups.weight(7), 0);
}

// One of three was committed to 1 and 3, and 3 has lost its disk: 2 must not be elected with its vote.
TEST(ElectionTest, WhoeverLostItsDiskMakesNoLeader) {
  Servers all({{1, {.zxid = 7}}, {2, {}}, {3, {.zxid = Election::kLostHistory, .epoch = Election::kLostHistory}}});
  all.look(2);
  all.look(3);
  all.run(Duration::seconds(5));
  EXPECT_EQ(all.leader(2), std::nullopt);
  EXPECT_EQ(all.leader(3), std::nullopt);
  all.look(1);
  all.run(Duration::seconds(5));
  for (int64_t number = 1; number <= 3; ++number) EXPECT_THAT(all.leader(number), Optional(1)) << number;
}

}  // namespace
}  // namespace conclave::ensemble::election_test
