#include "wire/http2/header_filter.h"

#include <algorithm>
#include <cstdint>
#include <optional>

namespace conclave::http2 {
namespace {

constexpr size_t kFrameHeaderBytes = 9;
constexpr size_t kFramePayloadMax = 16 << 10;

// The frame at the start of `bytes` (RFC 9113, 4.1). REQUIRES: its header is complete.
struct FrameView {
  uint8_t at(size_t index) const { return static_cast<uint8_t>(bytes[index]); }
  size_t length() const { return size_t{at(0)} << 16 | size_t{at(1)} << 8 | at(2); }
  size_t size() const { return kFrameHeaderBytes + length(); }
  uint8_t type() const { return at(3); }
  uint8_t flags() const { return at(4); }
  bool has(uint8_t flag) const { return (flags() & flag) != 0; }
  BytesView stream() const { return bytes.substr(5, 4); }
  BytesView payload() const { return bytes.substr(kFrameHeaderBytes, length()); }

  BytesView bytes;
};

// Returns the size of the frames of a header block, 0 if they must not be rewritten, or nothing if more must arrive.
std::optional<size_t> header_block_size(BytesView bytes) {
  size_t size = 0;
  for (size_t count = 0; count < HeaderFilter::kBlockFramesMax; ++count) {
    if (bytes.size() < size + kFrameHeaderBytes) return std::nullopt;
    const FrameView frame{bytes.substr(size)};
    const bool continues = frame.type() == NGHTTP2_CONTINUATION && frame.stream() == FrameView{bytes}.stream();
    if (frame.length() > kFramePayloadMax || (count > 0 && !continues)) return 0;
    size += frame.size();
    if (frame.has(NGHTTP2_FLAG_END_HEADERS)) return size <= bytes.size() ? std::optional(size) : std::nullopt;
  }
  return 0;
}

// Reads an integer whose first byte has the bits of `mask` (RFC 7541, 5.1).
std::optional<size_t> take_hpack_integer(BytesView* in, size_t mask) {
  size_t value = 0;
  for (size_t i = 0; i < std::min<size_t>(in->size(), 6); ++i) {
    const size_t byte = static_cast<uint8_t>((*in)[i]);
    value += i == 0 ? byte & mask : (byte & 0x7F) << 7 * (i - 1);
    if (i == 0 ? value < mask : byte < 0x80) {
      in->remove_prefix(i + 1);
      return value;
    }
  }
  return std::nullopt;
}

// A string of over 16 KiB has over 4,096 characters, also with Huffman coding. Neither it nor its replacement fits in
// the dynamic table, so both have the same effect on that table (RFC 7541, 4.4).
bool copy_hpack_string(BytesView* in, Bytes* out) {
  constexpr size_t kKeptBytesMax = 16 << 10;
  constexpr std::string_view kLength4096 = "\x7F\x81\x1F";
  const BytesView start = *in;
  const auto length = take_hpack_integer(in, 0x7F);
  if (!length || *length > in->size()) return false;
  in->remove_prefix(*length);
  if (*length > kKeptBytesMax) {
    out->append(kLength4096).append(4096, '-');
  } else {
    out->append(start.substr(0, start.size() - in->size()));
  }
  return true;
}

// RFC 7541, section 6, defines the representations. Returns false if the fields are malformed.
bool copy_hpack_fields(BytesView in, Bytes* out) {
  while (!in.empty()) {
    const BytesView start = in;
    const auto first = static_cast<uint8_t>(in.front());
    const bool is_indexed = first >= 0x80, is_size_update = (first & 0xE0) == 0x20;
    const auto index = take_hpack_integer(&in, is_indexed ? 0x7F : is_size_update ? 0x1F : first >= 0x40 ? 0x3F : 0x0F);
    if (!index) return false;
    out->append(start.substr(0, start.size() - in.size()));
    if (is_indexed || is_size_update) continue;
    if (*index == 0 && !copy_hpack_string(&in, out)) return false;
    if (!copy_hpack_string(&in, out)) return false;
  }
  return true;
}

// Returns the payload of the frames without padding and long values, or nothing if it is malformed.
std::optional<Bytes> shortened_payload(BytesView frames) {
  const FrameView first{frames};
  BytesView payload = first.payload();
  if (first.has(NGHTTP2_FLAG_PADDED)) {
    if (payload.empty() || first.at(kFrameHeaderBytes) >= payload.size()) return std::nullopt;
    payload = payload.substr(1, payload.size() - 1 - first.at(kFrameHeaderBytes));
  }
  const size_t priority_bytes = first.has(NGHTTP2_FLAG_PRIORITY) ? 5 : 0;
  if (payload.size() < priority_bytes) return std::nullopt;
  Bytes out(payload.substr(0, priority_bytes)), fields(payload.substr(priority_bytes));
  for (frames.remove_prefix(first.size()); !frames.empty(); frames.remove_prefix(FrameView{frames}.size())) {
    fields += FrameView{frames}.payload();
  }
  if (!copy_hpack_fields(fields, &out)) return std::nullopt;
  return out;
}

Bytes as_header_frames(const FrameView& original, BytesView payload) {
  Bytes out;
  do {
    const BytesView piece = payload.substr(0, kFramePayloadMax);
    payload.remove_prefix(piece.size());
    const int type = out.empty() ? NGHTTP2_HEADERS : NGHTTP2_CONTINUATION;
    int flags = out.empty() ? original.flags() & ~NGHTTP2_FLAG_PADDED : 0;
    if (payload.empty()) flags |= NGHTTP2_FLAG_END_HEADERS;
    const auto length = static_cast<int>(piece.size());
    for (const int byte : {0, length >> 8, length, type, flags}) out += static_cast<char>(byte);
    out.append(original.stream()).append(piece);
  } while (!payload.empty());
  return out;
}

}  // namespace

void HeaderFilter::feed(BytesView bytes, const std::function<void(BytesView)>& pass) {
  const bool continues = !pending_.empty();
  if (continues) bytes = pending_.append(bytes);
  const auto pass_unchanged = [&] {
    const BytesView piece = bytes.substr(0, unchanged_);
    if (!piece.empty()) pass(piece);
    bytes.remove_prefix(piece.size());
    unchanged_ -= piece.size();
  };
  while (unchanged_ + kFrameHeaderBytes <= bytes.size()) {
    const FrameView frame{bytes.substr(unchanged_)};
    if (frame.type() == NGHTTP2_HEADERS && !frame.has(NGHTTP2_FLAG_END_HEADERS)) {
      const auto size = header_block_size(frame.bytes);
      if (!size) break;
      if (const auto payload = *size == 0 ? std::nullopt : shortened_payload(frame.bytes.substr(0, *size))) {
        pass_unchanged();
        pass(as_header_frames(frame, *payload));
        bytes.remove_prefix(*size);
        continue;
      }
    }
    unchanged_ += frame.size();
  }
  pass_unchanged();
  if (!continues || bytes.size() < pending_.size()) Bytes(bytes).swap(pending_);
}

}  // namespace conclave::http2
