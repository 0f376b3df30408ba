// Sessions that own too much to end in one transaction (M6).
#include <gtest/gtest.h>

#include "replica/testing/proposer.h"

namespace conclave::replica {
namespace {

constexpr SessionId kOwner(5);

class EndingTest : public ProposerTest {
 protected:
  // A session with eight ephemeral nodes, opened at the peer.
  void open_with_nodes() {
    begin();
    std::vector<state::Request> requests{open_session(kOwner, 1000)};
    for (int i = 0; i < 8; ++i) {
      requests.push_back(create("/e" + std::to_string(i), "", state::NodeKind::ephemeral, kOwner));
    }
    proposer.take(kPeer, from_peer(1, std::move(requests)));
    for (int i = 0; i < 3; ++i) settle();
    ASSERT_EQ(service.ephemeral_count(), 8u);
    results.clear();
  }
  state::Request close() const { return {.session = kOwner, .identities = {}, .body = state::CloseSessionRequest{}}; }
  void pass(int hundred_ms) {
    for (int i = 0; i < hundred_ms; ++i) {
      now = now + Duration::millis(100);
      tick();
      settle();
    }
  }
};

TEST_F(EndingTest, M6_WhoAsksForItGetsOneAnswerAtTheEnd) {
  open_with_nodes();
  proposer.take(kPeer, from_peer(10, {close(), create("/late", "", state::NodeKind::ephemeral, kOwner)}));
  proposer.flush();
  EXPECT_EQ(proposer.figures().in_flight, 1u) << "one part at a time: the loop has other things to do";
  EXPECT_EQ(proposer.figures().held, 2u);
  settle();
  EXPECT_FALSE(service.session(kOwner));
  EXPECT_EQ(service.ephemeral_count(), 0u);
  size_t answered = 0;
  for (const state::Applied& result : results) answered += result.origin.number == 1010 ? 1 : 0;
  EXPECT_EQ(answered, 1u);
  EXPECT_EQ(results.size(), 3u);
  EXPECT_EQ(results.back().origin.number, 1010u);
  ASSERT_EQ(answers.size(), 1u);
  EXPECT_EQ(code(0), Code::session_expired) << "what came behind the close";
  EXPECT_EQ(proposer.figures().held, 0u);
  EXPECT_EQ(proposer.figures().in_flight, 0u);
}

TEST_F(EndingTest, ASilentSessionEndsSoToo) {
  open_with_nodes();
  pass(20);
  EXPECT_FALSE(service.session(kOwner));
  EXPECT_EQ(service.ephemeral_count(), 0u);
  EXPECT_EQ(proposer.figures().sessions, 0u);
}

TEST_F(EndingTest, ItsClientIsToldOnlyWhenItHasEnded) {
  open_with_nodes();
  for (int i = 0; i < 12 && proposer.figures().in_flight == 0; ++i) {
    now = now + Duration::millis(400);
    tick();
  }
  proposer.take(kPeer, from_peer(10, {resume_session(kOwner)}));
  proposer.flush();
  EXPECT_TRUE(answers.empty());
  settle();
  EXPECT_FALSE(service.session(kOwner));
  ASSERT_EQ(answers.size(), 1u);
  EXPECT_EQ(code(0), Code::session_expired);
}

// With the first part in the log nobody may go on in the session: some of its nodes are gone.
TEST_F(EndingTest, B46_ASessionThatHasBegunToEndEndsUnderTheNextMaster) {
  open_with_nodes();
  proposer.take(kPeer, from_peer(10, {close()}));
  proposer.flush();
  apply_all();
  ASSERT_LT(service.ephemeral_count(), 8u);
  ASSERT_GT(service.ephemeral_count(), 0u);
  log.resize(applied);
  proposer.end();
  begin(3);
  proposer.take(kPeer, from_peer(1, {resume_session(kOwner), close()}, 3));
  settle();
  EXPECT_FALSE(service.session(kOwner));
  EXPECT_EQ(service.ephemeral_count(), 0u);
  ASSERT_EQ(answers.size(), 2u);
  EXPECT_EQ(code(0), Code::session_expired);
}

}  // namespace
}  // namespace conclave::replica
