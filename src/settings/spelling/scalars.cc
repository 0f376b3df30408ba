#include "settings/spelling/scalars.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <fmt/format.h>

#include "base/codec/text.h"

namespace conclave::settings {

std::string_view trim(std::string_view text) {
  return trimmed(text, " \t\r\n\f");
}

std::string letters_of(std::string_view name) {
  std::string out = lower_case(name);
  std::erase_if(out, [](unsigned char c) { return std::isalnum(c) == 0; });
  return out;
}

std::string_view hint_on_decoration(std::string_view text) {
  text = trim(text);
  for (const std::string_view comment : {" #", "\t#", " //", "\t//"}) {
    if (text.find(comment) != text.npos) return ": a comment needs a line of its own";
  }
  const auto quote = [](char c) { return c == '"' || c == '\''; };
  const bool quoted = !text.empty() && (quote(text.front()) || quote(text.back()));
  return quoted ? ": write the value without quotes" : "";
}

std::string_view hint_on_spelling(std::string_view text) {
  if (const std::string_view hint = hint_on_decoration(text); !hint.empty()) return hint;
  const bool ascii = std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) < 0x80; });
  return ascii ? "" : ": the value contains a non-ASCII character";
}

Result<int64_t> parse_integer(std::string_view text) {
  std::string_view digits = trim(text);
  const bool negative = digits.starts_with('-');
  if (negative) digits.remove_prefix(1);
  const bool hexadecimal = digits.starts_with("0x") || digits.starts_with("0X");
  if (hexadecimal) digits.remove_prefix(2);

  int64_t value = 0;
  const char* const end = digits.data() + digits.size();
  const bool digit_first = !digits.empty() && std::isxdigit(static_cast<unsigned char>(digits.front())) != 0;
  const auto [stop, code] = std::from_chars(digits.data(), end, value, hexadecimal ? 16 : 10);
  if (code == std::errc::result_out_of_range) {
    return fail(ErrorKind::invalid_argument, fmt::format("\"{}\" is too large", trim(text)));
  }
  if (!digit_first || code != std::errc() || stop != end) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("\"{}\" is not a whole number{}", trim(text), hint_on_spelling(text)));
  }
  return negative ? -value : value;
}

Result<bool> parse_boolean(std::string_view text) {
  const std::string word = lower_case(trim(text));
  if (word == "true" || word == "yes") return true;
  if (word == "false" || word == "no") return false;
  return fail(ErrorKind::invalid_argument,
              fmt::format("\"{}\" is neither true nor false{}", trim(text), hint_on_spelling(text)));
}

std::vector<std::string> parse_list(std::string_view text) {
  std::vector<std::string> items;
  while (!text.empty()) {
    const size_t comma = text.find(',');
    const std::string_view item = trim(text.substr(0, comma));
    if (!item.empty()) items.emplace_back(item);
    if (comma == std::string_view::npos) break;
    text.remove_prefix(comma + 1);
  }
  return items;
}

}  // namespace conclave::settings
