#include "base/printing/printable.h"

#include <algorithm>
#include <fmt/format.h>

namespace conclave {
namespace {

// Length of the UTF-8 character at the start of `data`, 0 if there is none.
size_t utf8_length(std::string_view data) {
  const auto lead = static_cast<unsigned char>(data.front());
  const size_t length = lead < 0x80                   ? 1
                        : lead >= 0xC2 && lead < 0xE0 ? 2
                        : lead >= 0xE0 && lead < 0xF0 ? 3
                        : lead >= 0xF0 && lead < 0xF5 ? 4
                                                      : 0;
  if (length == 0 || data.size() < length) return 0;
  const bool continued = std::ranges::all_of(data.substr(1, length - 1),
                                             [](char c) { return (static_cast<unsigned char>(c) & 0xC0) == 0x80; });
  return continued ? length : 0;
}

std::string escape_unprintable(std::string_view data, bool keep_layout) {
  std::string out;
  while (!data.empty()) {
    const size_t length = utf8_length(data);
    const std::string_view next = data.substr(0, std::max<size_t>(length, 1));
    const bool is_layout = next == "\n" || next == "\t" || next == "\u2028" || next == "\u2029";
    if (is_layout ? keep_layout : length > 0 && !control_character(next)) {
      out += next;
    } else {
      for (const char c : next) out += fmt::format("\\x{:02x}", static_cast<unsigned char>(c));
    }
    data.remove_prefix(next.size());
  }
  return out;
}

}  // namespace

std::optional<ControlCharacter> control_character(std::string_view text) {
  const auto byte = static_cast<unsigned char>(text.front());
  if (byte < 0x20 || byte == 0x7F) return ControlCharacter{.code = byte, .bytes = 1};
  if (byte != 0xC2 || text.size() < 2) return std::nullopt;
  const auto next = static_cast<unsigned char>(text[1]);
  return next >= 0x80 && next < 0xA0 ? std::optional(ControlCharacter{.code = next, .bytes = 2}) : std::nullopt;
}

std::string printable(std::string_view data) {
  return escape_unprintable(data, /*keep_layout=*/false);
}

std::string printable_lines(std::string_view data) {
  return escape_unprintable(data, /*keep_layout=*/true);
}

}  // namespace conclave
