#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/random.h"
#include "frontend/etcd/testing/world.h"
#include "state/keys/testing/master.h"

namespace conclave::frontend::etcd::testing::long_answers_test {

using api::Method;
using keys::testing::all_keys;
using keys::testing::put;
using keys::testing::txn;
using ::testing::HasSubstr;

Bytes post(Method method, const auto& request) {
  const Bytes body = api::encode(api::Format::json, request);
  return fmt::format("POST {} HTTP/1.1\r\nContent-Length: {}\r\n\r\n{}", json_path(method), body.size(), body);
}

// What clients of all three kinds receive for the same random transactions.
Bytes transcript(Duration slice, size_t* parts) {
  World world;
  world.executor.jobs().set_slice(slice);
  Client relay(world), old_relay(world, /*accepts_parts=*/false);
  const auto http = world.network.connect({"10.0.0.8", 999});
  Random random(1);
  keys::testing::Draw draw(random);
  Bytes all;
  for (int step = 0; step < 2500; ++step) {
    world.elsewhere(txn(put(Bytes(1, static_cast<char>('a' + step % 8)), Bytes(random.below(9000), 'v'))));
    const auto body = draw.request(world.replica.state().keyspace().revision());
    const auto* const request = std::get_if<keys::TxnRequest>(&body);
    if (request == nullptr) continue;
    world.feed(*http, post(Method::txn, *request));
    for (Client* client : {&relay, &old_relay}) {
      for (const auto& one : client->responses<keys::TxnResponse>(client->call(Method::txn, *request))) {
        api::write_protobuf(one, &all);
      }
    }
  }
  EXPECT_EQ(old_relay.parts, 0U);
  *parts = relay.parts;
  return all + http->received;
}

TEST(LongAnswers, AnAnswerInPartsHasTheBytesOfAWholeOne) {
  size_t none = 0, many = 0;
  EXPECT_TRUE(transcript(Duration::seconds(1), &none) == transcript(Duration::micros(1), &many));
  EXPECT_EQ(none, 0U);
  EXPECT_GT(many, 200U);
}

class LongAnswersTest : public ::testing::Test {
 protected:
  LongAnswersTest() {
    world.elsewhere(keys::GrantRequest{1, 100});
    for (int i = 0; i < 3000; ++i) world.elsewhere(txn(put(std::to_string(i), Bytes(100, 'v'), 1)));
    world.executor.jobs().set_slice(Duration::micros(20));
    slow.pipe->stuck = true;
  }
  const keys::Keyspace& keyspace() const { return world.replica.state().keyspace(); }
  void delete_and_compact() {
    world.elsewhere(txn(keys::DeleteRequest{"0", "a"}));
    world.elsewhere(keys::CompactRequest{keyspace().revision() + 1});
    for (int i = 0; i < 1000; ++i) world.elsewhere(txn(put("z")));  // each sweeps a little
  }
  void read_on() {
    slow.pipe->stuck = false;
    slow.pipe->unsent = 0;
    world.executor.advance(Duration::millis(100));
  }

  World world{{.limits = {.answer_bytes_max = 100'000, .unsent_bytes_max = 200'000, .congested_bytes = 1000}}};
  Client slow{world}, fast{world};
};

TEST_F(LongAnswersTest, ASlowReaderGetsItsRevisionAfterACompaction) {
  const uint64_t call = slow.call(Method::range, all_keys());
  EXPECT_LT(slow.pipe->unsent, 10'000U);
  delete_and_compact();
  EXPECT_FALSE(keyspace().can_sweep());
  read_on();
  EXPECT_EQ(slow.responses<keys::RangeResponse>(call).at(0).kvs.size(), 3000U);
  EXPECT_TRUE(keyspace().can_sweep());
}

TEST_F(LongAnswersTest, AStalledReaderCannotKeepMemoryThatWritesNeed) {
  const uint64_t call = slow.call(Method::range, all_keys());
  const auto http = world.network.connect({"10.0.0.8", 999});
  http->stuck = true;
  world.feed(*http, post(Method::range, all_keys()));
  delete_and_compact();
  world.state_bytes_max = world.replica.state().memory_bytes();
  world.executor.advance(Duration::millis(100));
  EXPECT_EQ(slow.status(call), "etcdserver: request timed out");
  EXPECT_TRUE(http->closed);
  EXPECT_TRUE(keyspace().can_sweep());
}

TEST_F(LongAnswersTest, SortedRangesWaitForMemoryButNotForEver) {
  const keys::RangeRequest sorted{"0", "a", 0, 0, keys::SortOrder::descend};
  const uint64_t first = slow.call(Method::range, sorted), second = fast.call(Method::range, sorted);
  EXPECT_EQ(fast.status(fast.call(Method::range, all_keys())), "");
  EXPECT_EQ(fast.status(fast.call(Method::range, keys::RangeRequest{"10", "11", 0, 0, keys::SortOrder::descend})), "");
  EXPECT_EQ(fast.status(second), "open");
  world.executor.advance(Duration::seconds(4));
  EXPECT_EQ(slow.status(first), "etcdserver: request timed out");
  EXPECT_EQ(fast.responses<keys::RangeResponse>(second).at(0).kvs.at(0).key, "999");
}

TEST_F(LongAnswersTest, AWriteIsRefusedBeforeItIsMadeOrNotAtAll) {
  world.replica.hold = true;
  const uint64_t made = slow.call(Method::delete_range, keys::DeleteRequest{"1", "2", true});
  for (int i = 0; i < 100; ++i)
    slow.call(Method::range, keys::RangeRequest{.key = "0", .range_end = "a", .serializable = true});
  world.replica.hold = false;
  world.replica.let_go();
  EXPECT_EQ(slow.status(slow.call(Method::delete_range, keys::DeleteRequest{"2", "3", true})),
            "etcdserver: too many requests");
  EXPECT_NE(keyspace().find("2"), nullptr);
  EXPECT_EQ(fast.status(fast.call(Method::delete_range, keys::DeleteRequest{"3", "4", true})), "");
  read_on();
  EXPECT_EQ(slow.status(made), "");
}

TEST_F(LongAnswersTest, AnOldRelayKeepsItsLimitAndLearnsThatAWriteWasMade) {
  Client old(world, /*accepts_parts=*/false);
  const std::string status = old.status(old.call(Method::delete_range, keys::DeleteRequest{"0", "a", true}));
  EXPECT_THAT(status, ::testing::AllOf(HasSubstr("etcd.answer_bytes_max"), HasSubstr("the changes were committed")));
}

TEST_F(LongAnswersTest, LeasesAndTheirKeysAreListedWhileTheyEnd) {
  for (int64_t id = 2; id <= 1200; ++id) world.elsewhere(keys::GrantRequest{id, 100});
  const uint64_t list = slow.call(Method::lease_list, api::Empty{});
  const uint64_t of_one = slow.call(Method::lease_time_to_live, api::TimeToLiveRequest{1, true});
  EXPECT_EQ(slow.status(list), "open");
  world.elsewhere(keys::RevokeRequest{1200});
  world.elsewhere(keys::GrantRequest{5000, 100});
  delete_and_compact();
  read_on();
  const auto leases = slow.responses<api::LeasesResponse>(list).at(0).leases;
  ASSERT_EQ(leases.size(), 1200U);
  EXPECT_EQ(leases.back().id, 1200);
  EXPECT_EQ(slow.responses<api::TimeToLiveResponse>(of_one).at(0).keys.at(2999), "999");
}

}  // namespace conclave::frontend::etcd::testing::long_answers_test
