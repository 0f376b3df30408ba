// toml++, made safe for any input. Include this header instead of the library's, and parse with parse_toml().
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "settings/spelling/units.h"

#define TOML_EXCEPTIONS 0
#define TOML_ENABLE_FORMATTERS 0

// A text such as "[=]" fails an assertion of the parser, although the code after it reports the error properly. With
// NDEBUG, toml++ would turn its assertions into assumptions, which makes the same text undefined behaviour.
#pragma push_macro("NDEBUG")
#undef NDEBUG
#define TOML_ASSERT(...) static_assert(true)
#include <toml++/toml.h>
#pragma pop_macro("NDEBUG")

namespace conclave::settings {

struct TomlError {
  int line = 0;
  std::string description;
};

// Returns the keys and values exactly as written, with their line numbers, or the first error. If the text is not
// ASCII, two things that TOML allows may be errors: a code point of the unassigned plane 13, and a table whose name is
// written both with and without escape sequences.
std::expected<toml::table, TomlError> parse_toml(std::string_view text);

// Returns an integer, or with `unit` also the value of a string such as "5s". Returns nothing for anything else.
std::optional<int64_t> toml_integer(const toml::node& node, std::optional<Unit> unit = std::nullopt);
// Returns nothing unless the node is an array of strings, which may be empty.
std::optional<std::vector<std::string>> toml_strings(const toml::node& node);

}  // namespace conclave::settings
