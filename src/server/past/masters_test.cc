#include "server/past/masters.h"

#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "server/past/sentences.h"

namespace conclave::server {
namespace {

// Replica 2 of three; a step is a report of its engine so many milliseconds after the one before.
class Masters : public ::testing::Test {
 protected:
  MasterChange* role(int after_ms, std::string_view role, uint8_t master, uint32_t epoch, std::string_view reason,
                     Duration silence = Duration{-1}) {
    now = now + Duration::millis(after_ms);
    return masters.on_role({.role = role,
                            .master = ReplicaId(master),
                            .ballot = std::to_string(epoch) + "." + std::to_string(master),
                            .epoch = Epoch(epoch),
                            .reason = reason,
                            .silence = silence},
                           now, now.ms());
  }
  void follows_1() {
    role(0, "follower", 1, 5, "heard from a master");
    masters.on_new_epoch(Epoch(5), now);
  }
  std::string told() const { return sentence(masters.changes().rows().back()); }

  struct Time : Instant {
    Time& operator=(Instant at) {
      us = at.us;
      return *this;
    }
    int64_t ms() const { return us / 1000; }
  } now;
  MasterChanges masters{ReplicaId(2), 0};
};

TEST_F(Masters, ItSaysForHowLongTheFormerOneWasSilentAndNothingWritten) {
  follows_1();
  EXPECT_EQ(role(5000, "follower", 0, 5, "heard nothing from the master", Duration::millis(101)), nullptr);
  role(3, "candidate", 0, 6, "requesting Paxos promises");
  role(2, "synchronising", 2, 6, "a quorum promised");
  ASSERT_NE(role(1, "master", 2, 6, "serves"), nullptr);
  now = now + Duration::millis(4);
  masters.on_new_epoch(Epoch(6), now);
  EXPECT_EQ(told(),
            "Replica 2 became the master, with ballot (election term) 6.2. Replica 2 received no heartbeat from the "
            "master, replica 1, for 101 ms and was elected the new master. Writes were unavailable for 111 ms.");
  EXPECT_EQ(masters.changes().rows().back().knows, Knows::all);
}

TEST_F(Masters, OneThatIsToldToStandWasHandedTheLead) {
  follows_1();
  role(100, "candidate", 0, 6, "requesting Paxos promises");
  role(2, "master", 2, 6, "serves");
  EXPECT_EQ(masters.changes().rows().back().why,
            "Replica 1 transferred leadership to replica 2, for example because the old master was shutting down.");
}

TEST_F(Masters, AHandOverNamesTheFailureOfTheOldMaster) {
  follows_1();
  masters.on_role({.role = "candidate", .master_ailment = wire::admin::Ailment::disk_stalled}, now, 0);
  role(2, "master", 2, 6, "serves");
  EXPECT_EQ(masters.changes().rows().back().why,
            "Replica 1 transferred leadership to replica 2, because replica 1 has a stalled disk.");
}

TEST_F(Masters, AFollowerKnowsLittleAndTheFormerMasterAPart) {
  follows_1();
  role(100, "follower", 3, 7, "heard from a master");
  EXPECT_EQ(masters.changes().rows().back().knows, Knows::little);
  EXPECT_LT(masters.changes().rows().back().silent, Duration{0}) << "it did not notice that the other one was gone";

  role(1, "master", 2, 8, "serves");
  role(50, "follower", 0, 8, "lost its quorum");
  role(50, "follower", 3, 9, "heard from a master");
  EXPECT_EQ(masters.changes().rows().back().why,
            "Replica 2 stepped down (lost its quorum), and replica 3 was elected.");
  EXPECT_EQ(masters.changes().rows().back().knows, Knows::part);
}

TEST_F(Masters, OneThatIsHeardAgainIsNoChange) {
  follows_1();
  role(100, "follower", 0, 5, "heard nothing from the master", Duration::millis(200));
  EXPECT_EQ(role(9, "follower", 1, 5, "heard from a master"), nullptr);
  EXPECT_EQ(masters.changes().rows().size(), 1U);
}

TEST_F(Masters, AFirstTransactionOfAnEarlierEpochIsNotItsFirst) {
  follows_1();
  role(100, "follower", 0, 5, "heard nothing from the master", Duration::millis(50));
  role(10, "follower", 3, 9, "heard from a master");
  EXPECT_EQ(masters.on_new_epoch(Epoch(8), now), nullptr);  // it catches up
  EXPECT_NE(masters.on_new_epoch(Epoch(9), now), nullptr);
}

TEST_F(Masters, LearnsFromAReplicaThatKnowsMore) {
  follows_1();
  role(100, "follower", 3, 7, "heard from a master");
  MasterChange told{.at_ms = 9'000, .ballot = "7.3", .from = ReplicaId(1), .to = ReplicaId(3), .why = "It was asked."};
  EXPECT_EQ(masters.learn(told), nullptr) << "it knows no more";
  told.knows = Knows::all;
  ASSERT_NE(masters.learn(told), nullptr);
  EXPECT_EQ(masters.changes().rows().back().why, "It was asked.");
  EXPECT_EQ(masters.changes().rows().back().at_ms, 100) << "by our clock";
  told.ballot = "6.2";  // this replica was down
  told.at_ms = 50;
  ASSERT_NE(masters.learn(told), nullptr);
  EXPECT_EQ(masters.changes().rows()[1].ballot, "6.2");
}

TEST_F(Masters, AnOutageIsKeptWhenARestartedReplicaEndsIt) {
  follows_1();
  role(100, "follower", 0, 5, "heard nothing from the master", Duration::millis(100));
  role(17'900, "follower", 3, 9, "heard from a master");
  masters.on_new_epoch(Epoch(9), now);
  const MasterChange seen = masters.changes().rows().back();
  ASSERT_NE(masters.learn({.ballot = "9.3", .to = ReplicaId(3), .why = "It started.", .knows = Knows::all}), nullptr);
  const std::string expected =
      "Replica 3 became the master, with ballot (election term) 9.3. It started. The previous master was replica 1, "
      "and "
      "an election needs a majority of the voters. Writes were unavailable for 18 s.";
  EXPECT_EQ(told(), expected);

  MasterChanges restarted(ReplicaId(3), 0);
  restarted.learn({.ballot = "9.3", .to = ReplicaId(3), .why = "It started.", .knows = Knows::all});
  ASSERT_NE(restarted.learn(seen), nullptr);
  EXPECT_EQ(sentence(restarted.changes().rows().back()), expected);
  EXPECT_EQ(restarted.learn(seen), nullptr);
}

TEST_F(Masters, TheOldestGoFirst) {
  for (uint32_t epoch = 1; epoch <= 120; ++epoch) {
    role(1, "follower", epoch % 2 == 0 ? 1 : 3, epoch, "heard from a master");
  }
  EXPECT_EQ(masters.changes().rows().size(), MasterChanges::kMax);
  EXPECT_EQ(masters.changes().rows().front().ballot, "21.3");
  EXPECT_EQ(masters.changes().complete_since_ms(), 20);
}

}  // namespace
}  // namespace conclave::server
