#include "cli/command/option.h"

namespace conclave::cli {

Option* Option::value_name(std::string_view text) {
  value = text;
  return this;
}

Option* Option::alias(std::string_view old_name) {
  aliases.emplace_back(old_name);
  return this;
}

Option* Option::environment(std::string_view name) {
  variable = name;
  return this;
}

Option* Option::range(int64_t min, int64_t max) {
  bounds = {min, max};
  return this;
}

Option* Option::unit(settings::Unit of_bare_numbers) {
  bare_unit = of_bare_numbers;
  return this;
}

Option* Option::choices(std::vector<std::string> words, Case letters) {
  allowed = std::move(words);
  letter_case = letters;
  return this;
}

Option* Option::check(Validator function) {
  validator = function;
  return this;
}

Option* Option::not_empty() {
  return check([](const std::string& text) {
    return std::string(text.empty() ? "the value of this argument must not be empty" : "");
  });
}

Option* Option::needs(const Option* other) {
  needed.push_back(other);
  return this;
}

Option* Option::excludes(Option* other) {
  excluded.push_back(other);
  other->excluded.push_back(this);
  return this;
}

bool Option::is_repeatable() const {
  return std::holds_alternative<std::vector<std::string>*>(target) ||
         std::holds_alternative<std::vector<int64_t>*>(target);
}

std::string Option::range_text() const {
  const auto text = [this](int64_t bound) {
    if (!bare_unit && !std::holds_alternative<Duration*>(target)) return std::to_string(bound);
    return settings::quantity_text(bound, bare_unit.value_or(settings::kMilliseconds));
  };
  return text(bounds->first) + " to " + text(bounds->second);
}

}  // namespace conclave::cli
