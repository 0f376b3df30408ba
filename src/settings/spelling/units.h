// Durations and sizes with units, for command-line options and settings. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace conclave::settings {

enum class Dimension { time, size };

struct Unit {
  std::string_view name;
  Dimension dimension = Dimension::time;
  int64_t factor = 1;  // milliseconds or bytes
};

inline constexpr Unit kMilliseconds = {"ms", Dimension::time, 1};
inline constexpr Unit kSeconds = {"s", Dimension::time, 1'000};
inline constexpr Unit kMinutes = {"m", Dimension::time, 60'000};
inline constexpr Unit kBytes = {"B", Dimension::size, 1};
inline constexpr Unit kMebibytes = {"MiB", Dimension::size, 1 << 20};

// Converts text such as "5s", "1m30s" or "1.5GiB" into a whole number of `unit`. A number without a unit is an error,
// because only the caller knows what it means.
Result<int64_t> parse_quantity(std::string_view text, Unit unit);

// Formats `count` times `unit` in the largest unit that keeps it a whole number, such as "90s" or "64MiB".
std::string quantity_text(int64_t count, Unit unit);

}  // namespace conclave::settings
