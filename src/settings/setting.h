// One setting: its names, its meaning, its range, and the option behind it, which a file or a command line changes.
// Files, messages, `conclave server --settings` and docs/reference/settings.md go by this description. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <variant>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace conclave::settings {

// An option that files give as an integer. A Duration is given in milliseconds.
class Number {
 public:
  Number(int64_t* option) : Number(option, std::nullopt) {}
  Number(size_t* option) : Number(option, std::nullopt) {}
  Number(Duration* option) : Number(option, std::nullopt) {}
  // 0 in a file stands for `no_limit`.
  Number(size_t* option, size_t no_limit) : Number(option, std::optional(no_limit)) {}

  int64_t get() const;
  void set(int64_t value) const;
  // To the default.
  void reset() const { set(default_); }

 private:
  using Option = std::variant<int64_t*, size_t*, Duration*>;
  Number(Option option, std::optional<size_t> no_limit) : option_(option), no_limit_(no_limit), default_(get()) {}

  Option option_;
  std::optional<size_t> no_limit_;
  int64_t default_;
};

// An option that files give as one of Setting::choices, which are in the order of the enumeration.
class Choice {
 public:
  template <class Enum>
    requires std::is_enum_v<Enum>
  explicit Choice(Enum* option)
      : option_(option),
        get_([](const void* from) { return static_cast<size_t>(*static_cast<const Enum*>(from)); }),
        set_([](void* to, size_t place) { *static_cast<Enum*>(to) = static_cast<Enum>(place); }) {}

  size_t get() const { return get_(option_); }
  void set(size_t place) const { set_(option_, place); }

 private:
  void* option_;
  size_t (*get_)(const void*);
  void (*set_)(void*, size_t);
};

struct Setting {
  // How ZooKeeper's value becomes ours.
  enum class ZooUnit {
    same,
    ticks,      // a count of ticks (tickTime) becomes milliseconds
    kibibytes,  // becomes bytes
  };

  std::string_view name;      // "section.key", as in TOML
  std::string_view zoo_name;  // key of zoo.cfg without the prefix "zookeeper."; empty: none
  std::variant<Number, bool*, std::string*, std::vector<std::string>*, Choice> option;  // outlives the setting
  std::string_view unit;  // for the reader of the documentation
  std::string_view meaning;
  int64_t min = 0;  // integers
  int64_t max = 0;
  std::vector<std::string_view> choices = {};  // texts: empty means any
  ZooUnit zoo_unit = ZooUnit::same;
};

// Checks the range or the choices and stores. The error is a reason without the name of the setting.
Result<> set_integer(const Setting& setting, int64_t value);
Result<> set_text(const Setting& setting, std::string value);

// Returns true if the setting is a duration or a size, and `text` tries to give it with a unit, as in "5s" or "64MiB".
bool has_unit(const Setting& setting, std::string_view text);
// From text, as in zoo.cfg and on the command line; `tick_ms` is the length of a tick for ZooUnit::ticks.
Result<> set_from_text(const Setting& setting, std::string_view text, int64_t tick_ms);

// What one unit of zoo.cfg is in units of the setting.
int64_t factor_of(const Setting& setting, int64_t tick_ms);

// Its value must not be repeated anywhere.
bool is_secret(const Setting& setting);

bool is_text(const Setting& setting);
// "integer", "boolean", "text" or "list of texts".
std::string_view type_of(const Setting& setting);
// The present value as TOML has it.
std::string value_text(const Setting& setting);

}  // namespace conclave::settings
