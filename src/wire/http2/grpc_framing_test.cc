#include "wire/http2/grpc_framing.h"

#include <gtest/gtest.h>
#include <vector>
#include <zlib.h>

namespace conclave::http2 {
namespace {

using namespace std::string_view_literals;

TEST(GrpcFraming, MessagesAreTheSameHoweverTheBytesAreCut) {
  const std::vector<Bytes> messages = {"one", "", Bytes(300, 'x'), "last"};
  Bytes all;
  for (const Bytes& message : messages) append_message(message, &all);
  EXPECT_EQ(all.substr(0, 8), "\0\0\0\0\3one"sv);
  for (size_t step = 1; step <= all.size(); ++step) {
    MessageReader reader;
    std::vector<Bytes> read;
    for (size_t at = 0; at < all.size(); at += step) {
      ASSERT_TRUE(reader.feed(BytesView(all).substr(at, step), 300, [&](BytesView m) { read.emplace_back(m); }).ok());
    }
    EXPECT_EQ(read, messages) << step;
    EXPECT_EQ(reader.pending_bytes(), 0U);
  }
}

TEST(GrpcFraming, LongAndCompressedMessagesAreRefusedByTheirPrefix) {
  const auto none = [](BytesView) { ADD_FAILURE(); };
  EXPECT_EQ(MessageReader().feed("\0\0\0\1\1"sv, 256, none), api::message_too_long(257, 256));
  EXPECT_EQ(MessageReader().feed("\0\xff\xff\xff\xff"sv, 256, none), api::message_too_long(UINT32_MAX, 256));
  EXPECT_EQ(MessageReader().feed("\1\0\0\0\0"sv, 256, none).code, api::StatusCode::unimplemented);
}

Bytes as_gzip(Bytes plain) {
  z_stream stream{};
  EXPECT_EQ(deflateInit2(&stream, 1, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY), Z_OK);
  Bytes out(deflateBound(&stream, plain.size()), '\0');
  stream.next_in = reinterpret_cast<Bytef*>(plain.data());
  stream.avail_in = static_cast<uInt>(plain.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  EXPECT_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

TEST(GrpcFraming, AGzipMessageMustBeValidAndFitAfterDecompression) {
  Inflater inflater;
  const Bytes plain(64 << 10, 'x'), packed = as_gzip(plain);
  EXPECT_TRUE(inflater.decompress(packed, plain.size()).value() == plain);
  EXPECT_EQ(inflater.decompress(as_gzip(""), 0).value(), "");
  EXPECT_EQ(inflater.decompress(packed, plain.size() - 1).error().code, api::StatusCode::resource_exhausted);
  for (const Bytes& broken : {Bytes(), plain, packed.substr(0, packed.size() - 1), packed + "x"}) {
    EXPECT_EQ(inflater.decompress(broken, plain.size()).error().code, api::StatusCode::internal);
  }
}

TEST(GrpcFraming, OneReadDecompressesABoundedAmount) {
  Inflater inflater;
  const Bytes half = as_gzip(Bytes(Inflater::kBytesPerRead / 2, 'x'));
  for (int i = 0; i < 10; ++i) EXPECT_FALSE(inflater.decompress(half, 100)) << "this stops early, and so costs little";
  EXPECT_TRUE(inflater.decompress(half, SIZE_MAX));
  EXPECT_TRUE(inflater.decompress(half, SIZE_MAX));
  EXPECT_FALSE(inflater.decompress(half, SIZE_MAX));
  inflater.begin_read();
  EXPECT_TRUE(inflater.decompress(half, SIZE_MAX));
}

TEST(GrpcFraming, TextOfAStatusIsPercentEncoded) {
  EXPECT_EQ(percent_encoded("etcdserver: key not found"), "etcdserver: key not found");
  EXPECT_EQ(percent_encoded(" 5% \xc3\xa4\r\n\0 "sv), "%205%25 %C3%A4%0D%0A%00%20");
}

}  // namespace
}  // namespace conclave::http2
