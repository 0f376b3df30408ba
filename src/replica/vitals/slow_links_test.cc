// Whole cells on slow links, with slow names, and through short outages. The simulator's profile `links` adds random
// cases.
#include "replica/testing/linked_cell.h"
#include "state/keys/request.h"

namespace conclave::replica::slow_links_test {
namespace {

class SlowLinks : public LinkedCell {};
INSTANTIATE_TEST_SUITE_P(Engines, SlowLinks, kEveryEngine, engine_name);

TEST_P(SlowLinks, LargeWritesCauseNoElectionAndAreSentOnce) {
  start(4);
  shape_all(megabits(2));
  for (const ReplicaId at : {master, follower, ReplicaId(4)}) ASSERT_TRUE(succeeds(at, next_node(1'000'000)));
  ASSERT_TRUE(cell->converge());
  EXPECT_TRUE(has_same_master());
  EXPECT_LT(bytes_to(third), 3'300'000U);
  EXPECT_LT(cell->world.bytes_sent(follower.value, master.value), 1'300'000U);
  for (const ReplicaId id : cell->ids) EXPECT_TRUE(cell->at(id).serving());
}

TEST_P(SlowLinks, ALinkThatSlowsDownUnderLoadCausesNoElection) {
  start();
  add_nodes(3, 100'000);
  shape_all({.bytes_per_second = 250'000, .queue = Duration::seconds(10)});
  add_nodes(2, 500'000);
  EXPECT_TRUE(has_same_master());
}

TEST_P(SlowLinks, SessionsLiveWhileTheLinkIsFull) {
  start();
  const SessionId session(77);
  ASSERT_TRUE(succeeds(follower, open_session(session, 2000)));
  shape_all(megabits(2));
  for (int i = 0; i < 3; ++i) cell->at(follower).submit(next_node(1'000'000), [](const Reply& /*reply*/) {});
  for (int i = 0; i < 30; ++i) {
    cell->at(follower).touch(session);
    run_for_ms(500);
    ASSERT_TRUE(cell->at(follower).serving());
  }
  EXPECT_TRUE(cell->at(master).state().session(session));
}

struct Confirmations final : ReplicaObserver {
  void on_applied(const state::Applied& /*applied*/) override {}
  void on_state_replaced() override {}
  void on_serving_changed(bool /*serving*/) override {}
  void on_touches_confirmed(uint64_t batch, std::span<const SessionId> except) override {
    last = batch;
    if (except.empty()) last_for_all = batch;
    unconfirmed.assign(except.begin(), except.end());
  }
  uint64_t last = 0;
  uint64_t last_for_all = 0;
  std::vector<SessionId> unconfirmed;
};

TEST_P(SlowLinks, AnExpiredSessionIsNotConfirmedToAReplicaThatLagsButOthersAre) {
  Confirmations confirmed;
  start();
  cell->at(follower).add_observer(&confirmed);
  const SessionId expired(77), other(78);
  ASSERT_TRUE(succeeds(follower, open_session(expired, 2000)));
  ASSERT_TRUE(succeeds(follower, open_session(other, 20'000)));
  shape(follower, megabits(2));
  add_nodes(2, 1'000'000);
  run_for_ms(3000);
  ASSERT_FALSE(cell->at(master).state().session(expired));
  const uint64_t first = cell->at(follower).touch(expired);
  for (int i = 0; i < 8; ++i) {
    const uint64_t batch = cell->at(follower).touch(other);
    run_for_ms(500);
    EXPECT_GE(confirmed.last, batch);
    EXPECT_EQ(confirmed.unconfirmed, std::vector{expired});
    EXPECT_TRUE(cell->at(follower).serving());
  }
  EXPECT_LT(confirmed.last_for_all, first);
  EXPECT_TRUE(within(3, [&] { return confirmed.last_for_all >= first; }));
  EXPECT_FALSE(cell->at(follower).state().session(expired));
  cell->at(follower).remove_observer(&confirmed);
}

TEST_P(SlowLinks, LeasesAreRenewedWhileTheLinkIsFullButNotByADeposedMaster) {
  start();
  for (const keys::Request::Body& body :
       {keys::Request::Body(keys::AnnounceRequest{1, "http://a:1"}), keys::Request::Body(keys::GrantRequest{7, 2})}) {
    ASSERT_TRUE(succeeds(master, {.body = state::KeysRequest{encode(keys::Request{keys::Caller::cell(), body})}}));
  }
  std::vector<int64_t> ttls;
  const auto renew_at = [&](ReplicaId id) {
    ttls.clear();
    cell->at(id).renew_leases({7, 8}, [&ttls](std::span<const int64_t> got) { ttls.assign(got.begin(), got.end()); });
    run_for_ms(500);
    return ttls;
  };
  shape_all(megabits(2));
  for (int i = 0; i < 2; ++i) cell->at(follower).submit(next_node(1'000'000), [](const Reply& /*reply*/) {});
  for (int i = 0; i < 16; ++i) EXPECT_EQ(renew_at(i < 8 ? follower : master), (std::vector<int64_t>{2, 0}));

  cell->world.host(master).pause();
  cell->world.isolate(master.value);
  run_for_ms(3000);
  cell->world.host(master).resume();
  EXPECT_TRUE(renew_at(master).empty());
}

TEST_P(SlowLinks, AReplicaThatIsCutOffWhileItLagsStillAdmitsReadOnlyClients) {
  start();
  shape(follower, megabits(2));
  add_nodes(1, 1'000'000);
  run_for_ms(1000);
  cell->world.isolate(follower.value);
  EXPECT_FALSE(within(30, [this] { return cell->at(follower).status().is_withdrawn; }));
}

TEST_P(SlowLinks, AReplicaThatFallsFarBehindStopsServingUntilItHasCaughtUp) {
  start();
  shape(follower, megabits(2));
  add_nodes(6, 1'000'000);
  EXPECT_FALSE(within(9, [this] { return !cell->at(follower).serving(); }));
  EXPECT_TRUE(within(7, [this] { return !cell->at(follower).serving(); }));
  EXPECT_TRUE(within(20, [this] { return cell->at(follower).serving(); }));
  EXPECT_EQ(cell->at(follower).status().applied, cell->at(master).status().applied);
}

TEST_P(SlowLinks, OnlyTimeoutsWithoutProgressCountAsStalls) {
  start();
  const auto stalls = [this] { return cell->process(master).world.peers.trouble(follower).stalls; };
  for (int i = 0; i < 2; ++i) {
    cell->world.isolate(follower.value);
    add_nodes(1, 20'000);
    run_for_ms(7000);
    EXPECT_EQ(stalls(), 1U);
    cell->world.heal_all();
    ASSERT_TRUE(cell->converge());
  }
  EXPECT_EQ(stalls(), 0U);
  shape(follower, {.packet_bytes_max = 1400});
  add_nodes(1, 20'000);
  EXPECT_TRUE(within(12, [&] { return stalls() == 2; }));
}

TEST_P(SlowLinks, AHungMasterIsReplacedAtOnceInSpiteOfItsBacklog) {
  start();
  shape_all(megabits(2));
  for (int i = 0; i < 4; ++i) cell->at(master).submit(next_node(1'000'000), [](const Reply& /*reply*/) {});
  run_for_ms(2000);
  cell->world.host(master).pause();
  run_for_ms(700);
  EXPECT_TRUE(cell->at(follower).status().standing == Standing::master ||
              cell->at(third).status().standing == Standing::master);
}

// Under Multi-Paxos, the entries travel in a promise, or the new master has to learn them.
TEST_P(SlowLinks, AnElectionSucceedsThatMustMoveLargeEntries) {
  for (const bool is_committed : {false, true}) {
    for (const int64_t pause_ms : {0, 40, 90}) {
      start();
      cell->world.cut(master.value, follower.value);
      if (!is_committed) cell->world.cut(third.value, master.value);
      for (int i = 0; i < 2; ++i) cell->at(master).submit(next_node(1'000'000), [](const Reply& /*reply*/) {});
      run_for_ms(20 + pause_ms);
      shape(follower, megabits(2));
      cell->world.host(master).crash(sim::Crash::power_cut);
      const auto works = [this] { return succeeds(follower, next_node(10)); };
      ASSERT_TRUE(works() || works()) << is_committed << " " << pause_ms;  // Its data may become stale meanwhile.
      EXPECT_LT(cell->world.bytes_sent(third.value, follower.value), 4'500'000U);
    }
  }
}

TEST_P(SlowLinks, ReplicasReconnectThroughASlowResolver) {
  start();
  for (const ReplicaId id : cell->ids) cell->world.set_resolver_delay(id, Duration::seconds(5));
  cell->world.reset_connections(master.value, follower.value);
  run_for_ms(200);
  EXPECT_TRUE(cell->process(master).world.peers.connected(follower));
  for (const ReplicaId id : cell->ids) {
    cell->world.host(id).crash();
    cell->world.host(id).restart();
  }
  run_for_ms(3000);
  EXPECT_EQ(cell->at(3).status().peers.front().trouble.resolver, "resolve host-1: no answer for 2 s");
  EXPECT_TRUE(within(4, [this] { return cell->master().has_value(); }));
}

TEST_P(SlowLinks, AReplicaDoesNotCountItsOwnPause) {
  start();
  const SessionId session(77);
  ASSERT_TRUE(succeeds(follower, open_session(session, 40'000)));
  cell->at(follower).touch(session);
  cell->world.host(follower).pause();
  run_for_ms(2300);
  cell->world.host(follower).resume();
  EXPECT_FALSE(cell->world.run_until([this] { return !cell->at(follower).serving(); }, Duration::seconds(3)));
}

TEST_P(SlowLinks, EachRequestWaitsForAMasterAsLongAsItsTimeout) {
  start();
  cell->world.isolate(follower.value);
  std::map<int64_t, state::Code> outcomes;
  for (const int64_t seconds : {0, 13, 4, 12}) {
    cell->at(follower).submit_with_timeout(
        next_node(10), Duration::seconds(seconds),
        [&outcomes, seconds](const Reply& reply) { outcomes[seconds] = reply.outcome.code; });
  }
  using Outcomes = decltype(outcomes);
  using enum state::Code;
  run_for_ms(3000);
  EXPECT_FALSE(cell->at(follower).serving());
  EXPECT_EQ(outcomes, (Outcomes{{0, connection_loss}}));
  run_for_ms(3000);
  EXPECT_GT(cell->at(follower).waiting_for_master(), Duration::seconds(5));
  cell->world.heal_all();
  run_for_ms(1000);
  EXPECT_FALSE(cell->at(follower).waiting_for_master());
  EXPECT_EQ(outcomes, (Outcomes{{0, connection_loss}, {4, connection_loss}, {12, ok}, {13, ok}}));
}

}  // namespace
}  // namespace conclave::replica::slow_links_test
