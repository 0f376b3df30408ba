// The messages of CONCLAVE_ETCD_MESSAGES as protobuf, which gRPC carries, and as the JSON of etcd's gateway. Readers
// take any bytes, and pass over unknown fields. Pure.
#pragma once

#include <cstdint>

#include "base/result.h"
#include "wire/etcd/messages.h"

namespace conclave::wire::etcd {

enum class Format : uint8_t { protobuf, json };

// Both append.
template <class Message>
void write_protobuf(const Message& message, Bytes* out);
// Numbers of 64 bits are text, bytes are Base64, and what is zero, empty or false is left out.
template <class Message>
void write_json(const Message& message, Bytes* out);

// Errors of both: invalid_argument, with words for the client.
template <class Message>
Result<Message> read_protobuf(BytesView in);
// Names may be in camelCase, numbers and enumerators be numbers or text. No text at all is `{}`; what follows the first
// object is not looked at.
template <class Message>
Result<Message> read_json(BytesView in);

template <class Message>
Bytes encode(Format format, const Message& message) {
  constexpr size_t kUsualBytes = 63;  // The response to a write fits in it.
  Bytes out;
  out.reserve(kUsualBytes);
  format == Format::json ? write_json(message, &out) : write_protobuf(message, &out);
  return out;
}

template <class Message>
Result<Message> decode(Format format, BytesView in) {
  return format == Format::json ? read_json<Message>(in) : read_protobuf<Message>(in);
}

}  // namespace conclave::wire::etcd
