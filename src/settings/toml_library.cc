// When toml++ 3.3 or 3.4 asks whether a character is white space, three ranges of Unicode take it to code that it has
// declared unreachable: U+00E9 in a key is enough. So the parser never sees these characters. They are moved to a plane
// of Unicode in which nothing is assigned, and moved back in the result.
#include "settings/toml_library.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/codec/utf8.h"
#include "settings/spelling/text_encoding.h"

namespace conclave::settings {
namespace {

constexpr uint32_t kUnusedPlane = 0xD0000;

bool is_unsafe(uint32_t code) {
  return (code >= 0xA1 && code <= 0x499) || (code >= 0x2C5E && code <= 0x3057 && code != 0x3000) ||
         (code >= 0xFB26 && code <= 0xFEFE);
}

// Moves the unsafe characters from one plane to another. Everything else stays, including bytes that are not UTF-8.
std::string moved(std::string_view text, uint32_t from, uint32_t to) {
  std::string out;
  while (!text.empty()) {
    const auto first = static_cast<uint8_t>(text.front());
    const size_t size = first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
    if (first < 0x80 || !is_utf8(text.substr(0, size))) {
      out += text.front();
      text.remove_prefix(1);
      continue;
    }
    uint32_t code = first & (0x7FU >> size);
    for (const char next : text.substr(1, size - 1)) code = code << 6 | (static_cast<uint8_t>(next) & 0x3FU);
    append_utf8(is_unsafe(code - from) ? code - from + to : code, &out);
    text.remove_prefix(size);
  }
  return out;
}

std::string moved_back(std::string_view text) {
  return moved(text, kUnusedPlane, 0);
}

// Finds the first character of that plane, in UTF-8 or as an escape sequence. Moving back could change it.
size_t find_unused_plane(std::string_view text) {
  size_t at = text.find('\xF3');
  while (at < text.size() - 1 && (text[at + 1] & 0xF0) != 0x90) at = text.find('\xF3', at + 1);
  return std::min({at, text.find("\\U000D"), text.find("\\U000d")});
}

// Not recursive, because dotted keys nest tables to any depth.
std::expected<void, TomlError> move_back(toml::table& root) {
  for (std::vector<toml::node*> open = {&root}; !open.empty();) {
    toml::node& node = *open.back();
    open.pop_back();
    if (auto* const text = node.as_string()) text->get() = moved_back(text->get());
    if (auto* const array = node.as_array()) {
      for (toml::node& item : *array) open.push_back(&item);
    }
    toml::table* const table = node.as_table();
    if (table == nullptr) continue;
    std::vector<toml::key> changed;
    for (const auto& [key, value] : *table) {
      if (moved_back(key.str()) != key.str()) changed.push_back(key);
    }
    for (const toml::key& key : changed) {
      if (table->contains(moved_back(key.str()))) {
        return std::unexpected(TomlError{
            .line = static_cast<int>(key.source().begin.line),
            .description = "the same TOML key is defined twice, once with escape sequences and once without"});
      }
      table->get(key)->visit([&](auto& value) {
        table->insert(toml::key(moved_back(key.str()), key.source()), std::move(value),
                      toml::preserve_source_value_flags);
      });
      table->erase(key);
    }
    for (auto&& [key, value] : *table) open.push_back(&value);
  }
  return {};
}

}  // namespace

std::expected<toml::table, TomlError> parse_toml(std::string_view text) {
  const std::string safe = moved(text, 0, kUnusedPlane);
  toml::parse_result parsed = toml::parse(safe);
  if (!parsed) {
    return std::unexpected(TomlError{.line = static_cast<int>(parsed.error().source().begin.line),
                                     .description = moved_back(parsed.error().description())});
  }
  if (safe == text) return std::move(parsed).table();
  if (const size_t at = find_unused_plane(text); at != std::string_view::npos) {
    return std::unexpected(TomlError{.line = 1 + static_cast<int>(std::ranges::count(text.substr(0, at), '\n')),
                                     .description = "invalid Unicode character (U+D0000 to U+DFFFF)"});
  }
  if (const auto restored = move_back(parsed.table()); !restored) return std::unexpected(restored.error());
  return std::move(parsed).table();
}

std::optional<int64_t> toml_integer(const toml::node& node, std::optional<Unit> unit) {
  if (const auto* integer = node.as_integer()) return integer->get();
  if (!unit || !node.is_string()) return std::nullopt;
  const auto amount = parse_quantity(node.as_string()->get(), *unit);
  return amount ? std::optional(*amount) : std::nullopt;
}

std::optional<std::vector<std::string>> toml_strings(const toml::node& node) {
  const toml::array* array = node.as_array();
  if (array == nullptr || (!array->empty() && !array->is_homogeneous(toml::node_type::string))) return std::nullopt;
  std::vector<std::string> strings;
  for (const toml::node& item : *array) strings.push_back(item.as_string()->get());
  return strings;
}

}  // namespace conclave::settings
