#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "frontend/etcd/testing/world.h"
#include "state/keys/testing/master.h"

namespace conclave::frontend::etcd::testing::throttle_test {

using keys::testing::put;
using keys::testing::txn;
using ::testing::HasSubstr;

class EtcdThrottleTest : public ::testing::Test {
 protected:
  static std::vector<uint64_t> puts(Client& from, const Bytes& key, size_t count) {
    std::vector<uint64_t> calls(count);
    for (uint64_t& call : calls) call = from.call(api::Method::put, put(key));
    return calls;
  }
  static int64_t count(Client& of, const std::vector<uint64_t>& calls, std::string_view status) {
    return std::ranges::count_if(calls, [&](uint64_t call) { return of.status(call) == status; });
  }
  // Enables authentication, with a user bob who has one permission.
  void permit_bob(keys::Permission permission) {
    using enum keys::UsersChange::Kind;
    for (const char* user : {"root", "bob"})
      world.elsewhere(keys::UsersChange{.kind = add_user, .user = user, .password = "!"});
    world.elsewhere(keys::UsersChange{.kind = add_role, .role = "r"});
    world.elsewhere(keys::UsersChange{.kind = grant_permission, .role = "r", .permission = std::move(permission)});
    world.elsewhere(keys::UsersChange{.kind = grant_role, .user = "bob", .role = "r"});
    world.elsewhere(keys::UsersChange{.kind = grant_role, .user = "root", .role = "root"});
    world.elsewhere(keys::UsersChange{.kind = enable});
  }
  size_t new_events(uint64_t call, int64_t watch_id = 0) {
    size_t events = 0;
    for (const auto& response : client.responses<api::WatchResponse>(call))
      events += response.watch_id == watch_id ? response.events.size() : 0;
    return events;
  }
  const tenants::Usage& usage() const { return world.tenants.defined().front()->usage; }

  World world{{.certificate_users = true}};
  Client client{world};
};

TEST_F(EtcdThrottleTest, CallsWaitForTheRateOfTheirPrefixAndDelayNoOthers) {
  world.tenants.define({{.name = "t", .limits = {.operations_per_second = 10}, .key_prefixes = {"t/"}}});
  const auto limited = puts(client, "t/a", 60), others = puts(client, "u", 60);
  EXPECT_EQ(count(client, others, ""), 60);
  EXPECT_EQ(count(client, limited, ""), 11);
  world.executor.advance(Duration::seconds(2));
  EXPECT_EQ(count(client, limited, ""), 31);
  world.executor.advance(Duration::seconds(10));
  EXPECT_EQ(count(client, limited, ""), 46);
  EXPECT_EQ(count(client, limited, "etcdserver: too many requests"), 14) << "they would have waited too long";
  EXPECT_EQ(world.replica.state().keyspace().find("t/a")->put().version, 46);
  EXPECT_EQ(usage().refused, 14U);
}

TEST_F(EtcdThrottleTest, TheConnectionsOfAUserTakeTurnsAndRootIsExempt) {
  world.tenants.define({{.name = "t", .users = {{"etcd", "ann"}}, .limits = {.operations_per_second = 10}},
                        {.name = "others", .limits = {.operations_per_second = 1}, .key_prefixes = {""}}});
  Client greedy(world, true, "CN=ann"), modest(world, true, "CN=ann"), root(world, true, "CN=root");
  puts(greedy, "a", 40);
  const auto few = puts(modest, "b", 5), exempt = puts(root, "c", 5);
  EXPECT_EQ(count(root, exempt, ""), 5);
  EXPECT_EQ(count(modest, few, ""), 0);
  world.executor.advance(Duration::millis(1100));
  EXPECT_EQ(count(modest, few, ""), 5);
}

TEST_F(EtcdThrottleTest, TheOperationsOfATransactionAndTheBytesOfResponsesCount) {
  world.tenants.define({{.name = "t", .limits = {.bytes_per_second = 10'000}, .key_prefixes = {"t/"}}});
  client.call(api::Method::txn, txn(put("t/a"), txn(put("t/b"), put("t/c"))));
  EXPECT_EQ(usage().operations, 3U);
  world.elsewhere(txn(put("t/large", Bytes(30'000, 'x'))));
  EXPECT_EQ(client.status(client.call(api::Method::range, keys::RangeRequest{.key = "t/large"})), "");
  const auto next = puts(client, "t/a", 1);
  world.executor.advance(Duration::millis(1900));
  EXPECT_EQ(count(client, next, "open"), 1);
  world.executor.advance(Duration::millis(300));
  EXPECT_EQ(count(client, next, ""), 1);
}

TEST_F(EtcdThrottleTest, WatchesAreLimitedAndTheirEventsCount) {
  world.tenants.define({{.name = "t", .limits = {.watches = 1}, .key_prefixes = {"t/"}}});
  const auto watch = [&](const Bytes& key) {
    const uint64_t call = client.call(api::Method::watch, api::WatchRequest{api::WatchCreate{.key = key}});
    return std::pair(call, client.responses<api::WatchResponse>(call).at(0).cancel_reason);
  };
  const uint64_t first = watch("t/a").first;
  EXPECT_THAT(watch("t/b").second, HasSubstr("the tenant t has reached its limit of 1 watches"));
  EXPECT_EQ(watch("u").second, "");
  world.elsewhere(txn(put("t/a", Bytes(1000, 'x'))));
  world.executor.advance(Duration::millis(10));
  EXPECT_GT(usage().traffic_bytes, 1000U);
  client.write({.kind = api::RelayFrame::Kind::cancel, .call = first});
  world.executor.advance(Duration::millis(10));
  EXPECT_EQ(watch("t/b").second, "");
}

TEST_F(EtcdThrottleTest, EventsWaitForTheRateUntilTheTenantIsRemoved) {
  world.tenants.define({{.name = "t", .limits = {.bytes_per_second = 100'000}, .key_prefixes = {"t/"}}});
  const uint64_t call = client.call(api::Method::watch, api::WatchRequest{api::WatchCreate{.key = "t/a"}});
  size_t events = 0;
  const auto events_after = [&](int64_t ms) {
    world.executor.advance(Duration::millis(ms));
    for (const auto& response : client.responses<api::WatchResponse>(call)) events += response.events.size();
    return events;
  };
  for (int n = 0; n < 20; ++n, events_after(1)) world.elsewhere(txn(put("t/a", Bytes(100'000, 'x'))));
  EXPECT_LE(events, 3U);
  EXPECT_THAT(events_after(6000), ::testing::AllOf(::testing::Ge(7U), ::testing::Le(11U)));
  world.tenants.define({});
  EXPECT_EQ(events_after(100), 20U);
}

TEST_F(EtcdThrottleTest, EventsArriveWhileCallsUseTheWholeRate) {
  world.tenants.define({{.name = "t", .limits = {.bytes_per_second = 100'000}, .key_prefixes = {"t/"}}});
  const uint64_t call = client.call(api::Method::watch, api::WatchRequest{api::WatchCreate{.key = "t/leader"}});
  client.call(api::Method::put, put("t/data", Bytes(500'000, 'x')));
  world.elsewhere(txn(put("t/leader")));
  world.executor.advance(Duration::millis(100));
  EXPECT_EQ(new_events(call), 1U);
}

TEST_F(EtcdThrottleTest, CallsSucceedWhileAWatchCatchesUpAtALowRate) {
  for (int n = 0; n < 1000; ++n) world.elsewhere(txn(put("t/a", Bytes(1000, 'x'))));
  world.tenants.define({{.name = "t", .limits = {.bytes_per_second = 20'000}, .key_prefixes = {"t/"}}});
  const uint64_t call = client.call(api::Method::watch, api::WatchRequest{api::WatchCreate{"t/a", {}, 1}});
  world.executor.advance(Duration::seconds(1));
  const auto small = puts(client, "t/b", 1);
  world.executor.advance(Duration::seconds(2));
  EXPECT_EQ(count(client, small, ""), 1);
  EXPECT_THAT(new_events(call), ::testing::AllOf(::testing::Ge(60U), ::testing::Le(110U)));
}

TEST_F(EtcdThrottleTest, ThrottledWatchesDoNotDelayOthersOfTheirStream) {
  for (int n = 0; n < 20; ++n) world.elsewhere(txn(put("t/a", Bytes(100'000, 'x')), put("u", Bytes(100'000, 'x'))));
  world.tenants.define({{.name = "t", .limits = {.bytes_per_second = 1000}, .key_prefixes = {"t/"}}});
  const uint64_t call = client.begin(api::Method::watch);
  for (int n = 0; n < 50; ++n) client.send(call, api::WatchRequest{api::WatchCreate{"t/a", {}, 1}});
  client.send(call, api::WatchRequest{api::WatchCreate{.key = "u", .start_revision = 1, .watch_id = 99}});
  world.executor.advance(Duration::millis(200));
  EXPECT_EQ(new_events(call, 99), 20U);
}

TEST_F(EtcdThrottleTest, ElectionObserversWaitForTheRate) {
  world.tenants.define({{.name = "t", .limits = {.bytes_per_second = 100'000}, .key_prefixes = {"t/"}}});
  world.elsewhere(txn(put("t/1")));
  const uint64_t call = client.call(api::Method::observe, api::LeaderRequest{"t"});
  for (int n = 0; n < 20; ++n, world.executor.advance(Duration::millis(1)))
    world.elsewhere(txn(put("t/1", Bytes(100'000, 'x'))));
  const size_t early = client.responses<api::LeaderResponse>(call).size();
  EXPECT_LE(early, 4U);
  world.executor.advance(Duration::seconds(20));
  EXPECT_EQ(early + client.responses<api::LeaderResponse>(call).size(), 21U);
}

TEST_F(EtcdThrottleTest, DeniedCallsCostTheOwnerOfThePrefixNothing) {
  permit_bob({keys::Access::read, "t/", "t0"});
  world.tenants.define({{.name = "t", .limits = {.operations_per_second = 1}, .key_prefixes = {"t/"}}});
  Client bob(world, true, "CN=bob");
  EXPECT_EQ(count(client, puts(client, "t/a", 5), "etcdserver: user name is empty"), 5);
  EXPECT_EQ(count(bob, puts(bob, "t/a", 5), "etcdserver: permission denied"), 5);
  EXPECT_EQ(usage().operations, 0U);
}

TEST_F(EtcdThrottleTest, AnElectionBelongsToTheTenantOfItsKeys) {
  permit_bob({keys::Access::read_write, "t/e/", "t/e0"});
  world.tenants.define({{.name = "t", .key_prefixes = {"t/"}}});
  Client bob(world, true, "CN=bob");
  EXPECT_EQ(bob.status(bob.call(api::Method::campaign, api::CampaignRequest{.name = "t/e"})), "");
  bob.call(api::Method::leader, api::LeaderRequest{"t/e"});
  EXPECT_EQ(usage().operations, 2U);
}

TEST_F(EtcdThrottleTest, TheEmptyPrefixAlsoCoversLeasesAndElections) {
  world.tenants.define({{.name = "t", .key_prefixes = {""}}});
  client.call(api::Method::lease_grant, api::LeaseGrantRequest{.ttl = 10, .id = 7});
  client.call(api::Method::lease_time_to_live, api::TimeToLiveRequest{.id = 7});
  client.call(api::Method::proclaim, api::ProclaimRequest{.leader = api::LeaderKey{"e", "e/7"}});
  client.call(api::Method::leader, api::LeaderRequest{"e"});
  EXPECT_EQ(usage().operations, 4U);
}

}  // namespace conclave::frontend::etcd::testing::throttle_test
