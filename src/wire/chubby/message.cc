#include "wire/chubby/message.h"

#include "wire/chubby/quiet_parse.h"
#include "wire/chubby/relay.h"

namespace conclave::wire::chubby {
namespace {

template <class Message>
Result<Message> decode(BytesView in, std::string_view kind) {
  Message message;
  if (in.size() > kServerFrameBytesMax || !parse_quietly(in, &message))
    return fail(ErrorKind::invalid_argument, std::string(kind) + ": malformed message");
  if (message.body_case() == Message::BODY_NOT_SET)
    return fail(ErrorKind::invalid_argument, std::string(kind) + ": a message of an unknown kind");
  return message;
}

}  // namespace

void put_frame(const google::protobuf::MessageLite& message, Bytes* out) {
  FrameWriter frame(out);
  message.AppendToString(out);
  frame.finish();
}

Result<ClientMessage> decode_client_message(BytesView in) {
  return decode<ClientMessage>(in, "client");
}
Result<ServerMessage> decode_server_message(BytesView in) {
  return decode<ServerMessage>(in, "server");
}
Result<FromProxy> decode_from_proxy(BytesView in) {
  return decode<FromProxy>(in, "proxy");
}
Result<FromMaster> decode_from_master(BytesView in) {
  return decode<FromMaster>(in, "master");
}

}  // namespace conclave::wire::chubby
