// Cuts the body of one HTTP/2 request into the messages of its call. Pure.
#pragma once

#include <cstdint>
#include <functional>

#include "wire/etcd/json_text.h"
#include "wire/http2/grpc_framing.h"

namespace conclave::http2 {

class RequestReader {
 public:
  enum class Framing : uint8_t {
    grpc,
    json,          // the whole body is one message
    json_objects,  // each object of the body is a message
  };
  using OnMessage = std::function<void(BytesView)>;

  // `inflater` is null unless the call uses gzip. It must outlive the reader.
  explicit RequestReader(Framing framing = Framing::grpc, Inflater* inflater = nullptr)
      : framing_(framing), inflater_(inflater) {}

  // A message is valid during the call of `on_message`. After an error the call must end with it.
  api::Status feed(BytesView bytes, const api::RequestSizes& sizes, const OnMessage& on_message);
  // The body has ended.
  api::Status end(const OnMessage& on_message);
  // Returns the size of the incomplete message.
  size_t pending_bytes() const { return grpc_.pending_bytes() + json_.size(); }
  void drop_pending();
  bool is_json() const { return framing_ != Framing::grpc; }

 private:
  Framing framing_;
  Inflater* inflater_;
  MessageReader grpc_;
  api::JsonSplitter splitter_;
  Bytes json_;
};

}  // namespace conclave::http2
