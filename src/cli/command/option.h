// One option or positional argument of a command, as data. command_line.h has an example.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/time.h"
#include "settings/spelling/units.h"

namespace conclave::cli {

struct Option {
  // An option with a bool is a flag, and one with a vector may be repeated.
  using Target = std::variant<bool*, std::string*, std::vector<std::string>*, std::vector<int64_t>*, int64_t*,
                              uint64_t*, int*, uint32_t*, uint16_t*, uint8_t*, double*, Duration*>;
  using Validator = std::string (*)(const std::string& value);  // returns the error, or an empty string
  enum class Case { exact, ignored };

  // Each of these sets the field below that has a similar name, and returns the option.
  Option* value_name(std::string_view text);
  Option* alias(std::string_view old_name);
  Option* environment(std::string_view name);
  Option* range(int64_t min, int64_t max);
  Option* unit(settings::Unit of_bare_numbers);
  Option* choices(std::vector<std::string> words, Case letters = Case::exact);
  Option* check(Validator function);
  Option* needs(const Option* other);
  Option* excludes(Option* other);
  Option* required() { return set(&is_required); }
  Option* not_empty();
  Option* existing_file() { return set(&must_exist); }
  Option* comma_separated() { return set(&splits_at_commas); }
  Option* several_values() { return set(&takes_several_values); }
  Option* show_default() { return set(&shows_default); }
  Option* hidden() { return set(&is_hidden); }

  const std::string& name() const { return names.front(); }
  bool is_positional() const { return !name().starts_with('-'); }
  bool is_flag() const { return std::holds_alternative<bool*>(target); }
  bool is_repeatable() const;
  // "1 to 99" or "1ms to 10m". REQUIRES: it has a range.
  std::string range_text() const;

  std::vector<std::string> names;  // the long name first; a positional argument has one without dashes
  Target target;                   // receives the value, and holds the default until then
  std::string help;
  std::string value;                 // how help shows the value, such as "FILE"
  std::vector<std::string> aliases;  // released names that keep working
  std::string variable;              // of the environment; used if the option is not given
  // The value may have a unit, as in "5s". Bare numbers, the range and a numeric target count in this one. A Duration
  // without it refuses bare numbers, and has its range in milliseconds.
  std::optional<settings::Unit> bare_unit;
  std::optional<std::pair<int64_t, int64_t>> bounds;
  std::vector<std::string> allowed;
  Validator validator = nullptr;
  Case letter_case = Case::exact;
  std::vector<const Option*> needed, excluded;
  bool is_required = false;
  bool must_exist = false;
  bool splits_at_commas = false;
  bool takes_several_values = false;  // as in `--join a b`
  bool shows_default = false;
  bool is_hidden = false;

  bool given = false;  // set by the parser

 private:
  Option* set(bool* field) {
    *field = true;
    return this;
  }
};

}  // namespace conclave::cli
