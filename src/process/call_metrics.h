// Turns histograms and the call tables of front ends into Prometheus metrics. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/metrics/call_table.h"
#include "process/metrics.h"

namespace conclave::process {

// `help` is a literal.
struct Family {
  std::string_view name, help;
};

void append_histogram(Family family, const std::string& labels, const metrics::Histogram& histogram,
                      std::vector<Metric>* out);

// Every method has a counter of its successes. Its histogram appears with its first call, except that the first method
// always has one. The counter of an error appears when the error occurs, or with the histogram if `shows_zeros`.
void append_calls(Family counts, Family times, const metrics::CallTable& table, bool shows_zeros,
                  std::vector<Metric>* out);

// Returns conclave_FRONT_END_calls_total and conclave_FRONT_END_call_duration_seconds.
std::vector<Metric> call_metrics(std::string_view front_end, const metrics::CallTable& table);

}  // namespace conclave::process
