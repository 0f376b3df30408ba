// Figures as Prometheus gets them, under the names and types of ZooKeeper's PrometheusMetricsProvider where it has them
// and as conclave_NAME otherwise. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "process/metrics.h"
#include "server/http/figures.h"
#include "server/http/process.h"

namespace conclave::server {

using process::Metric;

// Those of one name stand together.
std::vector<Metric> metrics_of(const Figures& figures, const ProcessUsage& process);

}  // namespace conclave::server
