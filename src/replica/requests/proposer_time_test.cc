// What the master does as time passes: sessions, containers, lock-delays.
#include <gtest/gtest.h>

#include "replica/testing/proposer.h"
#include "state/keys/keyspace.h"
#include "state/keys/request.h"

namespace conclave::replica {
namespace {

class ProposerInSlices : public ProposerTest {
 protected:
  int64_t time_left() override { return left; }
  void spend(int64_t nanoseconds) override { left -= nanoseconds; }

  // Returns how many turns it took.
  int run_until(const std::function<bool()>& is_done) {
    int turns = 0;
    for (; turns < 1000 && !is_done(); ++turns) {
      left = 10'000;
      tick();
      settle();
    }
    EXPECT_TRUE(is_done());
    return turns;
  }
  // Creates /a and the sessions 7 and 8, in the requests 1 to 3.
  void begin_with_sessions() {
    begin();
    proposer.take(kPeer,
                  from_peer(1, {create("/a"), open_session(SessionId(7), 1000), open_session(SessionId(8), 1000)}));
    run_until([this] { return service.session_count() == 2; });
  }
  static state::MultiRequest many_writes() { return {{100, state::SetDataRequest{.path = "/a", .data = "many"}}}; }
  void prepare_many_writes() {
    begin_with_sessions();
    const state::PrepareRequest prepare{.name = "p", .changes = many_writes(), .contents = std::vector<Zxid>(100)};
    proposer.take(kPeer, from_peer(4, {{.session = SessionId(7), .body = prepare}}));
    run_until([this] { return service.exists("/txn/held/p"); });
  }

  int64_t left = 10'000;
};

TEST_F(ProposerInSlices, ALongMultiTakesSeveralTurnsAndKeepsItsPlace) {
  begin();
  settle();
  state::MultiRequest multi;
  for (int i = 0; i < 100; ++i)
    multi.ops.emplace_back(std::get<state::CreateRequest>(create("/" + std::to_string(i), "data").body));
  proposer.take(kPeer, from_peer(1, {state::Request{.body = multi}, create("/99/child", "")}));
  int turns = 0;
  for (; turns < 100 && !service.exists("/99/child"); ++turns) {
    left = 10'000;
    tick();
    settle();
  }
  EXPECT_GT(turns, 10);
  ASSERT_LT(turns, 100);
  EXPECT_EQ(service.get("/0", {})->data, "data");
}

TEST_F(ProposerInSlices, AForwardedMultiIsDecodedInSlicesAndRefusedIfItsEndIsMalformed) {
  begin();
  settle();
  state::MultiRequest multi;
  for (int i = 0; i < 300; ++i)
    multi.ops.emplace_back(std::get<state::CreateRequest>(create("/" + std::to_string(i), "data").body));
  Forward forward = from_peer(1, {{.body = multi}, {.body = multi}, create("/299/child", "")});
  forward.items.front().body.remove_suffix(1);
  proposer.take(kPeer, forward);
  bodies.clear();
  int turns_to_refusal = 0;
  for (int turn = 0; turn < 500; ++turn) {
    left = 10'000;
    tick();
    settle();
    turns_to_refusal += answers.empty() ? 1 : 0;
  }
  EXPECT_GT(turns_to_refusal, 10);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(code(0), Code::bad_arguments);
  EXPECT_TRUE(service.exists("/299/child"));
}

TEST_F(ProposerInSlices, M5_AMultiThatIsBeingDecodedStaysBehindAHeldWriteOfItsSession) {
  left = 1'000'000;
  begin();
  proposer.take(kPeer, from_peer(1, {create("/a"), open_session(SessionId(7), 1000)}));
  settle();
  gate = [](const state::Transaction&) { return false; };
  state::MultiRequest multi;
  multi.ops.assign(300, state::SetDataRequest{.path = "/a", .data = "second"});
  left = 10'000;
  proposer.take(kPeer, from_peer(3, {set("/a", "first", -1, SessionId(7)), {.session = SessionId(7), .body = multi}}));
  gate = nullptr;
  left = 10'000'000;
  proposer.release(tickets.at(0));
  settle();
  EXPECT_EQ(service.stat("/a", {})->version, 301);
  EXPECT_EQ(service.get("/a", {})->data, "second");
}

TEST_F(ProposerInSlices, AReleasedMultiIsSlicedAndTheGateIsToldWhenItIsEvaluated) {
  begin_with_sessions();
  gate = [](const state::Transaction&) { return false; };
  proposer.take(kPeer, from_peer(4, {{.session = SessionId(7), .body = many_writes()}}));
  run_until([this] { return !tickets.empty(); });
  gate = nullptr;
  int told = 0;
  proposer.release(tickets.at(0), [&] { ++told; });
  EXPECT_GT(run_until([&] { return told > 0; }), 10);
  EXPECT_EQ(service.stat("/a", {})->version, 100);
  proposer.release(tickets.at(0), [&] { ++told; });
  EXPECT_EQ(told, 2) << "also for an unknown ticket";
}

TEST_F(ProposerInSlices, M5_MultisThatWaitedForADecisionAreSlicedInOrder) {
  prepare_many_writes();
  const state::Request multi{.session = SessionId(8), .body = many_writes()};
  proposer.take(kPeer, from_peer(5, {multi, multi, set("/a", "last", 200, SessionId(8))}));
  run_until([this] { return proposer.figures().held == 3; });
  proposer.take(kPeer,
                from_peer(8, {{.session = SessionId(7), .body = state::DecideRequest{.name = "p", .commit = false}}}));
  EXPECT_GT(run_until([this] { return service.get("/a", {})->data == "last"; }), 20);
}

TEST_F(ProposerInSlices, O3_ANewMasterReadsPreparedTransactionsInSlicesBeforeItTakesWrites) {
  prepare_many_writes();
  begin(3);
  proposer.take(kPeer, from_peer(1, {set("/a", "early", -1, SessionId(8)), create("/b")}, 3));
  EXPECT_GT(run_until([this] { return service.exists("/b"); }), 10);
  EXPECT_EQ(proposer.figures().held, 1U);
  EXPECT_EQ(service.stat("/a", {})->version, 0);
}

TEST_F(ProposerInSlices, NoSessionExpiresWhileANewMasterReadsPreparedTransactions) {
  prepare_many_writes();
  begin(3);
  proposer.take(kPeer, from_peer(1, {resume_session(SessionId(8))}, 3));
  left = 0;
  for (int i = 0; i < 30; ++i) {
    now = now + Duration::millis(100);
    tick();
  }
  run_until([this] { return proposer.figures().backlog == 0; });
  EXPECT_EQ(service.session_count(), 2U);
  run_until([this] {
    now = now + Duration::millis(100);
    return service.session_count() == 0;
  });
}

TEST_F(ProposerTest, OnlyItsOwnerKeepsASessionAlive) {
  begin();
  proposer.take(kPeer, from_peer(1, {open_session(SessionId(5), 1000), open_session(SessionId(6), 1000)}));
  settle();
  take_own(ForwardKind::request, {kSelf, 7, 1}, resume_session(SessionId(6)));
  settle();
  for (uint64_t i = 0; i < 30; ++i) {
    now = now + Duration::millis(100);
    for (const int64_t session : {5, 6}) deadlines.touch(kPeer, SessionId(session));
    if (i % 2) proposer.take(kPeer, from_peer(3 + i / 2, {set("/n", "x", -1, SessionId(6))}));  // refused: moved
    tick();
    settle();
    if (i == 8) {
      EXPECT_TRUE(service.session(SessionId(6))) << "expired early";
    }
  }
  EXPECT_TRUE(service.session(SessionId(5)));
  EXPECT_FALSE(service.session(SessionId(6)));
}

TEST_F(ProposerTest, ResumingASessionIsASignOfItsLife) {
  begin();
  proposer.take(kPeer, from_peer(1, {open_session(SessionId(5), 1000), open_session(SessionId(6), 1000)}));
  settle();
  for (int i = 0; i < 20; ++i) {
    if (i == 9) {
      proposer.take(kPeer, from_peer(3, {resume_session(SessionId(5))}));
      take_own(ForwardKind::request, {kSelf, 7, 1}, resume_session(SessionId(6)));
    }
    now = now + Duration::millis(100);
    tick();
    settle();
    if (i == 17) {
      EXPECT_EQ(service.session_count(), 2u);
    }
  }
  for (int i = 0; i < 10; ++i) {
    now = now + Duration::millis(100);
    tick();
  }
  settle();
  EXPECT_EQ(service.session_count(), 0u);
}

TEST_F(ProposerTest, DueContainersAndSilentSessionsGoByTheMastersOwnRequests) {
  begin();
  settle();
  proposer.take(kPeer, from_peer(1, {open_session(SessionId(5), 1000), create("/c", "", state::NodeKind::container),
                                     create("/e", "", state::NodeKind::ephemeral, SessionId(5))}));
  settle();
  proposer.take(kPeer, from_peer(4, {create("/c/child")}));
  settle();
  proposer.take(kPeer, from_peer(5, {{.session = {}, .identities = {}, .body = state::DeleteRequest{"/c/child"}}}));
  settle();
  for (int i = 0; i < 700; ++i) {
    now = now + Duration::millis(100);
    tick();
    settle();
    if (i == 8) {
      EXPECT_TRUE(service.exists("/e")) << "expired early";
    }
  }
  EXPECT_FALSE(service.exists("/c"));
  EXPECT_FALSE(service.exists("/e"));
  EXPECT_FALSE(service.session(SessionId(5)));
}

TEST_F(ProposerTest, B48_ANewMasterGivesEverySessionItsWholeTimeout) {
  begin(2);
  settle();
  proposer.take(kPeer, from_peer(1, {open_session(SessionId(5), 1000)}));
  settle();
  const auto wait = [&](int hundred_ms) {
    for (int i = 0; i < hundred_ms; ++i) {
      now = now + Duration::millis(100);
      tick();
      settle();
    }
  };
  wait(9);
  proposer.end();
  begin(3);
  settle();
  wait(9);
  EXPECT_TRUE(service.session(SessionId(5))) << "nobody had told this master that the session lives";
  wait(20);
  EXPECT_FALSE(service.session(SessionId(5)));
}

TEST_F(ProposerTest, CH_39_ALostLockIsFreeAfterItsDelayWhichANewMasterBeginsAnew) {
  begin(2);
  settle();
  proposer.take(kPeer, from_peer(1, {open_session(SessionId(5), 1000),
                                     create("/lock"),
                                     {.session = SessionId(5),
                                      .identities = {},
                                      .body = state::AcquireLockRequest{.path = "/lock", .delay_ms = 3000}}}));
  settle();
  ASSERT_TRUE(service.lock("/lock") != nullptr && service.lock("/lock")->is_held());
  const auto wait = [&](int hundred_ms) {
    for (int i = 0; i < hundred_ms; ++i) {
      now = now + Duration::millis(100);
      tick();
      settle();
    }
  };
  while (service.session(SessionId(5))) wait(1);
  EXPECT_EQ(service.locks_lost().size(), 1u);
  wait(29);
  EXPECT_EQ(service.locks_lost().size(), 1u);
  proposer.end();
  begin(3);
  settle();
  wait(29);
  EXPECT_EQ(service.locks_lost().size(), 1u) << "this master has not seen so much of it pass";
  wait(2);
  EXPECT_TRUE(service.locks_lost().empty());
  EXPECT_TRUE(service.lock("/lock")->places().empty());
}

TEST_F(ProposerTest, CH_39_TheDelayOfADeletedLockEndsQuietly) {
  begin(2);
  proposer.take(kPeer, from_peer(1, {open_session(SessionId(5), 1000),
                                     create("/lock"),
                                     {.session = SessionId(5),
                                      .identities = {},
                                      .body = state::AcquireLockRequest{.path = "/lock", .delay_ms = 1000}}}));
  settle();
  const auto wait = [&] {
    now = now + Duration::millis(100);
    tick();
    settle();
  };
  while (service.session(SessionId(5))) wait();
  proposer.take(kPeer, from_peer(4, {{.session = {}, .identities = {}, .body = state::DeleteRequest{"/lock"}}}));
  settle();
  const Zxid zxid = service.last_zxid();
  for (int i = 0; i < 20; ++i) wait();
  EXPECT_EQ(service.last_zxid(), zxid);
  EXPECT_TRUE(answers.empty());
}

TEST_F(ProposerTest, ANewMasterRestartsManyLockDelaysInTheBackground) {
  options.evaluator.epoch_counter_high = 100'000;
  begin();
  proposer.take(kPeer, from_peer(1, {open_session(SessionId(5), 1000), create("/lock")}));
  for (uint64_t handle = 0; handle < 700; ++handle) {
    const state::AcquireLockRequest acquire{.path = "/lock", .handle = handle, .exclusive = false, .delay_ms = 60'000};
    proposer.take(kPeer, from_peer(3 + handle, {{.session = SessionId(5), .identities = {}, .body = acquire}}));
    settle();
  }
  const auto wait = [&](int hundred_ms) {
    for (int i = 0; i < hundred_ms; ++i) {
      now = now + Duration::millis(100);
      tick();
      settle();
    }
  };
  wait(100);
  ASSERT_EQ(service.locks_lost().size(), 700U);
  begin(3);
  wait(620);
  EXPECT_EQ(service.locks_lost().size(), 700U - 512);
  Budget all = Budget::unlimited();
  EXPECT_TRUE(deadlines.catch_up(all));
  wait(620);
  EXPECT_TRUE(service.locks_lost().empty());
}

TEST_F(ProposerTest, ASyncOvertakesRequestsThatWaitForRoom) {
  begin();
  settle();
  engine_refuses = true;
  for (uint64_t n = 1; n <= 10; ++n) proposer.take(kPeer, from_peer(n, {create("/n" + std::to_string(n))}));
  take_own(ForwardKind::sync, {kSelf, 7, 1}, {});
  proposer.flush();
  EXPECT_GT(proposer.figures().backlog, 0U);
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].second.after_index, Index(9));
}

TEST_F(ProposerTest, M9_ClientsAreServedWhileManyLeasesOfKeysExpire) {
  options.evaluator.epoch_counter_high = 100'000;
  begin();
  uint64_t number = 0;
  const auto ask = [&](keys::Request::Body body) {
    take_own(ForwardKind::request, {kSelf, 7, ++number},
             {.body = state::KeysRequest{encode(keys::Request{keys::Caller::cell(), std::move(body)})}});
  };
  ask(keys::AnnounceRequest{1, "http://a:1"});
  for (int64_t lease = 1; lease <= 5000; ++lease) {
    ask(keys::GrantRequest{lease, 2});
    settle();
  }
  const auto advance = [&] {
    now = now + Duration::millis(100);
    tick();
  };
  for (int i = 0; i < 30; ++i) advance();  // nothing is applied meanwhile
  ask(keys::GrantRequest{9999, 1000});
  for (int i = 0; i < 500 && !service.keyspace().leases().contains(9999); ++i) settle();
  EXPECT_GE(service.keyspace().leases().size(), 4000U);
  for (int i = 0; i < 500; ++i) {
    advance();
    settle();
  }
  EXPECT_EQ(service.keyspace().leases().size(), 1U);
}

TEST_F(ProposerTest, ANewMasterServesSessionsBeforeItHasStartedAllTimers) {
  begin();
  for (int64_t id = 1; id <= 900; ++id) {
    proposer.take(kPeer, from_peer(static_cast<uint64_t>(id), {open_session(SessionId(id), 1000)}));
    settle();
  }
  begin(3);
  EXPECT_LT(deadlines.sessions(), 600U);
  EXPECT_TRUE(deadlines.touch(kPeer, SessionId(899)));
  proposer.take(kPeer, from_peer(1,
                                 {{.session = SessionId(898), .identities = {}, .body = state::CloseSessionRequest{}},
                                  open_session(SessionId(3000), 1000)},
                                 3));
  Budget all = Budget::unlimited();
  EXPECT_TRUE(deadlines.catch_up(all));
  settle();
  EXPECT_EQ(service.session_count(), 900U);
  EXPECT_EQ(deadlines.sessions(), 900U);
}

}  // namespace
}  // namespace conclave::replica
