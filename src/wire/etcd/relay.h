// Calls of gRPC without HTTP/2: how wire/http2 passes those of one client connection to the front end, within a server
// or from `conclave etcd grpc`. Messages stay the bytes that the client has sent.
// docs/internals/protocols/etcd_relay.md has the bytes. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"
#include "env/network.h"
#include "wire/etcd/methods.h"
#include "wire/etcd/status.h"

namespace conclave::wire::etcd {

// What a connection begins with tells its protocol. Frames (base/codec/frame.h) follow the first one.
inline constexpr std::string_view kRelayPreface = "CVCALLS1";
inline constexpr std::string_view kHttp2Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
// Before either that or HTTP/1 may stand one line of the PROXY protocol, version 1, with the client's address.
inline constexpr std::string_view kProxyPreface = "PROXY ";
inline constexpr size_t kProxyLineBytesMax = 107;

// Both addresses are literal.
std::string proxy_line(const env::Address& client, const env::Address& server);
// The client's address in a line without its end; empty: it names none. Nothing: it is no such line.
std::optional<std::string> client_of_proxy_line(std::string_view line);

// The limit of a frame towards the server.
inline size_t frame_bytes_max(const RequestSizes& sizes) {
  return sizes.json() + 64;
}

// It points into the bytes that it was decoded from.
struct RelayFrame {
  enum class Kind : uint8_t {
    begin = 1,     // to the server: `bytes` is the path, or "METHOD TARGET" if it is not gRPC; `token`, `needs_leader`
    message = 2,   // both ways: `bytes`
    end = 3,       // to the server: no more messages come
    cancel = 4,    // to the server: nothing more is wanted, not even a status
    pause = 5,     // to the server: the client does not read; events and parts wait until ...
    resume = 6,    // ... this
    status = 7,    // from the server, the last frame of a call: `code`, and its text in `bytes`
    part = 8,      // from the server, after kAcceptParts: `bytes` of a message, of which `left` more follow
    page = 9,      // from the server, the only response to a request that is no call: `http_status`, `type`, `bytes`
    buffers = 10,  // to the server, from its own HTTP/2 layer: `left` and `partial`
    unary = 11,    // likewise: a whole gRPC call, with `method`, `token`, `needs_leader` and the request in `bytes`
    reply = 12,    // from the server, only for such a call: the response in `bytes`, and the status OK
  };
  Kind kind = Kind::message;
  uint64_t call = 0;  // chosen by the relay, and not used again on this connection
  BytesView bytes = {};
  BytesView token = {};
  bool needs_leader = false;
  Method method = Method::range;
  StatusCode code = StatusCode::ok;
  uint64_t left = 0;     // of `buffers`: the unsent bytes that only wait for the windows of their own calls
  uint64_t partial = 0;  // the bytes of incomplete requests, and of streams that the server does not count
  uint64_t http_status = 0;
  BytesView type = {};
};

// The relay accepts messages in parts. A server that cannot send them ignores this frame, since no call has its number.
inline constexpr RelayFrame kAcceptParts{.kind = RelayFrame::Kind::resume, .call = 0, .bytes = "parts"};
inline constexpr size_t kMessageBytesMax = INT32_MAX;  // of a response; clients of gRPC accept no more

// Appends it with its length. The caller sends `omitted` more bytes of the frame afterwards.
void write_frame(const RelayFrame& frame, Bytes* out, size_t omitted = 0);
// Without its length. Errors: corrupt.
Result<RelayFrame> read_frame(BytesView in);

}  // namespace conclave::wire::etcd
