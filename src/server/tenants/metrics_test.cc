#include "server/tenants/metrics.h"

#include <gtest/gtest.h>

#include "env/testing/fakes.h"

namespace conclave::server::tenant_metrics_test {

TEST(TenantMetrics, FewAreCurrentAndManyAreRenderedInTheBackground) {
  env::FakeClock clock;
  env::FakeExecutor executor(&clock);
  tenants::Tenants all;
  const state::Service state;
  const WriteRefusals refusals(clock);
  TenantMetrics metrics(executor, all, state, refusals);
  const auto define = [&](size_t count) {
    std::vector<tenants::Definition> definitions(count);
    for (size_t i = 0; i < count; ++i) definitions[i].name = std::to_string(i);
    all.define(std::move(definitions));
    metrics.restart();
  };
  const auto lines = [&] { return std::ranges::count(*metrics.text(), '\n'); };
  define(2);
  all.defined()[1]->usage.sessions = 7;
  EXPECT_TRUE(metrics.text()->contains("\nconclave_tenant_sessions{tenant=\"1\"} 7\n"));
  define(1000);
  executor.run_turn();
  EXPECT_EQ(lines(), 8 * (2 + 2));
  executor.run();
  EXPECT_EQ(lines(), 8 * (2 + 1000));
  ++all.defined()[1]->usage.sessions;
  executor.advance(TenantMetrics::kInterval);
  EXPECT_TRUE(metrics.text()->contains("\nconclave_tenant_sessions{tenant=\"1\"} 8\n"));
}

}  // namespace conclave::server::tenant_metrics_test
