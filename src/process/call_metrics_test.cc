#include "process/call_metrics.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::process::call_metrics_test {

class CallMetricsTest : public testing::Test {
 protected:
  static constexpr std::array<int64_t, 2> kBounds = {100, 1'000'000};

  std::string text(bool shows_zeros = false) const {
    std::vector<Metric> all;
    append_calls({"n", "Count"}, {"t", "Time"}, table, shows_zeros, &all);
    return prometheus_text(all);
  }

  const metrics::Labels methods{"method", {{1, "get"}, {-11, "close"}}};
  const metrics::Labels results{"code", {{0, "OK"}, {-101, "GONE"}}};
  metrics::CallTable table{methods, results, kBounds};
};

TEST_F(CallMetricsTest, BucketsAreCumulativeAndIncludeTheirBounds) {
  table.record(1, 0, Duration::micros(100));
  table.record(1, 0, Duration::micros(101));
  table.record(1, -101, Duration::seconds(2));
  EXPECT_EQ(text(), R"(# HELP n Count
# TYPE n counter
n{code="OK",method="get"} 2
n{code="GONE",method="get"} 1
n{code="OK",method="close"} 0
# HELP t Time
# TYPE t histogram
t_bucket{method="get",le="0.0001"} 1
t_bucket{method="get",le="1"} 2
t_bucket{method="get",le="+Inf"} 3
t_sum{method="get"} 2.000201
t_count{method="get"} 3
)");
}

TEST_F(CallMetricsTest, UnknownCodesShareOneSeries) {
  for (int code = 2; code < 1002; ++code) table.record(code, code, Duration());
  EXPECT_THAT(text(), testing::HasSubstr("n{code=\"other\",method=\"other\"} 1000\n"));
}

TEST_F(CallMetricsTest, ErrorCountersCanStartAtZeroWithTheFirstCall) {
  const auto has_zero = testing::HasSubstr("n{code=\"GONE\",method=\"close\"} 0\n");
  EXPECT_THAT(text(/*shows_zeros=*/true), Not(has_zero));
  table.record(-11, 0, Duration());
  EXPECT_THAT(text(/*shows_zeros=*/true), has_zero);
  EXPECT_THAT(text(), Not(has_zero));
}

}  // namespace conclave::process::call_metrics_test
