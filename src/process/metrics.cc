#include "process/metrics.h"

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

namespace conclave::process {
namespace {

namespace fs = std::filesystem;
using Kind = Metric::Kind;

std::string_view type_of(Kind kind) {
  if (kind == Kind::histogram) return "histogram";
  return kind == Kind::gauge ? "gauge" : kind == Kind::counter ? "counter" : "summary";
}

}  // namespace

Metric gauge(std::string_view name, uint64_t value, std::string_view help) {
  return {.name = fmt::format("conclave_{}", name), .help = help, .value = static_cast<int64_t>(value)};
}

Metric counter(std::string_view name, uint64_t value, std::string_view help) {
  return {.name = fmt::format("conclave_{}_total", name),
          .kind = Kind::counter,
          .help = help,
          .value = static_cast<int64_t>(value)};
}

std::string prometheus_text(const std::vector<Metric>& metrics) {
  std::string out;
  std::string_view last;
  for (const Metric& metric : metrics) {
    if (metric.name != last) {
      out += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n", metric.name, metric.help, type_of(metric.kind));
      last = metric.name;
    }
    out += fmt::format("{}{}", metric.name, metric.part);
    if (!metric.labels.empty()) out += fmt::format("{{{}}}", metric.labels);
    const double* const real = std::get_if<double>(&metric.value);
    if (real != nullptr && std::isnan(*real)) {
      out += " NaN\n";
    } else {
      std::visit([&](auto value) { out += fmt::format(" {}\n", value); }, metric.value);
    }
  }
  return out;
}

Usage read_usage() {
  Usage usage;
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  usage.cpu_seconds = seconds(used.ru_utime) + seconds(used.ru_stime);
  int64_t pages = 0, resident = 0;
  if (std::ifstream("/proc/self/statm") >> pages >> resident) {
    const int64_t page_bytes = sysconf(_SC_PAGESIZE);
    usage.virtual_bytes = pages * page_bytes;
    usage.resident_bytes = resident * page_bytes;
  }
  return usage;
}

int64_t file_descriptors_open() {
  // Linux 6.2 and later tell the number. To list them takes a descriptor more, and long if there are many.
  struct stat status{};
  if (stat("/proc/self/fd", &status) == 0 && status.st_size > 0) return status.st_size;
  int64_t count = -1;
  std::error_code error;
  for (fs::directory_iterator at("/proc/self/fd", error), end; !error && at != end; at.increment(error)) ++count;
  return std::max<int64_t>(count, 0);
}

std::vector<Metric> usage_metrics(const Usage& usage, int64_t files_open, int64_t files_max) {
  return {
      {.name = "process_open_fds", .help = "Open file descriptors", .value = files_open},
      {.name = "process_max_fds", .help = "Limit on open file descriptors", .value = files_max},
      {.name = "process_cpu_seconds_total",
       .kind = Kind::counter,
       .help = "CPU time used, in seconds",
       .value = usage.cpu_seconds},
      {.name = "process_resident_memory_bytes", .help = "Resident memory size", .value = usage.resident_bytes},
      {.name = "process_virtual_memory_bytes", .help = "Virtual memory size", .value = usage.virtual_bytes},
  };
}

}  // namespace conclave::process
