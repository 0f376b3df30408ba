// Metrics for Prometheus, and those that every process has. Any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace conclave::process {

struct Metric {
  enum class Kind : uint8_t { gauge, counter, summary, histogram };
  std::string name;
  Kind kind = Kind::gauge;
  std::string_view help;
  std::string_view part;  // of a summary or histogram: "_sum", "_count" or "_bucket"
  std::string labels;     // "replica=\"2\""
  std::variant<int64_t, double> value;
};

// These put "conclave_" in front of the name, and counter() appends "_total". `help` is a literal.
Metric gauge(std::string_view name, uint64_t value, std::string_view help);
Metric counter(std::string_view name, uint64_t value, std::string_view help);

// Returns Prometheus' text format, version 0.0.4. Metrics with the same name must be adjacent.
std::string prometheus_text(const std::vector<Metric>& metrics);

struct Usage {
  double cpu_seconds = 0;
  int64_t resident_bytes = 0;
  int64_t virtual_bytes = 0;
};
Usage read_usage();
int64_t file_descriptors_open();

// The process_* metrics of Prometheus' client libraries.
std::vector<Metric> usage_metrics(const Usage& usage, int64_t files_open, int64_t files_max);

}  // namespace conclave::process
