// What is recorded of requests, over a real state and evaluator.
#include "server/audit/recording_replica.h"

#include <algorithm>
#include <gmock/gmock.h>

#include "env/testing/fakes.h"
#include "replica/testing/fake_replica.h"
#include "security/audit/testing/kept_log.h"

namespace conclave::server::recording_replica_test {
namespace {

using state::NodeKind;
using testing::ElementsAre;
using testing::IsEmpty;

const state::Acl kOpen = {{31, "world", "anyone"}};
const state::Identities kAlice = {{"ip", "10.0.0.1"}, {"digest", "alice:hash"}};

class RecordingReplicaTest : public testing::Test {
 protected:
  RecordingReplicaTest() {
    session = port.new_session_id();
    ask(state::CreateSessionRequest{.id = session, .password = Bytes(16, 'p'), .timeout_ms = 10'000});
    log.records.clear();
  }
  state::Code ask(state::RequestBody body, bool run = true) {
    port.submit({.session = session, .identities = kAlice, .body = std::move(body)},
                [this](const replica::Reply& reply) { answer = reply.outcome.code; });
    if (run) executor.run();
    return answer;
  }
  static state::CreateRequest create(std::string path, NodeKind kind = NodeKind::persistent, bool sequential = false) {
    return {.path = std::move(path), .data = "secret", .acl = kOpen, .kind = kind, .sequential = sequential};
  }

  env::FakeClock clock;
  env::FakeExecutor executor{&clock};
  replica::FakeReplica replica{&executor};
  audit::KeptLog log;
  RecordingReplica port{replica, log};
  SessionId session;
  state::Code answer = state::Code::ok;
};

TEST_F(RecordingReplicaTest, ChangesWithTheirOutcome) {
  ask(create("/a"));
  ASSERT_EQ(log.records.size(), 1u);
  EXPECT_EQ(log.records[0].session, session);
  EXPECT_EQ(log.records[0].who, kAlice);
  EXPECT_EQ(log.records[0].node_type, "persistent");
  EXPECT_EQ(log.records[0].acl, kOpen);
  EXPECT_EQ(log.records[0].zxid, replica.state().last_zxid());
  EXPECT_EQ(ask(create("/a")), state::Code::node_exists);
  EXPECT_EQ(log.records[1].zxid, Zxid());
  ask(create("/a/s-", NodeKind::ephemeral, true));
  EXPECT_EQ(log.records[2].node_type, "ephemeral_sequential");
  ask(state::SetDataRequest{.path = "/a", .data = "x"});
  ask(state::SetAclRequest{.path = "/a", .acl = kOpen});
  ask(state::DeleteRequest{.path = "/a"});
  EXPECT_THAT(log.take(), ElementsAre("create /a", "create /a: node exists", "create /a/s-0000000000", "setData /a",
                                      "setAcl /a", "delete /a: node has children"));
}

TEST_F(RecordingReplicaTest, OfATransactionEachPartOrTheOneThatFailed) {
  ask(state::MultiRequest{{create("/m"), state::CheckRequest{"/m"}, state::SetDataRequest{.path = "/m"}}});
  EXPECT_THAT(log.take(), ElementsAre("create /m", "setData /m"));
  ask(state::MultiRequest{{state::DeleteRequest{"/m"}, state::DeleteRequest{"/none"}, create("/never")}});
  EXPECT_THAT(log.take(), ElementsAre("multiOperation /none: no node"));
}

TEST_F(RecordingReplicaTest, PromisedChangesWhenTheyAreMade) {
  const auto prepare = [&](std::vector<state::MultiRequest::Op> ops) {
    const std::vector<Zxid> contents(ops.size());
    ask(state::PrepareRequest{.name = "t", .changes = {std::move(ops)}, .contents = contents});
  };
  ask(create("/a"));
  log.records.clear();
  prepare({state::SetDataRequest{.path = "/a", .data = "x"}, create("/b")});
  EXPECT_THAT(log.take(), IsEmpty());
  ask(state::DecideRequest{"t", true});
  EXPECT_THAT(log.take(), ElementsAre("setData /a", "create /b"));
  prepare({create("/c"), state::DeleteRequest{"/none"}});
  EXPECT_THAT(log.take(), ElementsAre("multiOperation /none: no node"));
}

TEST_F(RecordingReplicaTest, NodesThatEndWithTheirSession) {
  ask(create("/mine", NodeKind::ephemeral));
  ask(create("/stays"));
  log.records.clear();
  ask(state::CloseSessionRequest{});
  ASSERT_EQ(log.records.size(), 2u);
  EXPECT_EQ(log.records[0].session, session);
  EXPECT_THAT(log.records[0].who, IsEmpty()) << "nobody asked for it";
  EXPECT_THAT(log.take(), ElementsAre("ephemeralZNodeDeletionOnSessionCloseOrExpire /mine", "closeSession"));
}

TEST_F(RecordingReplicaTest, EveryNodeOfASessionThatEndsInSeveralTransactions) {
  constexpr int kNodes = 3000;
  for (int i = 0; i < kNodes; ++i) ask(create("/e-", NodeKind::ephemeral, /*sequential=*/true));
  log.records.clear();
  int transactions = 0;
  for (; replica.state().session(session); ++transactions) ask(state::CloseSessionRequest{});
  EXPECT_GT(transactions, 1);
  const auto is_deletion = [this](const audit::Record& record) {
    return record.operation == audit::Operation::end_ephemeral && record.session == session;
  };
  EXPECT_EQ(std::ranges::count_if(log.records, is_deletion), kNodes);
}

TEST_F(RecordingReplicaTest, LocksAndFilesOfTheLockService) {
  ask(create("/file", NodeKind::file));
  ask(create("/file", NodeKind::file));  // to open it is all that most want
  ask(state::AcquireLockRequest{.path = "/file", .handle = 1});
  ask(state::AcquireLockRequest{.path = "/file", .handle = 2});
  ask(state::ReleaseLockRequest{.path = "/file", .handle = 1});
  EXPECT_THAT(log.take(), ElementsAre("create /file", "acquireLock /file",
                                      "acquireLock /file: another client has the lock", "releaseLock /file"));
}

// Whoever asked may have gone: what was done is recorded all the same.
TEST_F(RecordingReplicaTest, AnOutcomeThatIsNotKnown) {
  replica.hold = true;
  ask(create("/a"));
  replica.fail_held(0, state::Code::connection_loss);
  EXPECT_THAT(log.take(), ElementsAre("create /a?"));
}

TEST_F(RecordingReplicaTest, OnlyWhatIsWanted) {
  log.filter = audit::Filter({audit::Operation::create}, {"/in"});
  ask(create("/out"));
  ask(create("/in"));
  ask(state::SetDataRequest{.path = "/in", .data = "x"});
  ask(state::MultiRequest{{create("/in/a"), create("/out/b"), state::SetDataRequest{.path = "/in"}}});
  EXPECT_THAT(log.take(), ElementsAre("create /in", "create /in/a"));
  EXPECT_EQ(answer, state::Code::ok) << "everybody is answered";
}

}  // namespace
}  // namespace conclave::server::recording_replica_test
