#include "server/cell/told_figures.h"

#include <gtest/gtest.h>
#include <string>
#include <utility>
#include <vector>

#include "wire/peer/figure_messages.h"

namespace conclave::server {
namespace {

constexpr ReplicaId kOld{2}, kNew{3};

// Replica 2 runs an earlier build.
class TwoPeers final : public env::PeerNetwork {
 public:
  void set_peers(env::PeerTable) override {}
  void start() override {}
  void transmit(ReplicaId to, Bytes frame, env::PeerLane /*lane*/) override { sent.emplace_back(to, std::move(frame)); }
  bool connected(ReplicaId) const override { return true; }
  uint64_t features(ReplicaId peer) const override { return peer == kNew ? uint64_t{env::kTellsFigures} : 0; }
  using env::PeerNetwork::deliver;
  using env::PeerNetwork::tell_down;

  std::vector<std::pair<ReplicaId, Bytes>> sent;
};

class ToldFiguresTest : public ::testing::Test {
 protected:
  void ask(ReplicaId peer, std::string_view what) {
    told.ask(peer, what, [this](ReplicaId, const nlohmann::ordered_json& json) { heard.push_back(json.dump()); });
  }
  // The last question comes back to us as if from there, and its answer too.
  void answer_last() {
    const Bytes question = peers.sent.back().second;
    peers.deliver(kNew, question);
    const Bytes answer = peers.sent.back().second;
    peers.deliver(kNew, answer);
  }

  TwoPeers peers;
  ToldFigures told{peers, [](std::string_view what) {
                     return what == "figures" ? nlohmann::ordered_json{{"id", "3"}} : nlohmann::ordered_json();
                   }};
  std::vector<std::string> heard;
};

TEST_F(ToldFiguresTest, OnlyThoseAreAskedWhoseBuildAnswers) {
  ask(kOld, "figures");
  EXPECT_TRUE(peers.sent.empty());
  ask(kNew, "figures");
  ASSERT_EQ(peers.sent.size(), 1U);
  answer_last();
  EXPECT_EQ(heard, std::vector<std::string>{R"({"id":"3"})"});
}

TEST_F(ToldFiguresTest, WhatIsNotUnderstoodIsAnsweredWithNothing) {
  ask(kNew, "the weather");
  answer_last();
  EXPECT_TRUE(heard.empty());
}

TEST_F(ToldFiguresTest, AnAnswerFromBeforeTheConnectionBrokeDoesNotCount) {
  ask(kNew, "figures");
  const Bytes question = peers.sent.back().second;
  peers.tell_down(kNew);
  peers.deliver(kNew, question);
  peers.deliver(kNew, Bytes(peers.sent.back().second));
  EXPECT_TRUE(heard.empty());
}

}  // namespace
}  // namespace conclave::server
