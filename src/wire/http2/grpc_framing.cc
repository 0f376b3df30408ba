#include "wire/http2/grpc_framing.h"

#include <cstdint>
#include <fmt/format.h>

namespace conclave::http2 {
namespace {

// REQUIRES: `bytes` begins with a whole prefix.
size_t announced_length(BytesView bytes) {
  size_t length = 0;
  for (const char c : bytes.substr(1, kPrefixBytes - 1)) length = length << 8 | static_cast<uint8_t>(c);
  return length;
}

}  // namespace

void append_message(BytesView message, Bytes* out, size_t left) {
  out->push_back('\0');
  for (int shift = 24; shift >= 0; shift -= 8) out->push_back(static_cast<char>((message.size() + left) >> shift));
  out->append(message);
}

std::string percent_encoded(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<uint8_t>(text[i]);
    const bool is_outer_space = byte == ' ' && (i == 0 || i + 1 == text.size());  // HTTP/2 forbids it in a value
    if (byte < ' ' || byte > '~' || byte == '%' || is_outer_space) {
      out += fmt::format("%{:02X}", byte);
    } else {
      out += text[i];
    }
  }
  return out;
}

api::Status MessageReader::feed(BytesView bytes, size_t bytes_max, const std::function<void(BytesView)>& on_message,
                                Inflater* inflater) {
  const bool continues = !pending_.empty();
  if (continues) bytes = pending_.append(bytes);
  while (bytes.size() >= kPrefixBytes) {
    const bool is_gzip = bytes.front() == '\1' && inflater != nullptr;
    if (bytes.front() != '\0' && !is_gzip) {
      return {api::StatusCode::unimplemented, "conclave: compressed messages must use gzip"};
    }
    const size_t length = announced_length(bytes);
    if (length > bytes_max) return api::message_too_long(length, bytes_max);
    if (bytes.size() < kPrefixBytes + length) break;
    const BytesView message = bytes.substr(kPrefixBytes, length);
    if (is_gzip) {
      const auto plain = inflater->decompress(message, bytes_max);
      if (!plain) return plain.error();
      on_message(*plain);
    } else {
      on_message(message);
    }
    bytes.remove_prefix(kPrefixBytes + length);
  }
  if (!continues || bytes.size() < pending_.size()) Bytes(bytes).swap(pending_);
  return {};
}

}  // namespace conclave::http2
