#include "settings/spelling/units.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>

#include "settings/spelling/scalars.h"

namespace conclave::settings {
namespace {

// quantity_text() takes the first unit that fits, so it never reaches those after kBytes.
constexpr Unit kKnownUnits[] = {
    {"d", Dimension::time, 86'400'000},
    {"h", Dimension::time, 3'600'000},
    kMinutes,
    kSeconds,
    kMilliseconds,
    {"TiB", Dimension::size, int64_t{1} << 40},
    {"GiB", Dimension::size, 1 << 30},
    kMebibytes,
    {"KiB", Dimension::size, 1 << 10},
    kBytes,
    {"min", Dimension::time, 60'000},
    {"TB", Dimension::size, 1'000'000'000'000},
    {"GB", Dimension::size, 1'000'000'000},
    {"MB", Dimension::size, 1'000'000},
    {"kB", Dimension::size, 1'000},
    {"KB", Dimension::size, 1'000},
};

// Sums are kept in millionths of a millisecond or byte, so that "0.1s" is exact. These limits keep them in 128 bits.
using Millionths = __int128_t;
constexpr int64_t kMillion = 1'000'000;
constexpr size_t kWholeDigitsMax = 19, kFractionDigitsMax = 6;
constexpr std::string_view kDecimalDigits = "0123456789";

std::string_view take_prefix(size_t size, std::string_view* text) {
  const std::string_view prefix = text->substr(0, size);
  text->remove_prefix(prefix.size());
  return prefix;
}

// Removes one number and its unit from the front of `text`.
std::optional<Millionths> take_term(Dimension dimension, std::string_view* text) {
  const std::string whole(take_prefix(text->find_first_not_of(kDecimalDigits), text));
  std::string fraction;
  if (text->starts_with('.')) fraction = take_prefix(text->find_first_not_of(kDecimalDigits, 1), text).substr(1);
  const auto* unit =
      std::ranges::find(kKnownUnits, trim(take_prefix(text->find_first_of(kDecimalDigits), text)), &Unit::name);
  if (whole.empty() || whole.size() > kWholeDigitsMax || fraction.size() > kFractionDigitsMax) return std::nullopt;
  if (unit == std::end(kKnownUnits) || unit->dimension != dimension) return std::nullopt;
  fraction.resize(kFractionDigitsMax, '0');
  Millionths number = 0;
  for (const char digit : whole + fraction) number = number * 10 + (digit - '0');
  return number * unit->factor;
}

}  // namespace

Result<int64_t> parse_quantity(std::string_view text, Unit unit) {
  const auto invalid = [text](std::string_view why) {
    return fail(ErrorKind::invalid_argument, fmt::format("\"{}\" {}{}", trim(text), why, hint_on_spelling(text)));
  };
  Millionths sum = 0;
  std::string_view rest = trim(text);
  do {
    const auto term = take_term(unit.dimension, &rest);
    if (!term) {
      return invalid(unit.dimension == Dimension::time ? "is not a duration with a unit, such as 500ms, 30s, 10m or 2h"
                                                       : "is not a size with a unit, such as 512KiB, 64MiB or 1GB");
    }
    sum += *term;
    if (sum / kMillion > INT64_MAX) return invalid("is too large");
  } while (!rest.empty());
  const Millionths step = Millionths{unit.factor} * kMillion;
  if (sum % step != 0) return invalid(fmt::format("is not a multiple of 1{}", unit.name));
  return static_cast<int64_t>(sum / step);
}

std::string quantity_text(int64_t count, Unit unit) {
  if (count == 0) return "0";
  const int64_t amount = count * unit.factor;
  const auto* largest = std::ranges::find_if(
      kKnownUnits, [&](const Unit& each) { return each.dimension == unit.dimension && amount % each.factor == 0; });
  return fmt::format("{}{}", amount / largest->factor, largest->name);
}

}  // namespace conclave::settings
