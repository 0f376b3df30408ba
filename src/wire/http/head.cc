#include "wire/http/head.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "wire/http/message.h"

namespace conclave::http {
namespace {

constexpr std::string_view kBlanks = " \t";

// With the empty line behind it; npos: that has not come yet.
size_t head_bytes(BytesView received) {
  for (size_t at = received.find('\n'); at != BytesView::npos; at = received.find('\n', at + 1)) {
    const BytesView next = received.substr(at + 1, 2);
    if (next.starts_with('\n')) return at + 2;
    if (next == "\r\n") return at + 3;
  }
  return BytesView::npos;
}

}  // namespace

Result<std::optional<Head>> read_head(BytesView received) {
  Head head;
  head.bytes = head_bytes(received);
  if (std::min(head.bytes, received.size()) > kHeadBytesMax)
    return fail(ErrorKind::limit, "the HTTP headers are too long");
  if (head.bytes == BytesView::npos) return std::nullopt;
  std::string_view text = received.substr(0, head.bytes);
  head.first = take_line(&text);
  for (std::string_view line = take_line(&text); !line.empty(); line = take_line(&text)) {
    const bool has_colon = line.contains(':');
    std::string name = in_small_letters(take_until(':', &line));
    // Nor is there to be a space before the colon, or a line that goes on with the one before (RFC 9112, 5.1 and 5.2).
    if (!has_colon || name.empty() || name.find_first_of(" \t") != std::string::npos) {
      head.fault = "a header line has no valid name";
      continue;
    }
    const bool counts = name == "host" || name == "content-length";
    const bool codes = name == "transfer-encoding";
    const bool is_first = head.lines.emplace(std::move(name), trimmed(line, kBlanks)).second;
    if (counts && !is_first) head.fault = "duplicate Host or Content-Length header";
    if (codes && !is_first) head.fault = "duplicate Transfer-Encoding header";
  }
  return head;
}

std::optional<size_t> chunk_size(std::string_view line) {
  return parse_hex<size_t>(trimmed(line.substr(0, line.find(';')), kBlanks));
}

std::string in_small_letters(std::string_view text) {
  std::string small(text);
  for (char& c : small) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return small;
}

std::unexpected<Error> malformed(std::string_view why) {
  return fail(ErrorKind::invalid_argument, fmt::format("invalid HTTP: {}", why));
}

}  // namespace conclave::http
