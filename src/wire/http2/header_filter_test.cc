#include "wire/http2/header_filter.h"

#include <gtest/gtest.h>

namespace conclave::http2::header_filter_test {
namespace {

using namespace std::string_literals;

Bytes frame(int type, int flags, BytesView payload, int stream = 1) {
  const auto size = static_cast<int>(payload.size());
  Bytes out;
  for (const int byte : {0, size >> 8, size, type, flags, 0, 0, 0, stream}) out += static_cast<char>(byte);
  return out.append(payload);
}

Bytes filtered(const Bytes& frames, size_t step) {
  const Bytes input = NGHTTP2_CLIENT_MAGIC + frames;
  HeaderFilter filter;
  Bytes out;
  for (size_t at = 0; at < input.size(); at += step) {
    filter.feed(BytesView(input).substr(at, step), [&](BytesView piece) { out += piece; });
  }
  EXPECT_EQ(filter.pending_bytes(), 0U);
  return out.substr(NGHTTP2_CLIENT_MAGIC_LEN);
}

TEST(HeaderFilter, ReplacesOnlyTheLongValueHoweverTheInputIsCut) {
  // A table size update, an indexed field, and the name "x"; then a value, and a field with an indexed name.
  const Bytes before = "\x3F\xE1\x1F\x83\x40\x01x", after = "\x0F\x08\x02ok";
  const Bytes fields = before + "\x7F\x80\x80\x01" + Bytes(127 + 16'384, 'v') + after;
  const Bytes priority = "\0\0\0\0\7"s, data = frame(NGHTTP2_DATA, 0, "data");
  const int flags = NGHTTP2_FLAG_PRIORITY | NGHTTP2_FLAG_END_STREAM;
  const Bytes block =
      frame(NGHTTP2_HEADERS, flags | NGHTTP2_FLAG_PADDED, "\2" + priority + fields.substr(0, 500) + "\0\0"s) +
      frame(NGHTTP2_CONTINUATION, NGHTTP2_FLAG_END_HEADERS, fields.substr(500));
  const Bytes shortened = frame(NGHTTP2_HEADERS, flags | NGHTTP2_FLAG_END_HEADERS,
                                priority + before + "\x7F\x81\x1F" + Bytes(4096, '-') + after);
  const Bytes input = data + block + block + data, output = data + shortened + shortened + data;
  for (const size_t step : {1, 7, 1000, 100'000}) EXPECT_TRUE(filtered(input, step) == output) << step;
}

TEST(HeaderFilter, PassesMalformedAndEndlessBlocksUnchanged) {
  const Bytes first = frame(NGHTTP2_HEADERS, 0, "\x83");
  const auto last = [](BytesView payload, int stream = 1) {
    return frame(NGHTTP2_CONTINUATION, NGHTTP2_FLAG_END_HEADERS, payload, stream);
  };
  Bytes endless = first;
  for (size_t i = 0; i < HeaderFilter::kBlockFramesMax; ++i) endless += frame(NGHTTP2_CONTINUATION, 0, "");
  for (const Bytes& input :
       {endless, first + frame(NGHTTP2_DATA, 0, ""), first + last("", 3), first + last("\x41\x05x"),
        first + last(Bytes(20, '\xFF')), first + last(Bytes(20'000, '\x83')),
        frame(NGHTTP2_HEADERS, NGHTTP2_FLAG_PADDED, "\1") + last(""),
        frame(NGHTTP2_HEADERS, NGHTTP2_FLAG_PRIORITY, "") + last("")}) {
    for (const size_t step : {1, 100'000}) EXPECT_EQ(filtered(input, step), input);
  }
}

}  // namespace
}  // namespace conclave::http2::header_filter_test
