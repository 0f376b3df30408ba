#include "wire/http2/grpc_framing.h"

#include <gtest/gtest.h>
#include <vector>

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

TEST(GrpcFraming, TextOfAStatusIsPercentEncoded) {
  EXPECT_EQ(percent_encoded("etcdserver: key not found"), "etcdserver: key not found");
  EXPECT_EQ(percent_encoded(" 5% \xc3\xa4\r\n\0 "sv), "%205%25 %C3%A4%0D%0A%00%20");
}

}  // namespace
}  // namespace conclave::http2
