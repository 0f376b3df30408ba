#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "env/clients/client_buffers.h"
#include "env/memory.h"
#include "frontend/etcd/testing/world.h"
#include "frontend/etcd/watches/span_index.h"
#include "state/keys/testing/master.h"

namespace conclave::frontend::etcd::testing {
namespace watches_test {

using keys::testing::put;
using keys::testing::txn;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using FrameKind = api::RelayFrame::Kind;

class WatchesTest : public ::testing::Test {
 protected:
  uint64_t watch(api::WatchCreate request) {
    return client.call(api::Method::watch, api::WatchRequest{std::move(request)});
  }
  // One line for each message: "a2 -b3 @3" for events, "@3" for progress.
  std::vector<std::string> told(uint64_t call) {
    world.executor.advance(Duration::millis(10));
    std::vector<std::string> lines;
    for (const auto& response : client.responses<api::WatchResponse>(call)) {
      if (response.created && !response.canceled) continue;
      std::string& line = lines.emplace_back();
      for (const api::Event& event : response.events) {
        line += fmt::format("{}{}{} ", event.kv.version == 0 ? "-" : "", event.kv.key, event.kv.mod_revision);
      }
      line += response.compact_revision != 0 ? fmt::format("compacted {}", response.compact_revision)
              : response.canceled            ? response.cancel_reason
                                             : fmt::format("@{}", response.header.revision);
    }
    return lines;
  }

  World world;
  Client client{world};
};

TEST_F(WatchesTest, TheChangesOfOneTurnAreOneMessage) {
  const uint64_t call = watch({.key = "a", .range_end = "c"});
  world.elsewhere(txn(put("b"), put("a"), put("c")));
  world.elsewhere(txn(keys::DeleteRequest{"a"}));
  EXPECT_THAT(told(call), ElementsAre("b2 a2 -a3 @3"));
}

TEST_F(WatchesTest, WatchesOfTheSameChangeKeepTheirOwnIdsRangesAndOptions) {
  world.elsewhere(txn(put("a", "old")));
  const uint64_t plain = watch({.key = "a", .watch_id = 7}), same = watch({.key = "a", .watch_id = 8});
  const uint64_t with_previous = watch({.key = "a", .prev_kv = true}), wide = watch({.key = "a", .range_end = "c"});
  world.elsewhere(txn(put("a", "new"), put("b")));
  EXPECT_THAT(told(wide), ElementsAre("a3 b3 @3"));
  const auto last = [&](uint64_t call) {
    const api::WatchResponse response = client.responses<api::WatchResponse>(call).back();
    const api::Event& event = response.events.at(0);
    return fmt::format("{} {} {}", response.watch_id, event.kv.value, event.prev_kv ? event.prev_kv->value : "-");
  };
  EXPECT_EQ(last(plain), "7 new -");
  EXPECT_EQ(last(same), "8 new -");
  EXPECT_EQ(last(with_previous), "0 new old");
}

TEST_F(WatchesTest, AClientThatDoesNotReadCostsNothingAndMissesNothing) {
  const uint64_t call = watch({.key = "a", .range_end = "c"});
  world.elsewhere(txn(put("a")));
  world.executor.run();
  client.write({.kind = FrameKind::pause, .call = call});
  for (int i = 0; i < 3; ++i) world.elsewhere(txn(put("a", Bytes(200'000, 'x')), put("b")));
  client.send(call, api::WatchRequest{api::WatchProgress{}});
  EXPECT_THAT(told(call), ElementsAre("a2 @2"));
  EXPECT_EQ(world.server->figures().watches_behind, 1U);
  client.write({.kind = FrameKind::resume, .call = call});
  EXPECT_THAT(told(call), ElementsAre("a3 b3 a4 b4 @4", "a5 b5 @5", "@5"));
  EXPECT_EQ(world.server->figures().watches_behind, 0U);
}

TEST_F(WatchesTest, ACompactionCancelsOnlyWhoIsBehindIt) {
  const uint64_t level = watch({.key = "a"}), slow = watch({.key = "a"});
  client.write({.kind = FrameKind::pause, .call = slow});
  for (int i = 0; i < 3; ++i) world.elsewhere(txn(put("a")));
  world.elsewhere(keys::CompactRequest{4});
  world.elsewhere(txn(put("b")));
  EXPECT_THAT(told(level), ElementsAre("a2 a3 a4 @4"));
  client.write({.kind = FrameKind::resume, .call = slow});
  EXPECT_THAT(told(slow), ElementsAre("compacted 4"));
  EXPECT_EQ(world.server->figures().watches, 1U);
}

TEST_F(WatchesTest, AnImportCancelsThoseThatWouldMissItsKeys) {
  const uint64_t before = watch({.key = "a"}), after = watch({.key = "a", .start_revision = 51});
  world.elsewhere(keys::ImportRequest{50, {{"a", 3, 40, 2, "1", 0}}});
  world.elsewhere(txn(put("a")));
  EXPECT_THAT(told(before), ElementsAre("compacted 51"));
  EXPECT_THAT(told(after), ElementsAre("a51 @51"));
}

TEST_F(WatchesTest, AHugeRevisionStaysWhole) {
  for (int i = 0; i < 3000; ++i) world.elsewhere(txn(put(fmt::format("k{}", i))));
  const uint64_t call = watch({.key = "k", .range_end = "l"});
  world.elsewhere(txn(keys::DeleteRequest{"k", "l"}));
  world.executor.advance({});
  EXPECT_EQ(client.responses<api::WatchResponse>(call).at(1).events.size(), 3000U);
}

TEST_F(WatchesTest, ProgressGoesToIdleWatchesThatHaveBegun) {
  const uint64_t idle = watch({.key = "a", .progress_notify = true}), unasked = watch({.key = "a"});
  const uint64_t later = watch({.key = "a", .start_revision = 4, .progress_notify = true});
  client.send(later, api::WatchRequest{api::WatchProgress{}});
  world.elsewhere(txn(put("b")));
  world.executor.advance(Duration::seconds(5));
  EXPECT_THAT(told(idle), ElementsAre("@2"));
  EXPECT_THAT(told(unasked), IsEmpty());
  EXPECT_THAT(told(later), IsEmpty());
  world.elsewhere(txn(put("b")));
  world.executor.advance(Duration::millis(200));
  EXPECT_THAT(told(later), ElementsAre("@3"));
}

TEST_F(WatchesTest, ProgressWaitsForAWatchThatIsAddedInThePast) {
  world.elsewhere(txn(put("b")));
  const uint64_t call = watch({.key = "a"});
  client.send(call, api::WatchRequest{api::WatchProgress{}});
  client.write({.kind = FrameKind::pause, .call = call});
  client.send(call, api::WatchRequest{api::WatchCreate{.key = "b", .start_revision = 2}});
  client.send(call, api::WatchRequest{api::WatchProgress{}});
  client.write({.kind = FrameKind::resume, .call = call});
  EXPECT_THAT(told(call), ElementsAre("@2", "b2 @2", "@2"));
}

TEST_F(WatchesTest, ManyChangesForManyWatchesAreSpreadOverTurns) {
  world.executor.jobs().set_slice(Duration::micros(62));
  const uint64_t call = client.begin(api::Method::watch);
  for (int i = 0; i < 600; ++i) client.send(call, api::WatchRequest{api::WatchCreate{.key = "k", .range_end = "l"}});
  for (int i = 0; i < 900; ++i) world.elsewhere(txn(put(fmt::format("k{}", i))));
  size_t events = 0, behind_max = 0;
  while (world.executor.run_turn()) {
    const size_t before = events;
    for (const auto& response : client.responses<api::WatchResponse>(call)) events += response.events.size();
    ASSERT_LT(events - before, 3000U);
    behind_max = std::max(behind_max, world.server->figures().watches_behind);
  }
  EXPECT_GE(behind_max, 597U) << "all, except the three that can catch up within one turn";
  EXPECT_EQ(events, 600U * 900);
}

TEST_F(WatchesTest, FilteredChangesCostNothingAndAClosedStreamIsRemovedInSlices) {
  world.executor.jobs().set_slice(Duration::micros(62));
  for (int i = 0; i < 2000; ++i) world.elsewhere(txn(put(fmt::format("k{}", i))));
  const uint64_t call = client.begin(api::Method::watch);
  const api::WatchCreate puts{.key = "k", .range_end = "l", .filters = {api::WatchFilter::no_delete}};
  for (int i = 0; i < 5000; ++i) client.send(call, api::WatchRequest{puts});
  const auto turns = [this] {
    int count = 0;
    while (world.executor.run_turn()) ++count;
    return count;
  };
  world.elsewhere(txn(keys::DeleteRequest{"k", "l"}));
  EXPECT_LE(turns(), 3);
  EXPECT_THAT(told(call), IsEmpty());
  world.elsewhere(txn(put("k")));
  EXPECT_GE(turns(), 10);
  EXPECT_EQ(told(call).size(), 5000U);
  client.pipe->handler->on_closed({});
  EXPECT_GE(turns(), 10);
  EXPECT_EQ(world.server->figures().watches, 0U);
}

TEST_F(WatchesTest, ACompactionRightAfterAHugeRevisionCancelsNoPromptReader) {
  for (int i = 0; i < 3000; ++i) world.elsewhere(txn(put(fmt::format("k{}", i))));
  const uint64_t call = watch({.key = "k", .range_end = "l", .prev_kv = true});
  world.elsewhere(txn(keys::DeleteRequest{"k", "l"}));
  world.elsewhere(keys::CompactRequest{3003});
  world.elsewhere(txn(put("a")));
  world.executor.run();
  const auto responses = client.responses<api::WatchResponse>(call);
  ASSERT_EQ(responses.size(), 2U);
  ASSERT_EQ(responses[1].events.size(), 3000U);
  EXPECT_TRUE(responses[1].events.front().prev_kv);
}

TEST_F(WatchesTest, SmallEventsDoNotWaitForTheUnreadAnswersOfOthers) {
  const uint64_t call = watch({.key = "a"});
  const Client stalled(world);
  stalled.pipe->unsent = size_t{900} << 20;
  world.executor.advance(Duration::millis(200));
  world.elsewhere(txn(put("a")));
  EXPECT_THAT(told(call), ElementsAre("a2 @2"));
  world.elsewhere(txn(put("a", Bytes(10'000, 'x'))));
  EXPECT_THAT(told(call), IsEmpty());
}

TEST_F(WatchesTest, NothingComesBetweenTheFragmentsOfARevision) {
  for (const char* key : {"a", "b", "c"}) world.elsewhere(txn(put(key, Bytes(1'100'000, 'x'))));
  const uint64_t call = watch({.key = "a", .range_end = "d", .prev_kv = true, .fragment = true});
  client.send(call, api::WatchRequest{api::WatchCreate{.key = "z"}});
  client.pipe->stuck = true;
  world.elsewhere(txn(keys::DeleteRequest{"a", "d"}));
  EXPECT_THAT(told(call), ElementsAre("-a5 @5"));
  client.send(call, api::WatchRequest{api::WatchCancel{0}});
  client.pipe->stuck = false;
  client.pipe->unsent = 0;
  world.elsewhere(txn(put("z")));
  EXPECT_THAT(told(call), ElementsAre("-b5 @5", "-c5 @5", "", "z6 @6"));
}

TEST_F(WatchesTest, ALongDistributionLosesNothingToACompactionOrASnapshot) {
  world.executor.jobs().set_slice(Duration::micros(1));
  const uint64_t call = client.begin(api::Method::watch);
  for (int i = 0; i < 50; ++i) client.send(call, api::WatchRequest{api::WatchCreate{.key = "a"}});
  world.elsewhere(txn(put("a")));
  world.elsewhere(txn(put("a")));
  world.elsewhere(keys::CompactRequest{4});
  world.elsewhere(txn(put("b")));
  client.send(call, api::WatchRequest{api::WatchProgress{}});
  std::vector<std::string> wanted(50, "a2 a3 @4");
  wanted.emplace_back("@5");
  EXPECT_EQ(told(call), wanted);
  world.elsewhere(txn(put("a")));
  while (client.pipe->received.empty()) ASSERT_TRUE(world.executor.run_turn());
  world.replica.state_replaced();
  EXPECT_EQ(told(call), std::vector<std::string>(50, "a6 @6"));
}

TEST_F(WatchesTest, ACatchUpSkipsTheChangesOfOtherKeys) {
  for (const auto& change : {txn(put("b"), put("z"), put("a")), txn(keys::DeleteRequest{"a"}), txn(put("b"))}) {
    world.elsewhere(change);
    for (int i = 0; i < 1999; ++i) world.elsewhere(txn(put("z")));
  }
  world.executor.run();
  world.executor.jobs().set_slice(Duration::micros(1));
  for (const bool fragment : {false, true}) {
    const uint64_t call = client.begin(api::Method::watch);
    const api::WatchRequest request{
        api::WatchCreate{.key = "a", .range_end = "c", .start_revision = 2, .fragment = fragment}};
    Bytes frame;
    api::write_frame({.call = call, .bytes = api::encode(api::Format::protobuf, request)}, &frame);
    client.pipe->handler->on_data(frame);
    int turns = 0;
    while (world.executor.run_turn()) ++turns;
    EXPECT_LT(turns, 20);
    EXPECT_THAT(told(call), ElementsAre("b2 a2 -a2002 b4002 @6001"));
  }
}

TEST_F(WatchesTest, LeakedStreamsAreRefusedWhileOtherClientsAreServed) {
  env::Memory& memory = world.executor.memory();
  memory.set_limits({.total = 1 << 20});
  const size_t before = memory.used(env::Use::connections);
  uint64_t last = 0;
  while (last < 2000) last = client.begin(api::Method::watch);
  EXPECT_EQ(client.status(last), "etcdserver: too many requests");
  Client other(world);
  EXPECT_EQ(other.status(other.begin(api::Method::watch)), "open");
  const size_t of_other = env::ClientBuffers::kConnectionBytes + 1024;
  for (uint64_t call = 1; call < last; ++call) client.write({.kind = FrameKind::cancel, .call = call});
  EXPECT_LT(memory.used(env::Use::connections), before + of_other);
}

TEST_F(WatchesTest, TheyEndWithTheRightToRead) {
  using Kind = keys::UsersChange::Kind;
  const uint64_t call = watch({.key = "a"});
  world.elsewhere(keys::UsersChange{Kind::add_user, "root", "", "hash", {}});
  world.elsewhere(keys::UsersChange{Kind::grant_role, "root", "root", "", {}});
  world.elsewhere(txn(put("a")));
  world.elsewhere(keys::UsersChange{.kind = Kind::enable});
  world.elsewhere(txn(put("a")));
  EXPECT_THAT(told(call), ElementsAre("a2 @2", ::testing::EndsWith("user name is empty")));
}

TEST_F(WatchesTest, OnlyStreamsThatRequireALeaderEndWithoutAQuorum) {
  const uint64_t plain = watch({.key = "a"});
  client.needs_leader = true;
  const uint64_t strict = watch({.key = "a"}), idle = client.begin(api::Method::lease_keep_alive);
  world.replica.set_serving(false);
  const uint64_t read = client.call(api::Method::range, keys::RangeRequest{.key = "a", .serializable = true});
  for (const uint64_t call : {strict, idle, read}) EXPECT_EQ(client.status(call), "etcdserver: no leader");
  client.needs_leader = false;
  const uint64_t later = watch({.key = "a"});
  world.executor.advance(Duration::seconds(60));
  world.replica.set_serving(true);
  world.elsewhere(txn(put("a")));
  for (const uint64_t call : {plain, later}) EXPECT_THAT(told(call), ElementsAre("a2 @2"));
}

TEST_F(WatchesTest, ARemovedReplicaClosesConnectionsUntilItIsAddedAgain) {
  client.needs_leader = true;
  const uint64_t call = watch({.key = "a"});
  world.replica.waits_for = "it was removed";
  world.replica.set_serving(false);
  EXPECT_EQ(client.status(call), status_of(api::Trouble::stopped).text);
  EXPECT_TRUE(client.pipe->closed);
  EXPECT_TRUE(world.network.connect({"10.0.0.9", 1})->closed);
  world.executor.advance(Duration::seconds(1));
  EXPECT_EQ(world.server->figures().watches, 0U);
  world.replica.waits_for.clear();
  EXPECT_FALSE(world.network.connect({"10.0.0.9", 2})->closed);
}

TEST_F(WatchesTest, AnAutomaticCompactionCancelsOnlyWatchesThatMayHaveMissedSomething) {
  world.elsewhere(txn(put("idle"), put("changed"), put("deleted")));
  world.elsewhere(txn(put("changed"), keys::DeleteRequest{"deleted"}));
  for (int i = 0; i < 2; ++i) world.elsewhere(txn(put("other")));
  world.elsewhere(keys::CompactRequest{5});
  const uint64_t idle = watch({.key = "idle", .start_revision = 3});
  for (const char* key : {"changed", "deleted"}) {
    EXPECT_THAT(told(watch({.key = key, .start_revision = 3})), ElementsAre("compacted 5"));
  }
  EXPECT_THAT(told(watch({.key = "idle", .range_end = "z", .start_revision = 3})), ElementsAre("compacted 5"));

  EXPECT_EQ(client.status(client.call(api::Method::compact, api::RevisionRequest{4})), "");
  EXPECT_THAT(client.status(client.call(api::Method::compact, api::RevisionRequest{4})),
              ::testing::EndsWith("compacted"));
  EXPECT_THAT(told(watch({.key = "idle", .start_revision = 3})), ElementsAre("compacted 5")) << "as a client has asked";
  world.elsewhere(txn(keys::DeleteRequest{"idle"}));
  EXPECT_THAT(told(idle), ElementsAre("-idle6 @6"));
}

TEST_F(WatchesTest, ARestoreCancelsEvenTheWatchOfAnUnchangedKey) {
  world.elsewhere(txn(put("a")));
  world.elsewhere(keys::RestoreRequest{});
  EXPECT_THAT(told(watch({.key = "a", .start_revision = 3})), ElementsAre("compacted 1000000002"));
}

TEST(SpanIndexTest, FindsWhatAListWouldFind) {
  Random random(1);
  std::vector<Bytes> names;
  for (char c = 'a'; c <= 'z'; ++c) names.insert(names.end(), {Bytes(1, c), Bytes{c, '\0'}});
  const auto name = [&] { return BytesView(names[random.below(names.size())]); };
  std::vector<std::optional<SpanIndex::Node>> nodes(60);
  SpanIndex index;
  for (uint64_t step = 1; step <= 3000; ++step) {
    if (auto& node = nodes[random.below(nodes.size())]; node) {
      index.erase(&*node);
      node.reset();
    } else {
      node.emplace().number = step;
      node->span = {name(), random.chance(1, 2) ? "" : random.chance(1, 20) ? keys::Span::kToTheEnd : name()};
      index.insert(&*node);
    }
    const BytesView key = name();
    std::vector<uint64_t> found, wanted;
    const SpanIndex::Node* last = nullptr;
    const auto take_some = [&](const SpanIndex::Node& node) {
      last = &node;
      found.push_back(node.number);
      return random.chance(2, 3);
    };
    while (!index.for_each(key, last, take_some)) {
    }
    for (const auto& node : nodes) {
      if (node && node->span.contains(key)) wanted.push_back(node->number);
    }
    ASSERT_THAT(found, ::testing::UnorderedElementsAreArray(wanted));
  }
}

}  // namespace watches_test
}  // namespace conclave::frontend::etcd::testing
