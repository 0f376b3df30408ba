// Who is held for alive, suspected or gone by one member: what the papers ask of it, sentence by sentence.
#include "gossip/testing/one_member.h"

namespace conclave::gossip::gossip_test {
namespace {

TEST_F(GossipTest, FD_01_SilenceMakesASuspicionThatAnotherOneShares) {
  const uint64_t number = probe_of_a();
  const auto asked = next<ProbeForMe>(Duration::seconds(5));
  ASSERT_TRUE(asked);
  EXPECT_EQ(asked->address, "b");
  EXPECT_EQ(std::get<ProbeForMe>(asked->message), (ProbeForMe{.number = number, .target = kA}));
  EXPECT_EQ(gossip().life(kA), Life::alive);

  receive(kB, Answer{.number = number, .heard = false});
  const auto told = next<Tell>(Duration::seconds(5));
  ASSERT_TRUE(told);
  EXPECT_EQ(told->address, "a") << "the accused hears of it first";
  EXPECT_EQ(std::get<Tell>(told->message).updates, std::vector{suspected(alive(kA, 1, "a"))});
  EXPECT_EQ(gossip().life(kA), Life::suspected);
}

TEST_F(GossipTest, WhoIsHeardByAnotherOneIsNotSuspected) {
  const uint64_t number = probe_of_a();
  ASSERT_TRUE(next<ProbeForMe>(Duration::seconds(5)));
  receive(kB, Answer{.number = number, .heard = true});
  EXPECT_FALSE(next<Tell>(Duration::millis(900)));
  EXPECT_EQ(gossip().life(kA), Life::alive);
}

TEST_F(GossipTest, D1_WhoHearsNobodyAccusesNobody) {
  b_is_silent_ = true;
  EXPECT_FALSE(next<Tell>(Duration::seconds(120)));
  EXPECT_EQ(gossip().life(kA), Life::suspected) << "it answers with what it knew";
  EXPECT_EQ(gossip().life(kB), Life::suspected);
  receive(kB, Probe{.number = 1, .target = kSelf});
  EXPECT_EQ(gossip().life(kB), Life::alive);
  EXPECT_EQ(gossip().life(kA), Life::alive) << "it was this member that was cut off";
}

TEST_F(GossipTest, D5_WhoIsSuspectedHasTimeToContradictWhoWasCutOff) {
  suspect_a();
  b_is_silent_ = true;
  wait(Duration::seconds(5));
  EXPECT_FALSE(next<Tell>(Duration::seconds(3600))) << "nor does it tell on what nobody hears";
  EXPECT_EQ(gossip().life(kA), Life::suspected);
  receive(kB, Probe{.number = 1, .target = kSelf});
  b_is_silent_ = false;
  wait(Duration::seconds(2));
  EXPECT_EQ(gossip().life(kA), Life::suspected);
  wait(Duration::seconds(60));
  EXPECT_EQ(gossip().life(kA), Life::dead);
}

TEST_F(GossipTest, FD_02_PatienceComesDownAgain) {
  const auto time_to_die = [&] {
    suspect_a();
    const Instant began = now_;
    while (gossip().life(kA) == Life::suspected) tick();
    return now_ - began;
  };
  uint64_t version = 1;
  const auto come_back = [&] { receive(kA, Tell{.updates = {alive(kA, ++version, "a")}}); };
  const Duration first = time_to_die();
  for (int time = 0; time < 3; ++time) {
    come_back();
    for (int answered = 0; answered < 10; ++answered) {
      const uint64_t number = probe_of_a();
      receive(kA, Answer{.number = number, .heard = true});
    }
    EXPECT_EQ(time_to_die(), first) << time;
  }
}

TEST_F(GossipTest, FD_02_ARealCrashStaysSuspectedAndIsHeldForDeadInTheEnd) {
  suspect_a();
  wait(Duration::seconds(60));
  EXPECT_EQ(gossip().life(kA), Life::dead);
  EXPECT_EQ(gossip().table().find(kA)->stamp.life, Life::suspected) << "which nobody else is told";
}

TEST_F(GossipTest, FD_02_ALateSignOfLifeEndsTheSuspicionAndLengthensThePatience) {
  const auto time_to_die = [&] {
    const Instant began = now_;
    while (gossip().life(kA) == Life::suspected) tick();
    return now_ - began;
  };
  suspect_a();
  const Duration first = time_to_die();
  EXPECT_EQ(gossip().life(kA), Life::dead);

  const std::vector<Packet> answer = receive(kA, Probe{.number = 1, .target = kSelf});
  EXPECT_EQ(gossip().life(kA), Life::suspected) << "only it can take back what others were told";
  ASSERT_FALSE(answer.empty());
  EXPECT_EQ(std::get<Tell>(answer.front().message).updates, std::vector{suspected(alive(kA, 1, "a"))});
  receive(kA, Tell{.updates = {alive(kA, 2, "a")}});
  EXPECT_EQ(gossip().life(kA), Life::alive);

  suspect_a();
  EXPECT_GT(time_to_die(), first);
}

// Where most have gone nobody else may bring the two together again.
TEST_F(GossipTest, TheSuspectedAreProbedOn) {
  suspect_a();
  const auto probe = next<Probe>(Duration::seconds(2));
  ASSERT_TRUE(probe);
  EXPECT_EQ(std::get<Probe>(probe->message).target, kA);
}

TEST_F(GossipTest, WhoHearsOfASuspicionTellsTheSuspected) {
  const Update suspicion = suspected(alive(kA, 1, "a"));
  const std::vector<Packet> packets = receive(kB, Tell{.updates = {suspicion}});
  ASSERT_EQ(packets.size(), 1U) << "B may have been cut off from A when it began to suspect it";
  EXPECT_EQ(packets[0].address, "a");
  EXPECT_EQ(std::get<Tell>(packets[0].message), Tell{.updates = {suspicion}});
}

TEST_F(GossipTest, ASuspicionThatNobodyCouldContradictIsNone) {
  receive(kB, Tell{.updates = {suspected(alive(kA, kVersionMax - 1, "a"))}});
  EXPECT_EQ(gossip().life(kA), Life::alive);
}

TEST_F(GossipTest, ItContradictsWhoeverDoesNotHearIt) {
  const std::vector<Packet> answer = receive(kB, Tell{.rumour = true, .updates = {suspected(alive(kSelf, 1, "self"))}});
  EXPECT_EQ(self().stamp, (Stamp{.version = 2, .life = Life::alive}));
  ASSERT_FALSE(answer.empty());
  EXPECT_EQ(std::get<Tell>(answer.back().message).updates, std::vector{alive(kSelf, 2, "self")});
  EXPECT_TRUE(gossip().telling());
}

TEST_F(GossipTest, D3_AMemberThatIsSlowTrustsItsSuspicionsLess) {
  const auto time_to_suspect = [&] {
    const uint64_t number = probe_of_a();
    const Instant began = now_;
    EXPECT_TRUE(next<ProbeForMe>(Duration::seconds(20)));
    receive(kB, Answer{.number = number, .heard = true});
    return now_ - began;
  };
  const Duration first = time_to_suspect();
  for (uint64_t version = 10; version < 15; ++version) {
    receive(kB, Tell{.updates = {suspected(alive(kSelf, version, "self"))}});
  }
  EXPECT_GT(time_to_suspect(), first * 3);
}

TEST_F(GossipTest, D4_ItsOwnStandstillIsNoSilenceOfOthers) {
  const uint64_t number = probe_of_a();
  now_ = now_ + Duration::seconds(10);
  for (const Packet& packet : tick()) {
    EXPECT_FALSE(std::holds_alternative<ProbeForMe>(packet.message)) << "the answer may wait to be read";
  }
  receive(kA, Answer{.number = number, .heard = true});
  EXPECT_FALSE(next<ProbeForMe>(Duration::millis(700)));
}

TEST_F(GossipTest, AProbeIsAnsweredByWhomItIsMeantFor) {
  EXPECT_TRUE(receive(kB, Probe{.number = 7, .target = kA}).empty()) << "this address was A's before";
  const std::vector<Packet> answer = receive(kB, Probe{.number = 7, .target = kSelf});
  ASSERT_EQ(answer.size(), 1U);
  EXPECT_EQ(std::get<Answer>(answer[0].message), (Answer{.number = 7, .heard = true}));
}

TEST_F(GossipTest, AnAnswerToAFormerRunDoesNotFit) {
  config_.seed = 1'000'000;
  EXPECT_GT(probe_of_a(), 1'000'000U) << "each run numbers its probes from elsewhere";
}

TEST_F(GossipTest, ItProbesForOthersAndSaysWhatCameOfIt) {
  for (const bool heard : {true, false}) {
    std::vector<Packet> packets = receive(kB, ProbeForMe{.number = 7, .target = kA});
    ASSERT_EQ(packets.size(), 1U);
    EXPECT_EQ(packets[0].address, "a");
    std::optional<Packet> answer;
    if (heard) {
      const uint64_t number = std::get<Probe>(packets[0].message).number;
      packets = receive(kA, Answer{.number = number, .heard = true});
      ASSERT_EQ(packets.size(), 1U);
      answer = packets[0];
    } else {
      answer = next<Answer>(Duration::seconds(5));
    }
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->address, "b");
    EXPECT_EQ(std::get<Answer>(answer->message), (Answer{.number = 7, .heard = heard}));
  }
}

TEST_F(GossipTest, WhoIsGoneIsForgottenAfterAWhile) {
  config_.remember = Duration::seconds(100);
  receive(kB, Tell{.updates = {{.member = kA, .name = {}, .version = 2, .life = Life::left, .value = "a"}}});
  EXPECT_EQ(gossip().life(kA), Life::left);
  wait(Duration::seconds(99));
  receive(kB, Tell{.updates = {alive(kA, 1, "a")}});
  EXPECT_EQ(gossip().life(kA), Life::left) << "somebody who had not heard of it does not bring it back";
  wait(Duration::seconds(2));
  EXPECT_EQ(gossip().table().find(kA), nullptr);
}

TEST_F(GossipTest, U4_WhoIsGoneCanBeDismissed) {
  EXPECT_FALSE(gossip().dismiss(now_, kA)) << "it is there";
  EXPECT_FALSE(gossip().dismiss(now_, kSelf) || gossip().dismiss(now_, MemberId(42)));
  suspect_a();
  EXPECT_TRUE(gossip().dismiss(now_, kA));
  const Update dismissed = *gossip().table().update(kA, {});
  EXPECT_GT(dismissed.version, 1000U) << "it may have said more elsewhere before it fell silent";
  const auto told = next<Tell>(Duration::seconds(1));
  ASSERT_TRUE(told && told->address == "a") << "it may live";
  EXPECT_EQ(std::get<Tell>(told->message).updates, std::vector{dismissed});
  EXPECT_EQ(receive(kA, Probe{.number = 1, .target = kB}).size(), 1U) << "it hears of it when it speaks";
  receive(kB, Tell{.updates = {alive(kA, 1, "a")}});
  EXPECT_EQ(gossip().life(kA), Life::left) << "who had not heard of it does not bring it back";
  receive(kB, Tell{.updates = {alive(kA, dismissed.version + 1, "a")}});
  EXPECT_EQ(gossip().life(kA), Life::alive) << "only it can say so";
}

// Its address in the table has a mark.
TEST_F(GossipTest, U4_ADismissedMemberIsProbedAtItsAddress) {
  suspect_a();
  ASSERT_TRUE(gossip().dismiss(now_, kA));
  std::vector<Packet> sent = receive(kB, ProbeForMe{.number = 7, .target = kA});
  std::erase_if(sent, [](const Packet& packet) { return !std::holds_alternative<Probe>(packet.message); });
  ASSERT_EQ(sent.size(), 1U);
  EXPECT_EQ(sent.front().address, "a");
}

TEST_F(GossipTest, U4_WhoIsDismissedAndLivesContradicts) {
  const Update dismissed{.member = kSelf, .name = {}, .version = 2, .life = Life::left, .value = "self dismissed"};
  const std::vector<Packet> answer = receive(kB, Tell{.rumour = true, .updates = {dismissed}});
  ASSERT_FALSE(answer.empty());
  EXPECT_EQ(std::get<Tell>(answer.back().message).updates, std::vector{alive(kSelf, 3, "self")});
}

TEST_F(GossipTest, WhoIsGoneMakesWayWhereThereIsNoRoom) {
  constexpr uint64_t kApart = ~0ULL / Table::kMembersMax;
  for (uint64_t i = 1; known_.size() < Table::kMembersMax; ++i) known_.take(alive(MemberId(i * kApart), 1, "other"));
  const Update newcomer = alive(MemberId(42), 1, "new");
  receive(kB, Tell{.updates = {{.member = kA, .name = {}, .version = 2, .life = Life::left, .value = "a"}}});
  receive(kB, Tell{.updates = {newcomer}});
  EXPECT_EQ(gossip().table().find(newcomer.member), nullptr);
  tick();
  receive(kB, Tell{.updates = {newcomer}});
  EXPECT_NE(gossip().table().find(newcomer.member), nullptr);
}

TEST_F(GossipTest, G2_WhoWasAwayForLongTellsNobodyWhatItKnew) {
  config_.remember = Duration::seconds(100);
  b_is_silent_ = true;
  receive(kB, Tell{.rumour = true, .updates = {alive(kA, 2, "a")}});
  ASSERT_TRUE(gossip().telling());
  now_ = now_ + Duration::seconds(51);  // meanwhile A may have left, and others may have forgotten it
  for (const Packet& packet : tick()) EXPECT_FALSE(std::holds_alternative<Tell>(packet.message));

  const std::vector<Packet> packets = receive(kB, Wanted{.members = {kA}});
  ASSERT_EQ(packets.size(), 1U);
  EXPECT_EQ(packets[0].address, "b");
  EXPECT_TRUE(std::holds_alternative<Sums>(packets[0].message)) << "it asks who is there";
  EXPECT_EQ(gossip().table().find(kA), nullptr);
  EXPECT_EQ(self().address, "self");
}

TEST_F(GossipTest, WhoLeavesSaysSoAtOnce) {
  known_.take(alive(MemberId(0x4000000000000004), 1, "c"));
  const Output output = gossip().leave(now_);
  ASSERT_EQ(output.packets.size(), 3U) << "A and B may be leaving too";
  for (const Packet& packet : output.packets) {
    EXPECT_EQ(std::get<Tell>(packet.message).updates.front().life, Life::left);
  }
}

}  // namespace
}  // namespace conclave::gossip::gossip_test
