#include "settings/setting.h"

#include <algorithm>
#include <cctype>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <utility>

#include "base/codec/text.h"
#include "settings/spelling/scalars.h"
#include "settings/spelling/units.h"

namespace conclave::settings {

int64_t Number::get() const {
  if (const auto* duration = std::get_if<Duration*>(&option_)) return (*duration)->ms();
  if (const auto* integer = std::get_if<int64_t*>(&option_)) return **integer;
  const size_t value = *std::get<size_t*>(option_);
  return value == no_limit_ ? 0 : static_cast<int64_t>(value);
}

void Number::set(int64_t value) const {
  if (const auto* duration = std::get_if<Duration*>(&option_)) {
    **duration = Duration::millis(value);
  } else if (const auto* integer = std::get_if<int64_t*>(&option_)) {
    **integer = value;
  } else {
    *std::get<size_t*>(option_) = value == 0 && no_limit_ ? *no_limit_ : static_cast<size_t>(value);
  }
}

Result<> set_integer(const Setting& setting, int64_t value) {
  if (value < setting.min || value > setting.max) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("{} is out of range: the value must be from {} to {}", value, setting.min, setting.max));
  }
  std::get<Number>(setting.option).set(value);
  return {};
}

Result<> set_text(const Setting& setting, std::string value) {
  const auto* const any = std::get_if<std::string*>(&setting.option);
  if (any != nullptr && setting.choices.empty()) {
    **any = std::move(value);
    return {};
  }
  const std::string word = lower_case(value);
  const auto choice = std::ranges::find(setting.choices, word);
  if (choice == setting.choices.end()) {
    return fail(ErrorKind::invalid_argument, fmt::format("\"{}\" is not one of {}{}", value,
                                                         fmt::join(setting.choices, ", "), hint_on_spelling(value)));
  }
  if (any != nullptr) {
    **any = word;
  } else {
    std::get<Choice>(setting.option).set(static_cast<size_t>(choice - setting.choices.begin()));
  }
  return {};
}

int64_t factor_of(const Setting& setting, int64_t tick_ms) {
  switch (setting.zoo_unit) {
    case Setting::ZooUnit::ticks:
      return tick_ms;
    case Setting::ZooUnit::kibibytes:
      return 1'024;
    case Setting::ZooUnit::same:
      break;
  }
  return 1;
}

bool has_unit(const Setting& setting, std::string_view text) {
  text = trim(text);
  return (setting.unit.starts_with("ms") || setting.unit.starts_with("bytes")) && !text.empty() &&
         !parse_integer(text) && std::isdigit(static_cast<unsigned char>(text.front())) != 0 &&
         std::isalpha(static_cast<unsigned char>(text.back())) != 0 && hint_on_spelling(text).empty();
}

Result<> set_from_text(const Setting& setting, std::string_view text, int64_t tick_ms) {
  if (is_text(setting)) return set_text(setting, std::string(trim(text)));
  if (const auto* list = std::get_if<std::vector<std::string>*>(&setting.option)) {
    **list = parse_list(text);
    return {};
  }
  if (const auto* boolean = std::get_if<bool*>(&setting.option)) {
    const auto value = parse_boolean(text);
    if (!value) return std::unexpected(value.error());
    **boolean = *value;
    return {};
  }
  if (has_unit(setting, text)) {
    const auto amount = parse_quantity(text, setting.unit.starts_with("ms") ? kMilliseconds : kBytes);
    return amount ? set_integer(setting, *amount) : std::unexpected(amount.error());
  }
  const auto value = parse_integer(text);
  if (!value) return std::unexpected(value.error());
  int64_t scaled = 0;
  if (__builtin_mul_overflow(*value, factor_of(setting, tick_ms), &scaled)) {
    return fail(ErrorKind::invalid_argument, fmt::format("\"{}\" is too large", trim(text)));
  }
  return set_integer(setting, scaled);
}

bool is_secret(const Setting& setting) {
  return setting.unit == "password" || setting.name == "clients.super_digest";
}

bool is_text(const Setting& setting) {
  return std::holds_alternative<std::string*>(setting.option) || std::holds_alternative<Choice>(setting.option);
}

std::string_view type_of(const Setting& setting) {
  constexpr std::string_view kNames[] = {"integer", "boolean", "text", "list of texts", "text"};
  return kNames[setting.option.index()];
}

std::string value_text(const Setting& setting) {
  if (const auto* number = std::get_if<Number>(&setting.option)) return std::to_string(number->get());
  if (const auto* boolean = std::get_if<bool*>(&setting.option)) return **boolean ? "true" : "false";
  if (const auto* text = std::get_if<std::string*>(&setting.option)) return fmt::format("\"{}\"", **text);
  if (const auto* choice = std::get_if<Choice>(&setting.option)) {
    return fmt::format("\"{}\"", setting.choices.at(choice->get()));
  }
  const std::vector<std::string>& list = *std::get<std::vector<std::string>*>(setting.option);
  return list.empty() ? "[]" : fmt::format("[\"{}\"]", fmt::join(list, "\", \""));
}

}  // namespace conclave::settings
