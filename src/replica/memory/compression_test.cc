// Replicas compress etcd values independently, so they differ in size.
#include <gtest/gtest.h>

#include "replica/testing/cell.h"
#include "state/keys/packing/documents.h"
#include "state/keys/testing/master.h"

namespace conclave::replica::compression_test {
namespace {

constexpr uint64_t kLimit = 400'000;

keys::Code ask(TestCell& cell, keys::Request::Body body) {
  const state::KeysRequest request{encode(keys::Request{keys::Caller::cell(), std::move(body)})};
  const auto reply = cell.write(cell.wait_for_master(), {.body = request});
  return keys::decode_verdict(reply.value().outcome.ops.at(0).path).value().code;
}

// Returns the size of the largest replica when the first put is refused.
uint64_t fill(TestCell& cell, uint64_t* count) {
  EXPECT_EQ(ask(cell, keys::AnnounceRequest{1, "http://a:1"}), keys::Code::ok);
  for (;; ++*count) {
    const Bytes value = keys::document(1, *count, 0, 2000);
    if (ask(cell, keys::testing::txn(keys::testing::put(std::to_string(*count), value))) != keys::Code::ok) break;
    cell.world.run_for(Duration::millis(40));
  }
  uint64_t largest = 0;
  for (const ReplicaId id : cell.ids) largest = std::max(largest, cell.at(id).state().memory_bytes());
  return largest;
}

TEST(CompressionTest, TheMasterStopsAtTheLimitOfTheReplicaThatCompressesLeast) {
  for (const bool are_alike : {true, false}) {
    TestCell cell(1, 3, [are_alike](Options& options) {
      options.finalizes_new_cell = true;
      options.evaluator.state_bytes_max = kLimit;
      const bool has_dictionary = are_alike || options.consensus.self != ReplicaId(3);
      options.packing.sample_bytes = has_dictionary ? 8 << 10 : 8 << 20;
      options.rank = has_dictionary ? 1 : 0;
    });
    cell.world.run_for(Duration::seconds(20));
    ASSERT_TRUE(are_alike || cell.wait_for_master() != ReplicaId(3));
    uint64_t count = 0;
    EXPECT_NEAR(static_cast<double>(fill(cell, &count)), kLimit, kLimit * 0.05);
    EXPECT_EQ(count > 600, are_alike) << count;
  }
}

TEST(CompressionTest, AReplicaWithMoreMemoryMayCompressLess) {
  TestCell cell(1, 3, [](Options& options) {
    const bool is_large = options.consensus.self == ReplicaId(3);
    options.finalizes_new_cell = true;
    options.evaluator.state_bytes_max = is_large ? 10 * kLimit : kLimit;
    options.packing.sample_bytes = is_large ? 8 << 20 : 8 << 10;
    options.rank = is_large ? 0 : 1;
  });
  cell.world.run_for(Duration::seconds(20));
  ASSERT_NE(cell.wait_for_master(), ReplicaId(3));
  uint64_t count = 0;
  EXPECT_GT(fill(cell, &count), kLimit * 3 / 2);
  EXPECT_NEAR(static_cast<double>(cell.at(ReplicaId(1)).state().memory_bytes()), kLimit, kLimit * 0.05);
}

TEST(CompressionTest, ACellThatIsNotFinalizedCountsPlainSizes) {
  TestCell cell(1, 3, [](Options& options) { options.evaluator.state_bytes_max = kLimit; });
  uint64_t count = 0;
  EXPECT_LT(fill(cell, &count), kLimit * 3 / 4);
  EXPECT_NEAR(static_cast<double>(cell.at(cell.wait_for_master()).state().keyspace().plain_bytes()), kLimit, 3000);
}

}  // namespace
}  // namespace conclave::replica::compression_test
