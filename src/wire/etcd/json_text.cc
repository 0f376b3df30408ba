#include "wire/etcd/json_text.h"

#include <algorithm>
#include <cstdint>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "base/codec/utf8.h"

namespace conclave::wire::etcd {
namespace {

constexpr uint32_t kReplacement = 0xFFFD;

bool is_space(char c) {
  return c == ' ' || c == '\n' || c == '\r' || c == '\t';
}

void append_utf8(uint32_t point, std::string* out) {
  const int more = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  const uint32_t lead = more == 0 ? 0 : 0xFF80U >> more;
  out->push_back(static_cast<char>(lead | point >> (6 * more)));
  for (int i = more - 1; i >= 0; --i) out->push_back(static_cast<char>(0x80 | (point >> (6 * i) & 0x3F)));
}

// "\u00e4" at the front of the text.
std::optional<uint32_t> code_unit(std::string_view text) {
  return text.size() >= 6 && text.starts_with("\\u") ? parse_hex<uint32_t>(text.substr(2, 4)) : std::nullopt;
}

}  // namespace

void write_json_string(std::string_view text, Bytes* out) {
  const bool is_text = is_utf8(text);
  out->push_back('"');
  for (const char c : text) {
    const auto byte = static_cast<uint8_t>(c);
    if (byte < 0x20 || (byte >= 0x80 && !is_text)) {
      out->append(fmt::format("\\u{:04x}", byte < 0x20 ? byte : kReplacement));
      continue;
    }
    if (c == '"' || c == '\\') out->push_back('\\');
    out->push_back(c);
  }
  out->push_back('"');
}

void JsonScanner::fail(std::string why) {
  if (ok()) fault_ = std::move(why);
  rest_ = {};
}

char JsonScanner::peek() {
  while (!rest_.empty() && is_space(rest_.front())) rest_.remove_prefix(1);
  return rest_.empty() ? '\0' : rest_.front();
}

bool JsonScanner::take(char sign) {
  if (peek() != sign) return false;
  rest_.remove_prefix(1);
  return true;
}

void JsonScanner::expect(char sign) {
  if (!take(sign)) fail(rest_.empty() ? "the data is truncated" : fmt::format("{} is expected", sign));
}

std::string_view JsonScanner::string() {
  expect('"');
  size_t end = rest_.find('"');
  if (end != rest_.npos && !rest_.substr(0, end).contains('\\')) {  // as nearly all are
    return std::exchange(rest_, rest_.substr(end + 1)).substr(0, end);
  }
  unescaped_.clear();
  while ((end = rest_.find_first_of("\"\\")) != rest_.npos) {
    unescaped_.append(rest_.substr(0, end));
    rest_.remove_prefix(end);
    if (take('"')) return unescaped_;
    unescape();
  }
  fail("a string has no closing quote");
  return {};
}

void JsonScanner::unescape() {
  constexpr std::string_view kLetters = "\"\\/bfnrt", kMeanings = "\"\\/\b\f\n\r\t";
  if (const size_t known = rest_.size() < 2 ? kLetters.npos : kLetters.find(rest_[1]); known != kLetters.npos) {
    unescaped_.push_back(kMeanings[known]);
    return rest_.remove_prefix(2);
  }
  auto point = code_unit(rest_);
  if (!point) return fail("a string has an invalid escape sequence");
  rest_.remove_prefix(6);
  if (const auto low = code_unit(rest_); *point >> 10 == 0x36 && low && *low >> 10 == 0x37) {  // surrogates
    point = 0x10000 + ((*point & 0x3FF) << 10 | (*low & 0x3FF));
    rest_.remove_prefix(6);
  }
  append_utf8(*point >> 11 == 0x1B ? kReplacement : *point, &unescaped_);
}

std::string_view JsonScanner::word() {
  peek();
  const size_t size = std::min(rest_.find_first_of(",}] \n\r\t"), rest_.size());
  const std::string_view found = std::exchange(rest_, rest_.substr(size)).substr(0, size);
  const bool is_number = !found.empty() && found.find_first_not_of("0123456789+-.eE") == found.npos;
  if (is_number || found == "true" || found == "false" || found == "null") return found;
  fail("a value is expected");
  return {};
}

void JsonScanner::skip_value(int depth) {
  const char first = peek();
  if (first != '{' && first != '[') return static_cast<void>(first == '"' ? string() : word());
  if (depth <= 0) return fail("the JSON is nested too deeply");
  const char last = first == '{' ? '}' : ']';
  rest_.remove_prefix(1);
  if (take(last)) return;
  do {
    if (first == '{') {
      string();
      expect(':');
    }
    skip_value(depth - 1);
  } while (take(','));
  expect(last);
}

std::optional<size_t> JsonSplitter::end_in(std::string_view piece) {
  for (size_t i = 0; i < piece.size(); ++i) {
    const char c = piece[i];
    if (in_string_) {
      in_string_ = escaped_ || c != '"';
      escaped_ = !escaped_ && c == '\\';
    } else if (c == '{') {
      ++depth_;
    } else if (depth_ == 0) {
      if (!is_space(c)) return i + 1;
    } else if (c == '"') {
      in_string_ = true;
    } else if (c == '}' && --depth_ == 0) {
      return i + 1;
    }
  }
  return std::nullopt;
}

}  // namespace conclave::wire::etcd
