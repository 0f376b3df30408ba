#include "services/swarm/units.h"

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
                "expected a transfer rate of at most 2GB per second, with a unit, such as 100Mbit, 10MB or 512KiB");
  }
  return *rate;
}

}  // namespace conclave::cli
