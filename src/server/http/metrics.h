// Figures as Prometheus gets them, under the names and types of ZooKeeper's PrometheusMetricsProvider where it has them
// and as conclave_NAME otherwise. Pure.
#pragma once

#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "server/http/figures.h"
#include "server/http/process.h"

namespace conclave::server {

struct Metric {
  enum class Kind : uint8_t { gauge, counter, summary, histogram };
  std::string name;
  Kind kind = Kind::gauge;
  std::string_view help;
  std::string_view part;  // of a summary or histogram: "_sum", "_count" or "_bucket"
  std::string labels;     // "replica=\"2\""
  std::variant<int64_t, double> value;
};

// Those of one name stand together.
std::vector<Metric> metrics_of(const Figures& figures, const ProcessUsage& process);

// In Prometheus' text format, version 0.0.4.
std::string prometheus_text(const std::vector<Metric>& metrics);

}  // namespace conclave::server
