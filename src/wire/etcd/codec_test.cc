// tests/system/etcd_compare holds names and numbers against etcd itself; here is what no client of it would send.
#include "wire/etcd/codec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "wire/etcd/json_text.h"
#include "wire/etcd/methods.h"
#include "wire/etcd/relay.h"

namespace conclave::wire::etcd {
namespace {

using namespace std::string_literals;
using ::testing::HasSubstr;

template <class Message>
std::string complaint(Format format, BytesView bytes) {
  const auto read = decode<Message>(format, bytes);
  return read ? "none" : read.error().message;
}

TEST(EtcdCodecTest, BothFormatsGiveBackWhatWasWrittenAndRefuseItCutOff) {
  const WatchResponse response{
      .header = {1, 2, 3, 4},
      .watch_id = -1,
      .cancel_reason = "\"ä\"\n",
      .events = {{EventType::deletion, {"k\0"s, 0, 9, 0, "", 0}, KeyValue{.value = Bytes(300, 'v')}}}};
  for (const Format format : {Format::json, Format::protobuf}) {
    const Bytes bytes = encode(format, response);
    EXPECT_EQ(encode(format, decode<WatchResponse>(format, bytes).value()), bytes);
    for (size_t cut = 1; cut < 300; ++cut)
      EXPECT_FALSE(decode<WatchResponse>(format, bytes.substr(0, bytes.size() - cut)));
  }
  EXPECT_THAT(
      encode(Format::json, response),
      HasSubstr(R"("watch_id":"-1","cancel_reason":"\"ä\"\u000a","events":[{"type":"DELETE","kv":{"key":"awA=",)"));
}

TEST(EtcdCodecTest, ComplaintsNameTheFieldAndWhatItTakes) {
  EXPECT_EQ(complaint<keys::TxnRequest>(Format::json, R"({"success":[{"requestPut":{"key":"foo"}}]})"),
            "the JSON cannot be read at key: keys and values must be in padded Base64");
  EXPECT_THAT(complaint<keys::RangeRequest>(Format::json, R"({"sort_order":"ascend"})"),
              HasSubstr("at sort_order: one of NONE, ASCEND, DESCEND"));
}

TEST(EtcdCodecTest, DepthAndLengthsAreLimited) {
  Bytes json, protobuf, unknown = R"({"x":)" + Bytes(100'000, '[');
  for (int level = 0; level < 1000; ++level) {
    json += R"({"success":[{"request_txn":)";
    for (const char tag : {'\x22', '\x12'}) {
      const size_t size = protobuf.size();
      protobuf.insert(0, {tag, static_cast<char>(size | 0x80), static_cast<char>(size >> 7)});
    }
  }
  EXPECT_THAT(complaint<keys::TxnRequest>(Format::json, json), HasSubstr("nested too deeply"));
  EXPECT_THAT(complaint<Empty>(Format::json, unknown), HasSubstr("nested too deeply"));
  EXPECT_THAT(complaint<keys::TxnRequest>(Format::protobuf, protobuf), HasSubstr("nested too deeply"));
  const keys::TxnRequest wide{.compare = std::vector<keys::Compare>(60'000)};
  for (const Format format : {Format::json, Format::protobuf}) {
    EXPECT_THAT(complaint<keys::TxnRequest>(format, encode(format, wide)),
                HasSubstr("repeated fields of the message have too many elements"));
  }
}

TEST(EtcdCodecTest, ProtobufMayPackNumbersAndHaveUnknownFields) {
  const auto request = read_protobuf<WatchRequest>("\x0a\x0b\x2a\x02\x01\x00\x7d\1\2\3\4\x28\x01"s).value();
  EXPECT_THAT(std::get<WatchCreate>(request.request).filters,
              ::testing::ElementsAre(WatchFilter::no_delete, WatchFilter::no_put, WatchFilter::no_delete));
  EXPECT_THAT(complaint<LeaseId>(Format::protobuf, "\x0a\x00"s), HasSubstr("wrong wire type"));
}

TEST(EtcdCodecTest, TextStaysText) {
  EXPECT_EQ(read_json<NameRequest>(R"({"name":"\u00e4\ud83d\ude00\/\ud800"})").value().name, "ä😀/\uFFFD");
  EXPECT_EQ(encode(Format::json, NameRequest{"\xff\\"}), R"({"name":"\ufffd\\"})");
  EXPECT_EQ(error_json({StatusCode::not_found, "\""}, false), R"({"error":"\"","message":"\"","code":5})");
}

TEST(EtcdCodecTest, ObjectsOfAStreamEndWhereTheirBracesDo) {
  JsonSplitter splitter;
  EXPECT_EQ(splitter.end_in(R"( {"a":"}\)"), std::nullopt);
  EXPECT_EQ(splitter.end_in(R"("}\\","b":{}} {})"), 13U);
  EXPECT_FALSE(splitter.end_in(" \n") || splitter.begun());
  EXPECT_EQ(splitter.end_in("x{}"), 1U);
}

TEST(EtcdCodecTest, EveryMethodIsFoundByItsPaths) {
  for (uint8_t number = 0; number <= std::to_underlying(Method::resign); ++number) {
    const auto method = static_cast<Method>(number);
    EXPECT_EQ(method_of_grpc(grpc_path(method)), method);
    const bool is_grpc_only = method == Method::range_stream;
    EXPECT_EQ(method_of_json(json_path(method)), is_grpc_only ? std::nullopt : std::optional(method));
  }
  EXPECT_EQ(method_of_json("/v3beta/kv/lease/revoke"), Method::lease_revoke);
}

TEST(EtcdCodecTest, TheBytesOfARelayStay) {
  Bytes bytes;
  write_frame({.kind = RelayFrame::Kind::begin, .call = 5, .bytes = "/p", .token = "t", .needs_leader = true}, &bytes);
  EXPECT_EQ(bytes, "\0\0\0\7\1\5\1\1t/p"s);
  EXPECT_EQ(read_frame(BytesView(bytes).substr(4)).value().token, "t");
  EXPECT_FALSE(read_frame("\x08\1"));
  EXPECT_EQ(proxy_line({"::1", 5}, {"10.0.0.1", 6}), "PROXY TCP6 ::1 :: 5 6\r\n");
  EXPECT_EQ(client_of_proxy_line("PROXY TCP4 10.0.0.2 10.0.0.1 5 6"), "10.0.0.2");
  EXPECT_EQ(client_of_proxy_line("PROXY TCP4 \"x 10.0.0.1 5 6"), std::nullopt);
}

}  // namespace
}  // namespace conclave::wire::etcd
