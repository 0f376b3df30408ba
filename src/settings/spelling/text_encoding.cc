#include "settings/spelling/text_encoding.h"

#include <cstdint>

namespace conclave::settings {
namespace {

struct Encoding {
  std::string_view mark;
  size_t width;  // bytes of a unit
  bool big_endian;
};

// Longer marks first: that of UTF-32 begins with that of UTF-16.
constexpr Encoding kEncodings[] = {
    {{"\xFF\xFE\0\0", 4}, 4, false}, {{"\0\0\xFE\xFF", 4}, 4, true}, {"\xFF\xFE", 2, false},
    {"\xFE\xFF", 2, true},           {"\xEF\xBB\xBF", 1, false},
};

// What begins with a letter, a digit or a sign of ASCII shows its width and order by its zero bytes.
Encoding encoding_of(std::string_view bytes) {
  for (const Encoding& encoding : kEncodings) {
    if (bytes.starts_with(encoding.mark)) return encoding;
  }
  const auto zero = [&](size_t at) { return at < bytes.size() && bytes[at] == '\0'; };
  if (bytes.size() % 4 == 0 && zero(1) && zero(2) && zero(0) != zero(3)) {
    return {.mark = {}, .width = 4, .big_endian = zero(0)};
  }
  if (bytes.size() % 2 == 0 && zero(0) != zero(1)) return {.mark = {}, .width = 2, .big_endian = zero(0)};
  return {.mark = {}, .width = 1, .big_endian = false};
}

std::string to_utf8(std::string_view bytes, const Encoding& encoding) {
  const auto unit = [&](size_t at) {
    uint32_t value = 0;
    for (size_t i = 0; i < encoding.width; ++i) {
      const size_t from = encoding.big_endian ? at + i : at + encoding.width - 1 - i;
      value = value << 8 | static_cast<uint8_t>(bytes[from]);
    }
    return value;
  };
  std::string out;
  for (size_t at = 0; at + encoding.width <= bytes.size(); at += encoding.width) {
    uint32_t c = unit(at);
    const bool pair = encoding.width == 2 && c >= 0xD800 && c < 0xDC00 && at + 4 <= bytes.size();
    if (pair) {
      at += 2;
      c = 0x10000 + ((c - 0xD800) << 10) + ((unit(at) - 0xDC00) & 0x3FF);
    }
    append_utf8(c, &out);
  }
  return out;
}

// Every kind of line end becomes a line feed, and a no-break space, which comes with what is copied from web pages, a
// space.
std::string plain(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  while (!text.empty()) {
    const bool line_end = text.front() == '\r';
    const bool space = text.starts_with("\xC2\xA0");
    out.push_back(line_end ? '\n' : space ? ' ' : text.front());
    text.remove_prefix(space || text.starts_with("\r\n") ? 2 : 1);
  }
  return out;
}

}  // namespace

void append_utf8(uint32_t c, std::string* out) {
  const auto put = [out](uint32_t byte) { out->push_back(static_cast<char>(byte)); };
  if (c < 0x80) return put(c);
  if (c < 0x800) {
    put(0xC0 | c >> 6);
  } else {
    if (c < 0x10000) {
      put(0xE0 | c >> 12);
    } else {
      put(0xF0 | (c >> 18 & 7));
      put(0x80 | (c >> 12 & 0x3F));
    }
    put(0x80 | (c >> 6 & 0x3F));
  }
  put(0x80 | (c & 0x3F));
}

Result<std::string> decode_text(std::string_view bytes) {
  const Encoding encoding = encoding_of(bytes);
  bytes.remove_prefix(encoding.mark.size());
  std::string text = plain(encoding.width == 1 ? std::string(bytes) : to_utf8(bytes, encoding));
  if (text.contains('\0')) return fail(ErrorKind::invalid_argument, "is not a text file: it contains a zero byte");
  return text;
}

}  // namespace conclave::settings
