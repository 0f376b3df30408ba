// Texts read piece by piece: lines of files, fields of lines, numbers. `take_` cuts what it returns off the front of
// `*text`. Not for headers that many include: <charconv> takes long to compile.
#pragma once

#include <algorithm>
#include <charconv>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

namespace conclave {

// What is before the next `end`, which goes as well; without one, all of the text.
inline std::string_view take_until(char end, std::string_view* text) {
  const std::string_view taken = text->substr(0, text->find(end));
  text->remove_prefix(std::min(taken.size() + 1, text->size()));
  return taken;
}

// The next line without its end, which is \n or \r\n.
inline std::string_view take_line(std::string_view* text) {
  std::string_view line = take_until('\n', text);
  if (line.ends_with('\r')) line.remove_suffix(1);
  return line;
}

// The text without those characters at its beginning and end.
inline std::string_view trimmed(std::string_view text, std::string_view space = " \t\r") {
  text.remove_prefix(std::min(text.find_first_not_of(space), text.size()));
  return text.substr(0, text.find_last_not_of(space) + 1);
}

// The whole text as a number from `min` to `max`, in decimal digits. Nothing if it is anything else, be it empty, with
// a space, or with a plus.
template <class T>
std::optional<T> parse_number(std::string_view text, T min = std::numeric_limits<T>::lowest(),
                              T max = std::numeric_limits<T>::max()) {
  T value{};
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value);
  const bool is_whole = error == std::errc() && stop == end;
  return is_whole && value >= min && value <= max ? std::optional(value) : std::nullopt;
}

// The whole text as a number in hexadecimal digits, which may be capitals; without 0x.
template <class T>
std::optional<T> parse_hex(std::string_view text) {
  static_assert(std::numeric_limits<T>::is_integer && !std::numeric_limits<T>::is_signed);
  T value{};
  const char* const end = text.data() + text.size();
  const auto [stop, error] = std::from_chars(text.data(), end, value, 16);
  return error == std::errc() && stop == end ? std::optional(value) : std::nullopt;
}

// Two lowercase hexadecimal digits for each byte.
inline std::string to_hex(std::string_view bytes) {
  std::string out;
  for (const char byte : bytes) out += {"0123456789abcdef"[byte >> 4 & 15], "0123456789abcdef"[byte & 15]};
  return out;
}

// The inverse of to_hex(), which also accepts capitals.
inline std::optional<std::string> parse_hex_bytes(std::string_view text) {
  std::string out;
  for (size_t at = 0; at < text.size(); at += 2) {
    const auto byte = parse_hex<unsigned char>(text.substr(at, 2));
    if (!byte || at + 1 == text.size()) return std::nullopt;
    out += static_cast<char>(*byte);
  }
  return out;
}

// Changes only ASCII letters, whatever the locale.
inline std::string lower_case(std::string_view text) {
  std::string out(text);
  for (char& c : out) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return out;
}

}  // namespace conclave
