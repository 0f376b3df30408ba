#include "wire/http2/request_reader.h"

#include <utility>

namespace conclave::http2 {

api::Status RequestReader::feed(BytesView bytes, const api::RequestSizes& sizes, const OnMessage& on_message) {
  if (!is_json()) return grpc_.feed(bytes, sizes.protobuf(), on_message, inflater_);
  while (!bytes.empty()) {
    const auto end = framing_ == Framing::json_objects ? splitter_.end_in(bytes) : std::nullopt;
    if (!end && framing_ == Framing::json_objects && !splitter_.begun()) break;  // only white space is left
    const BytesView piece = bytes.substr(0, end.value_or(bytes.size()));
    bytes.remove_prefix(piece.size());
    if (json_.append(piece).size() > sizes.json()) return api::message_too_long(json_.size(), sizes.json());
    if (end) on_message(std::exchange(json_, {}));
  }
  return {};
}

api::Status RequestReader::end(const OnMessage& on_message) {
  if (grpc_.pending_bytes() > 0) return {api::StatusCode::internal, "conclave: the gRPC request message is truncated"};
  if (framing_ == Framing::json || !json_.empty()) on_message(std::exchange(json_, {}));
  return {};
}

void RequestReader::drop_pending() {
  const MessageReader dropped = std::exchange(grpc_, {});  // an assignment would keep the memory
  Bytes().swap(json_);
}

}  // namespace conclave::http2
