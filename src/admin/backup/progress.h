// Says how far something is that takes long, on standard error.
#pragma once

#include <chrono>
#include <cstdint>
#include <fmt/format.h>
#include <string>

namespace conclave::cli {

class ProgressLines {
 public:
  explicit ProgressLines(std::string what, std::string unit = "nodes")
      : what_(std::move(what)), unit_(std::move(unit)) {}

  void operator()(uint64_t done, uint64_t total) {
    const auto now = std::chrono::steady_clock::now();
    if (now < next_ || total == 0) return;
    next_ = now + kPause;
    fmt::print(stderr, "{}: {} of {} {}\n", what_, done, total, unit_);
  }

 private:
  static constexpr std::chrono::seconds kPause{2};

  std::string what_;
  std::string unit_;
  std::chrono::steady_clock::time_point next_ = std::chrono::steady_clock::now() + kPause;
};

}  // namespace conclave::cli
