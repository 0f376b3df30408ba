#include "process/call_metrics.h"

#include <fmt/format.h>
#include <utility>

namespace conclave::process {

void append_histogram(Family family, const std::string& labels, const metrics::Histogram& histogram,
                      std::vector<Metric>* out) {
  const auto add = [&](std::string_view part, std::string all_labels, auto value) {
    out->push_back(
        {std::string(family.name), Metric::Kind::histogram, family.help, part, std::move(all_labels), value});
  };
  const auto add_bucket = [&](auto bound, uint64_t count) {
    add("_bucket", fmt::format("{}{}le=\"{}\"", labels, labels.empty() ? "" : ",", bound), static_cast<int64_t>(count));
  };
  for (size_t bucket = 0; bucket < histogram.bounds().size(); ++bucket) {
    add_bucket(static_cast<double>(histogram.bounds()[bucket]) / 1e6, histogram.count_through(bucket));
  }
  add_bucket("+Inf", histogram.count());
  add("_sum", labels, histogram.sum_seconds());
  add("_count", labels, static_cast<int64_t>(histogram.count()));
}

void append_calls(Family counts, Family times, const metrics::CallTable& table, bool shows_zeros,
                  std::vector<Metric>* out) {
  const metrics::Labels &methods = table.methods(), &results = table.results();
  const auto has_histogram = [&](size_t method) { return method == 0 || table.times(method).count() > 0; };
  for (size_t method = 0; method < methods.size(); ++method) {
    const size_t always_shown = method == methods.other()              ? 0
                                : shows_zeros && has_histogram(method) ? results.other()
                                                                       : 1;
    for (size_t result = 0; result < results.size(); ++result) {
      const uint64_t count = table.count(method, result);
      if (count == 0 && result >= always_shown) continue;
      out->push_back({.name = std::string(counts.name),
                      .kind = Metric::Kind::counter,
                      .help = counts.help,
                      .labels = fmt::format("{},{}", results.text(result), methods.text(method)),
                      .value = static_cast<int64_t>(count)});
    }
  }
  for (size_t method = 0; method < methods.size(); ++method) {
    if (has_histogram(method)) append_histogram(times, methods.text(method), table.times(method), out);
  }
}

std::vector<Metric> call_metrics(std::string_view front_end, const metrics::CallTable& table) {
  std::vector<Metric> out;
  append_calls({fmt::format("conclave_{}_calls_total", front_end), "Completed calls, by method and result code"},
               {fmt::format("conclave_{}_call_duration_seconds", front_end), "Time from a request to its response"},
               table, /*shows_zeros=*/false, &out);
  return out;
}

}  // namespace conclave::process
