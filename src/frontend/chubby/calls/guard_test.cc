#include "frontend/chubby/testing/world.h"

namespace conclave::frontend::chubby {
namespace guard_test {

wire::Call guarded(wire::Call call, const std::string& sequencer) {
  call.set_sequencer(sequencer);
  return call;
}

TEST_F(ChubbyTest, AGuardedChangeIsMadeOnlyWhileItsLockIsHeld) {
  lead();
  TestClient holder = client();
  holder.make(1, "/lock");
  holder.make(2, "/data");
  const std::string first = holder.acquire(1).acquired().sequencer();
  EXPECT_EQ(holder.call(guarded(TestClient::set_call(2, "one"), first)).code(), wire::OK);
  holder.release(1);
  const std::string second = holder.acquire(1).acquired().sequencer();
  const wire::Call create = TestClient::open_call(3, "/new", kWrite, wire::Open::MUST);
  for (const std::string& stale : {first, std::string("no sequencer")}) {
    for (const wire::Call& change : {TestClient::set_call(2, "two"), TestClient::delete_call(2), create}) {
      EXPECT_EQ(holder.call(guarded(change, stale)).code(), wire::LOCK_NOT_HELD) << change.DebugString();
    }
  }
  EXPECT_EQ(contents("/data") + contents("/new"), "one(none)");
  EXPECT_EQ(holder.call(guarded(create, second)).code(), wire::OK);
  EXPECT_EQ(holder.call(guarded(TestClient::delete_call(2), second)).code(), wire::OK);
  holder.release(1);
  const std::string shared = holder.acquire(1, /*shared=*/true).acquired().sequencer();
  EXPECT_EQ(holder.call(guarded(TestClient::set_call(1, "x"), shared)).code(), wire::BAD_ARGUMENT);
}

TEST_F(ChubbyTest, AGuardSeesAReleaseThatIsNotAppliedYet) {
  lead();
  TestClient holder = client(), writer = client();
  holder.make(1, "/lock");
  writer.make(1, "/data");
  const std::string sequencer = holder.acquire(1).acquired().sequencer();
  replica.hold_log = true;
  holder.ask(TestClient::release_call(1));
  const uint64_t write = writer.ask(guarded(TestClient::set_call(1, "late"), sequencer));
  replica.apply_log();
  executor.run();
  EXPECT_EQ(writer.code(write), wire::LOCK_NOT_HELD);

  Bytes forwarded;
  encode(replica.requests.back(), &forwarded);
  EXPECT_EQ(state::decode_request(forwarded).value().guard, replica.requests.back().guard);
}

TEST_F(ChubbyTest, HandshakesBeyondTheBoundWaitAndAreDroppedIfAbandoned) {
  lead();
  replica.hold = true;
  std::vector<TestClient> clients;
  while (clients.size() < 1'026) clients.emplace_back(connect()).hello();
  EXPECT_EQ(replica.held(), 1'024);
  hang_up(clients[1'024]);
  replica.hold = false;
  replica.let_go();
  executor.run();
  EXPECT_TRUE(clients.back().welcomed());
  EXPECT_EQ(replica.state().sessions().size(), 1'025);
}

TEST_F(ChubbyTest, CandidatesThatLeadEachOthersElectionsAreNotDeadlocked) {
  lead();
  TestClient one = client(), other = client();
  for (TestClient* each : {&one, &other}) {
    each->call(TestClient::open_call(1, "/a", kWrite, wire::Open::IF_MISSING));
    each->call(TestClient::open_call(2, "/b", kWrite, wire::Open::IF_MISSING));
  }
  ASSERT_EQ(one.acquire(1).code(), wire::OK);
  ASSERT_EQ(other.acquire(2).code(), wire::OK);
  wire::Call standing = TestClient::await_call(2);
  standing.mutable_await_lock()->set_stands_by(true);
  one.ask(standing);
  const uint64_t wait = other.ask(TestClient::await_call(1, /*shared=*/false, /*gives_way=*/true));
  advance(Duration::seconds(1));
  EXPECT_EQ(other.code(wait), std::nullopt);
}

}  // namespace guard_test
}  // namespace conclave::frontend::chubby
