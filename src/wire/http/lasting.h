// HTTP/1.1 on a connection that stays (RFC 9112): requests one after the other, whose bodies are handed out as they
// arrive, whole or in chunks; answers likewise. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"

namespace conclave::http {

struct RequestHead {
  std::string method;
  std::string path;  // as it came, without the query
  std::string query;
  std::string authorization;
  std::string timeout;            // Grpc-Timeout, of the etcd v3 API
  bool needs_leader = false;      // Grpc-Metadata-hasleader, of the etcd v3 API
  bool has_origin = false;        // a page of the web has made a browser send it
  bool is_last = false;           // the connection ends with the answer
  bool takes_chunks = true;       // not HTTP/1.0
  bool expects_continue = false;  // the body comes after kContinue
};

class RequestReader {
 public:
  enum class Got : uint8_t { nothing, head, body, end };
  struct Piece {
    Got got = Got::nothing;
    BytesView body = {};
  };

  // Takes the next piece off the front of `*in`. Got::nothing: call it again with what is left and what comes next.
  // Errors: limit, for a head that is too long; invalid_argument. The connection is of no use after them.
  Result<Piece> next(BytesView* in);
  // Of the last Got::head.
  const RequestHead& head() const { return head_; }
  bool is_between_requests() const { return stage_ == Stage::head; }
  // The bytes of the body, or of its present chunk, that have yet to arrive.
  size_t bytes_left() const { return left_; }

 private:
  enum class Stage : uint8_t { head, body, chunk_size, chunk, chunk_end, trailer };

  Result<Piece> take_head(BytesView* in);
  Result<> take_chunk_line(std::string_view line);

  Stage stage_ = Stage::head;
  size_t left_ = 0;  // of the body or the chunk
  RequestHead head_;
};

inline constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
inline constexpr std::string_view kLastChunk = "0\r\n\r\n";

// Appends the head of the answer to `request`. Without a length the body follows in chunks or, if the request takes
// none, until the connection ends. `fields`: whole lines.
void write_head(const RequestHead& request, unsigned status, std::string_view fields, std::optional<size_t> length,
                Bytes* out);
// REQUIRES: not empty.
void write_chunk(BytesView bytes, Bytes* out);

}  // namespace conclave::http
