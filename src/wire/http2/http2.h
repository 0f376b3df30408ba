// libnghttp2 in the types of this project. Pure.
#pragma once

#include <cstdint>
#include <memory>
#include <nghttp2/nghttp2.h>
#include <string_view>

#include "base/bytes.h"

namespace conclave::http2 {

struct DeleteHttp2Session {
  void operator()(nghttp2_session* session) const { nghttp2_session_del(session); }
};
using Http2Session = std::unique_ptr<nghttp2_session, DeleteHttp2Session>;

inline std::string_view text_of(const uint8_t* bytes, size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// The library copies both when the header is submitted, and changes neither.
inline nghttp2_nv header(std::string_view name, std::string_view value) {
  const auto bytes = [](std::string_view text) { return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data())); };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

// Below 0: an nghttp2_error, after which the session is of no more use.
inline ssize_t give_input(nghttp2_session* session, BytesView bytes) {
  return nghttp2_session_mem_recv(session, reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
}

// Appends frames until there are no more or `out` has `room` bytes. False: the session is of no more use.
inline bool take_output(nghttp2_session* session, size_t room, Bytes* out) {
  while (out->size() < room) {
    const uint8_t* bytes = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session, &bytes);
    if (size <= 0) return size == 0;
    *out += text_of(bytes, static_cast<size_t>(size));
  }
  return true;
}

}  // namespace conclave::http2
