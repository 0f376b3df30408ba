#include "wire/etcd/relay.h"

#include <fmt/format.h>
#include <utility>

#include "base/codec/codec.h"
#include "base/codec/frame.h"
#include "base/codec/text.h"

namespace conclave::wire::etcd {

std::string proxy_line(const env::Address& client, const env::Address& server) {
  const bool is_6 = client.host.contains(':');
  const std::string_view to = server.host.contains(':') == is_6 ? std::string_view(server.host) : "";
  return fmt::format("PROXY TCP{} {} {} {} {}\r\n", is_6 ? 6 : 4, client.host.substr(0, client.host.find('%')),
                     !to.empty() ? to
                     : is_6      ? "::"
                                 : "0.0.0.0",
                     client.port, server.port);
}

std::optional<std::string> client_of_proxy_line(std::string_view line) {
  if (take_until(' ', &line) != "PROXY") return std::nullopt;
  const std::string_view family = take_until(' ', &line), client = take_until(' ', &line);
  if (family == "UNKNOWN") return "";
  const bool is_address = !client.empty() && client.find_first_not_of("0123456789abcdefABCDEF.:") == client.npos;
  return (family == "TCP4" || family == "TCP6") && is_address ? std::optional<std::string>(client) : std::nullopt;
}

void write_frame(const RelayFrame& frame, Bytes* out, size_t omitted) {
  FrameWriter writer(out);
  Encoder encoder(out);
  encoder.u8(std::to_underlying(frame.kind));
  encoder.varint(frame.call);
  if (frame.kind == RelayFrame::Kind::unary) encoder.u8(std::to_underlying(frame.method));
  if (frame.kind == RelayFrame::Kind::begin || frame.kind == RelayFrame::Kind::unary) {
    encoder.boolean(frame.needs_leader);
    encoder.bytes(frame.token);
  } else if (frame.kind == RelayFrame::Kind::status) {
    encoder.u8(std::to_underlying(frame.code));
  } else if (frame.kind == RelayFrame::Kind::part) {
    encoder.varint(frame.left);
  } else if (frame.kind == RelayFrame::Kind::page) {
    encoder.varint(frame.http_status);
    encoder.bytes(frame.type);
  } else if (frame.kind == RelayFrame::Kind::buffers) {
    encoder.varint(frame.left);
    encoder.varint(frame.partial);
  }
  encoder.raw(frame.bytes);
  writer.finish(omitted);
}

Result<RelayFrame> read_frame(BytesView in) {
  Decoder decoder(in);
  RelayFrame frame{.kind = static_cast<RelayFrame::Kind>(decoder.u8()), .call = decoder.varint()};
  if (frame.kind == RelayFrame::Kind::unary) frame.method = static_cast<Method>(decoder.u8());
  if (std::to_underlying(frame.method) >= kMethods.size()) decoder.fault();
  if (frame.kind == RelayFrame::Kind::begin || frame.kind == RelayFrame::Kind::unary) {
    frame.needs_leader = decoder.boolean();
    frame.token = decoder.bytes();
  } else if (frame.kind == RelayFrame::Kind::status) {
    frame.code = static_cast<StatusCode>(decoder.u8());
  } else if (frame.kind == RelayFrame::Kind::part) {
    frame.left = decoder.varint();
  } else if (frame.kind == RelayFrame::Kind::page) {
    frame.http_status = decoder.varint();
    frame.type = decoder.bytes();
  } else if (frame.kind == RelayFrame::Kind::buffers) {
    frame.left = decoder.varint();
    frame.partial = decoder.varint();
  }
  frame.bytes = decoder.rest();
  const bool known = frame.kind >= RelayFrame::Kind::begin && frame.kind <= RelayFrame::Kind::reply;
  if (!decoder.ok() || !known) return fail(ErrorKind::corrupt, "malformed relay frame");
  return frame;
}

}  // namespace conclave::wire::etcd
