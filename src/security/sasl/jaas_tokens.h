// Splits a JAAS file into words, quoted texts and signs, as Java's StreamTokenizer does. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace conclave::sasl {

class JaasTokens {
 public:
  explicit JaasTokens(std::string_view file) : rest_(file) { text.reserve(file.size()); }  // it leaves no copies behind

  // False: there are no more, or `fault` says why they cannot be read.
  bool next() {
    kind_ = Kind::none;
    if (!skip_blanks()) return false;
    const char first = rest_.front();
    if (first == '"') return take_quoted();
    if (!is_part_of_word(first)) {
      kind_ = Kind::sign;
      text.assign(1, first);
      rest_.remove_prefix(1);
      return true;
    }
    size_t size = 1;
    while (size < rest_.size() && is_part_of_word(rest_[size])) ++size;
    kind_ = Kind::word;
    text.assign(rest_.substr(0, size));
    rest_.remove_prefix(size);
    return true;
  }
  // The kind of the current token.
  bool is_text() const { return kind_ == Kind::word || kind_ == Kind::quoted; }
  bool is_quoted() const { return kind_ == Kind::quoted; }
  bool is(char sign) const { return kind_ == Kind::sign && text.front() == sign; }

  std::string text;
  int line = 1;
  std::string_view fault;

 private:
  enum class Kind : uint8_t { none, word, quoted, sign };

  static bool is_part_of_word(char c) {
    const bool letter_or_digit = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    return letter_or_digit || (c & 0x80) != 0 || std::string_view("$_-*.").contains(c);
  }

  // Also comments: from // or a single / to the end of the line, and between /* and */.
  bool skip_blanks() {
    while (!rest_.empty()) {
      if (rest_.starts_with("/*")) {
        const size_t end = rest_.find("*/", 2);
        if (end == std::string_view::npos) return fail("the comment that begins here is not closed");
        drop(end + 2);
      } else if (rest_.front() == '/') {
        drop(std::min(rest_.find('\n'), rest_.size()));
      } else if (static_cast<unsigned char>(rest_.front()) <= ' ') {
        drop(1);
      } else {
        return true;
      }
    }
    return false;
  }

  void drop(size_t size) {
    for (const char c : rest_.substr(0, size)) line += c == '\n' ? 1 : 0;
    rest_.remove_prefix(size);
  }

  bool take_quoted() {
    text.clear();
    for (size_t i = 1; i < rest_.size() && rest_[i] != '\n'; ++i) {
      if (rest_[i] == '"') {
        rest_.remove_prefix(i + 1);
        kind_ = Kind::quoted;
        return true;
      }
      if (rest_[i] != '\\') {
        text += rest_[i];
      } else if (i + 1 < rest_.size() && rest_[i + 1] != '\n') {
        i = take_escaped(i + 1);
      }
    }
    return fail("a quote is opened and not closed on this line");
  }

  // Reads the escaped character at `i`, after a backslash. Returns its end.
  size_t take_escaped(size_t i) {
    constexpr std::string_view kNames = "abfnrtv";
    constexpr std::string_view kMeanings = "\a\b\f\n\r\t\v";
    if (const size_t known = kNames.find(rest_[i]); known != std::string_view::npos) {
      text += kMeanings[known];
      return i;
    }
    const auto is_octal = [&](size_t at) { return at < rest_.size() && rest_[at] >= '0' && rest_[at] <= '7'; };
    if (!is_octal(i)) {
      text += rest_[i];
      return i;
    }
    const size_t digits_max = rest_[i] <= '3' ? 3 : 2;
    unsigned value = 0;
    size_t digits = 0;
    for (; digits < digits_max && is_octal(i + digits); ++digits) {
      value = value * 8 + static_cast<unsigned>(rest_[i + digits] - '0');
    }
    if (value >= 0x80) text += static_cast<char>(0xC0 | value >> 6);  // a character, and the file is in UTF-8
    text += static_cast<char>(value >= 0x80 ? 0x80 | (value & 0x3F) : value);
    return i + digits - 1;
  }

  bool fail(std::string_view reason) {
    fault = reason;
    return false;
  }

  std::string_view rest_;
  Kind kind_ = Kind::none;
};

}  // namespace conclave::sasl
