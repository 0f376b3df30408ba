#include "frontend/etcd/core/call_metrics.h"

#include <gtest/gtest.h>

#include "frontend/etcd/testing/world.h"

namespace conclave::frontend::etcd::testing::call_metrics_test {

class EtcdCallMetricsTest : public ::testing::Test {
 protected:
  uint64_t puts_with(api::StatusCode code) const {
    return counts.handled.count(put, counts.handled.results().index_of(code));
  }

  World world;
  Client client{world};
  const CallMetrics& counts = world.server->call_metrics();
  const size_t put = counts.handled.methods().index_of(api::Method::put);
};

TEST_F(EtcdCallMetricsTest, ACanceledCallCountsOnceWithTheCodeThatItsClientGot) {
  const uint64_t given_up = client.begin(api::Method::put), late = client.begin(api::Method::put);
  world.executor.advance(Duration::seconds(1));
  client.write({.kind = api::RelayFrame::Kind::cancel, .call = given_up});
  client.write({.kind = api::RelayFrame::Kind::cancel, .call = late, .bytes = "\4"});
  world.server->stop();
  EXPECT_EQ(puts_with(kCanceled), 1U);
  EXPECT_EQ(puts_with(api::StatusCode::deadline_exceeded), 1U);
  EXPECT_EQ(counts.handled.times(put).sum_seconds(), 2);
}

TEST_F(EtcdCallMetricsTest, OnlyWritesWithoutAVerdictAreFailedProposals) {
  client.call(api::Method::put, keys::PutRequest{.key = "a", .lease = 77});
  world.replica.is_serving = false;
  client.call(api::Method::put, keys::PutRequest{.key = "a"});
  client.call(api::Method::range, keys::RangeRequest{.key = "a"});
  EXPECT_EQ(puts_with(api::StatusCode::not_found), 1U);
  EXPECT_EQ(puts_with(api::StatusCode::unavailable), 1U);
  EXPECT_EQ(counts.proposals_failed, 1U);
  EXPECT_EQ(counts.proposals_pending, 0U);
}

TEST_F(EtcdCallMetricsTest, ThereIsNoQuotaWithoutAMemoryLimit) {
  EXPECT_FALSE(world.server->figures().quota_bytes.has_value());
  world.state_bytes_max = 1;
  EXPECT_EQ(world.server->figures().quota_bytes, world.server->figures().database_bytes);
}

}  // namespace conclave::frontend::etcd::testing::call_metrics_test
