#include "cli/rollout/units.h"

#include <algorithm>
#include <array>
#include <climits>
#include <optional>
#include <span>

#include "base/codec/text.h"

namespace conclave::cli {
namespace {

struct Unit {
  std::string_view name;
  uint64_t factor = 1;
};

// A whole number with one of the units behind it, from 1 to `max`.
std::optional<uint64_t> parse_quantity(std::string_view text, std::span<const Unit> units, uint64_t max) {
  const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const auto unit = std::ranges::find(units, trimmed(text.substr(digits)), &Unit::name);
  if (unit == units.end()) return std::nullopt;
  const auto number = parse_number<uint64_t>(text.substr(0, digits), 1, max / unit->factor);
  return number ? std::optional(*number * unit->factor) : std::nullopt;
}

}  // namespace

Result<Duration> parse_time(std::string_view text) {
  static constexpr std::array<Unit, 5> kUnits = {
      {{"ms", 1}, {"s", 1000}, {"m", 60'000}, {"min", 60'000}, {"h", 3'600'000}}};
  const auto ms = parse_quantity(text, kUnits, uint64_t{31} * 24 * 3'600'000);
  if (!ms) return fail(ErrorKind::invalid_argument, "expected a time with its unit, such as 500ms, 30s, 10m or 2h");
  return Duration::millis(static_cast<int64_t>(*ms));
}

Result<uint64_t> parse_rate(std::string_view text) {
  static constexpr std::array<Unit, 13> kUnits = {{{"kbit", 125},
                                                   {"Kbit", 125},
                                                   {"mbit", 125'000},
                                                   {"Mbit", 125'000},
                                                   {"gbit", 125'000'000},
                                                   {"Gbit", 125'000'000},
                                                   {"kB", 1000},
                                                   {"KB", 1000},
                                                   {"MB", 1'000'000},
                                                   {"GB", 1'000'000'000},
                                                   {"KiB", 1 << 10},
                                                   {"MiB", 1 << 20},
                                                   {"GiB", 1 << 30}}};
  if (text.ends_with("/s")) text.remove_suffix(2);
  const auto rate = parse_quantity(text, kUnits, INT_MAX);
  if (!rate) {
    return fail(ErrorKind::invalid_argument,
                "expected a rate up to 2GB with its unit, such as 100Mbit, 10MB or 512KiB");
  }
  return *rate;
}

}  // namespace conclave::cli
