#include "wire/http/lasting.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "wire/http/head.h"
#include "wire/http/message.h"

namespace conclave::http {

Result<RequestReader::Piece> RequestReader::next(BytesView* in) {
  if (stage_ == Stage::head) return take_head(in);
  while (stage_ != Stage::body && stage_ != Stage::chunk) {
    if (std::min(in->find('\n'), in->size()) > kHeadBytesMax) return fail(ErrorKind::limit, "an HTTP line is too long");
    if (!in->contains('\n')) return Piece{};
    if (auto taken = take_chunk_line(take_line(in)); !taken) return std::unexpected(std::move(taken.error()));
  }
  if (left_ == 0) {
    stage_ = Stage::head;
    return Piece{.got = Got::end};
  }
  const BytesView body = in->substr(0, left_);
  in->remove_prefix(body.size());
  left_ -= body.size();
  if (left_ == 0 && stage_ == Stage::chunk) stage_ = Stage::chunk_end;
  return Piece{.got = body.empty() ? Got::nothing : Got::body, .body = body};
}

Result<> RequestReader::take_chunk_line(std::string_view line) {
  if (stage_ == Stage::chunk_size) {
    const auto size = chunk_size(line);
    if (!size) return malformed("a chunk of the HTTP body has no valid size");
    left_ = *size;
    stage_ = left_ == 0 ? Stage::trailer : Stage::chunk;
  } else if (stage_ == Stage::chunk_end) {
    if (!line.empty()) return malformed("a chunk of the HTTP body is longer than its declared size");
    stage_ = Stage::chunk_size;
  } else if (line.empty()) {
    stage_ = Stage::body;  // of which nothing is left
  }
  return {};
}

Result<RequestReader::Piece> RequestReader::take_head(BytesView* in) {
  in->remove_prefix(std::min(in->find_first_not_of("\r\n"), in->size()));  // RFC 9112, 2.2
  auto read = read_head(*in);
  if (!read) return std::unexpected(std::move(read.error()));
  if (!*read) return Piece{};
  const Head& head = **read;
  std::string_view first = head.first;
  head_ = {.method = std::string(take_until(' ', &first))};
  std::string_view target = take_until(' ', &first);
  if (!target.starts_with('/') || !first.starts_with("HTTP/1.")) return malformed("the request line is malformed");
  if (!head.fault.empty()) return malformed(head.fault);
  head_.path = take_until('?', &target);
  head_.query = target;
  head_.needs_leader = head.line("grpc-metadata-hasleader") == "true";
  head_.timeout = head.line("grpc-timeout");
  head_.authorization = head.line("authorization");
  head_.has_origin = head.lines.contains("origin");
  head_.takes_chunks = first != "HTTP/1.0";
  head_.is_last = !head_.takes_chunks || in_small_letters(head.line("connection")).contains("close");
  head_.expects_continue = head_.takes_chunks && in_small_letters(head.line("expect")) == "100-continue";

  const std::string_view length = head.line("content-length");
  if (head.lines.contains("transfer-encoding")) {
    if (in_small_letters(head.line("transfer-encoding")) != "chunked" || !length.empty()) {
      return malformed("only chunked Transfer-Encoding is supported, and not together with Content-Length");
    }
    stage_ = Stage::chunk_size;
  } else {
    const auto bytes = length.empty() ? std::optional<size_t>(0) : parse_number<size_t>(length);
    if (!bytes) return malformed("Content-Length is not a number");
    left_ = *bytes;
    stage_ = Stage::body;
  }
  in->remove_prefix(head.bytes);
  return Piece{.got = Got::head};
}

void write_head(const RequestHead& request, unsigned status, std::string_view fields, std::optional<size_t> length,
                Bytes* out) {
  out->append("HTTP/1.1 ").append(std::to_string(status)).append(status < 300 ? " OK\r\n" : " Refused\r\n");
  out->append(fields);
  if (length) out->append("Content-Length: ").append(std::to_string(*length)).append("\r\n");
  if (!length && request.takes_chunks) out->append("Transfer-Encoding: chunked\r\n");
  out->append(request.is_last ? "Connection: close\r\n\r\n" : "\r\n");
}

void write_chunk(BytesView bytes, Bytes* out) {
  *out += fmt::format("{:x}\r\n", bytes.size());
  out->append(bytes).append("\r\n");
}

}  // namespace conclave::http
