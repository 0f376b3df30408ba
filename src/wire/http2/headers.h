// The headers of a gRPC response, and its trailers after them. A call without messages has both in one block. Pure.
#pragma once

#include <array>
#include <span>
#include <string>
#include <utility>

#include "wire/http2/grpc_framing.h"
#include "wire/http2/http2.h"

namespace conclave::http2 {

class Headers {
 public:
  explicit Headers(const api::Status& status)
      : code_(std::to_string(std::to_underlying(status.code))),
        text_(percent_encoded(std::string_view(status.text).substr(0, kTextBytesMax))) {}
  Headers(const Headers&) = delete;
  Headers& operator=(const Headers&) = delete;

  // They last as long as the program, so the library need not copy them.
  static const Headers& of_success() {
    static const Headers* const headers = [] {
      auto* const made = new Headers(api::Status());
      for (nghttp2_nv& field : made->fields_)
        field.flags = NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE;
      return made;
    }();
    return *headers;
  }

  std::span<const nghttp2_nv> all() const { return std::span(fields_).first(text_.empty() ? 3 : 4); }
  std::span<const nghttp2_nv> leading() const { return all().first(2); }
  std::span<const nghttp2_nv> trailing() const { return all().subspan(2); }

 private:
  static constexpr size_t kTextBytesMax = 2 << 10;  // clients take 8 KiB of trailers, and encoding may triple it

  const std::string code_, text_;
  std::array<nghttp2_nv, 4> fields_ = {header(":status", "200"), header("content-type", "application/grpc"),
                                       header("grpc-status", code_), header("grpc-message", text_)};
};

}  // namespace conclave::http2
