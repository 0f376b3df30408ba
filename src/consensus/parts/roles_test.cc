// Following, seeking and holding the lead, each under an engine that has no protocol.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "consensus/parts/candidacy.h"
#include "consensus/parts/following.h"
#include "consensus/parts/lead.h"

namespace conclave::consensus::roles_test {
namespace {

constexpr ReplicaId kA{1}, kB{2}, kC{3};
const Ballot kB1{1, kB}, kA2{2, kA};

struct Heartbeat {};
struct Stand {};
Message encode(Heartbeat) {
  return {.type = 1};
}
Message encode(Stand) {
  return {.type = 2};
}

struct State final : EngineState {
  State() : EngineState("test", {.self = kA, .members = {{kA}, {kB}, {kC}}}, {}) { now = Instant{1'000'000}; }
  Index committed() const override { return given; }
  bool voter() const override { return true; }
  void wait(int64_t ms) { now = now + Duration::millis(ms); }
  size_t said(uint8_t type) {
    return static_cast<size_t>(
        std::ranges::count(outbox.output().send, type, [](const Envelope& sent) { return sent.message.type; }));
  }
};

class Follows final : public Following {
 public:
  explicit Follows(EngineState& state) : Following(state) {}
  using Following::hear;
};

TEST(Following, APromiseBindsUntilItEndsOrItsMasterLiftsIt) {
  State state;
  Follows follows(state);
  EXPECT_TRUE(follows.hear(kB1));
  EXPECT_FALSE(follows.hear(kB1)) << "the same as before";
  EXPECT_TRUE(follows.bound_to_other(kC, {}));
  EXPECT_FALSE(follows.bound_to_other(kB, {})) << "whom it follows";
  EXPECT_FALSE(follows.bound_to_other(kC, kB1)) << "to whom B hands the lead";
  state.wait(100);
  EXPECT_FALSE(follows.bound_to_other(kC, {}));
  EXPECT_TRUE(follows.content_with_other(kC)) << "helps nobody for longer, bound or not";
  follows.unreachable();
  EXPECT_FALSE(follows.content_with_other(kC));
}

class Seeks final : public Candidacy {
 public:
  explicit Seeks(EngineState& state) : Candidacy(state) {}
  bool standing() const override { return stands; }
  void send_pre_votes() override { ++questions; }
  bool take_ballot() override { return stands = true; }
  void send_requests() override { ++requests; }
  void timed_out() override { went_unanswered(); }
  void stop_standing() override { stands = false; }
  using Candidacy::granted;

  bool stands = false;
  int questions = 0, requests = 0;
};

TEST(Candidacy, StandsWhenAQuorumWouldHelpAndGivesUpInTheEnd) {
  State state;
  Seeks seeks(state);
  seeks.ask_pre_votes();
  EXPECT_EQ(seeks.questions, 1);
  EXPECT_FALSE(seeks.standing());
  seeks.granted(kC);
  EXPECT_TRUE(seeks.standing());
  EXPECT_EQ(state.outbox.finish({}).persist.number, 1u) << "that it stands";
  EXPECT_EQ(seeks.requests, 1);
  state.wait(70);
  seeks.tick();
  EXPECT_EQ(seeks.requests, 2) << "something may be lost";
  state.wait(300);
  seeks.tick();
  EXPECT_FALSE(seeks.standing());
  EXPECT_FALSE(seeks.due());
}

class Leads final : public Lead {
 public:
  explicit Leads(State& state) : Lead(state, kA2), state_(state) {
    for (const ReplicaId peer : {kB, kC}) meet(peer);
  }
  bool serves() const override { return true; }
  void read(uint64_t token) override { wait_to_read(token, state_.committed(), lease().valid(state_.now)); }
  void tick() override { beat(); }
  const char* lost() const override { return nullptr; }
  void settle() override {
    advance_transfer();
    ask_for_reads();
    grant_reads(confirmed());
  }
  void has(ReplicaId peer, uint64_t index) {
    Stamp answered = stamp();
    answered.promise = Duration::millis(100);
    heard(peer, answered)->report(Index(index), Index(index), state_.now);
  }

 private:
  Index last() const override { return state_.committed(); }
  bool may_propose() const override { return true; }
  bool takes(const Blob&) override { return true; }
  void append(EntryKind, std::vector<Blob>) override {}
  void send_old_entries(ReplicaId /*to*/, Ballot /*before*/, std::vector<Entry> /*entries*/) override {}
  void pump(ReplicaId, Progress&) override {}
  void send_heartbeat(ReplicaId to, const Progress&) override { state_.outbox.send(to, Heartbeat{}); }
  void send_committed(ReplicaId, const Progress&) override {}
  void send_stand(ReplicaId to) override { state_.outbox.send(to, Stand{}); }

  State& state_;
};

TEST(Lead, IsHandedToWhoeverHasEverythingAndTheLeaseGoesFirst) {
  State state;
  state.given = Index(5);
  Leads leads(state);
  leads.has(kB, 5);
  leads.has(kC, 4);
  EXPECT_TRUE(leads.lease().valid(state.now));
  leads.transfer(kC);
  leads.settle();
  EXPECT_EQ(state.said(2), 0u) << "C lacks an entry";
  leads.has(kC, 5);
  leads.settle();
  leads.settle();
  EXPECT_EQ(state.said(2), 1u);
  EXPECT_FALSE(leads.lease().valid(state.now));
  leads.propose({.cookie = 7, .payloads = {Blob()}});
  EXPECT_THAT(state.outbox.output().refused, testing::ElementsAre(7));
}

TEST(Lead, WithoutALeaseAReadWaitsForARoundThatBeganAfterIt) {  // B23
  State state;
  Leads leads(state);
  leads.read(1);
  leads.settle();
  EXPECT_EQ(state.said(1), 2u) << "the round";
  EXPECT_THAT(state.outbox.output().reads, testing::IsEmpty());
  leads.has(kB, 0);
  leads.settle();
  EXPECT_THAT(state.outbox.output().reads, testing::SizeIs(1));
}

}  // namespace
}  // namespace conclave::consensus::roles_test
