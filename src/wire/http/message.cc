#include "wire/http/message.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "base/codec/text.h"
#include "wire/http/head.h"

namespace conclave::http {
namespace {

// %41 is A (RFC 3986, 2.1); a % without two digits is one.
std::string decoded(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const bool is_coded = text.front() == '%' && text.size() > 2;
    const auto byte = is_coded ? parse_hex<uint8_t>(text.substr(1, 2)) : std::nullopt;
    out += byte ? static_cast<char>(*byte) : text.front();
    text.remove_prefix(byte ? 3 : 1);
  }
  return out;
}

// The chunks of a body in one piece (RFC 9112, 7.1). Nothing: they are not all there yet.
Result<std::optional<Bytes>> join_chunks(BytesView coded) {
  std::vector<BytesView> chunks;
  while (coded.contains('\n')) {
    const std::string_view line = take_line(&coded);
    const auto size = chunk_size(line);
    if (!size) return malformed("a chunk of the HTTP body has no valid size");
    if (*size == 0) {  // lines that may follow say nothing that matters here
      Bytes body;
      for (const BytesView chunk : chunks) body += chunk;
      return body;
    }
    if (coded.size() < *size) return std::nullopt;
    chunks.push_back(coded.substr(0, *size));
    coded.remove_prefix(*size);
    if (!coded.contains('\n')) break;
    if (!take_line(&coded).empty()) return malformed("a chunk of the HTTP body is longer than its declared size");
  }
  return std::nullopt;
}

// Nothing: it is not whole yet.
Result<std::optional<Bytes>> read_body(const Head& head, BytesView received, bool ended) {
  const std::string coding = in_small_letters(head.line("transfer-encoding"));
  if (coding == "chunked") return join_chunks(received);
  if (!coding.empty()) return malformed("the response has an unsupported Transfer-Encoding");
  const auto length = parse_number<size_t>(head.line("content-length"));
  if (length ? received.size() < *length : !ended) return std::nullopt;
  return Bytes(received.substr(0, length.value_or(received.size())));
}

// Returns nothing if the body is not complete yet. The limit of a chunked body includes the lines between its chunks.
Result<std::optional<Bytes>> read_request_body(const Head& head, BytesView received, size_t body_max) {
  const auto too_large = [] { return fail(ErrorKind::limit, "the request body is too large"); };
  if (head.lines.contains("transfer-encoding")) {
    if (in_small_letters(head.line("transfer-encoding")) != "chunked" || head.lines.contains("content-length")) {
      return malformed("the request has an unsupported Transfer-Encoding");
    }
    auto body = join_chunks(received.substr(0, body_max));
    if (body && !*body && received.size() > body_max) return too_large();
    return body;
  }
  const std::string_view length = head.line("content-length");
  const auto size = length.empty() ? std::optional<size_t>(0) : parse_number<size_t>(length);
  if (!size) return malformed("Content-Length is not a number");
  if (*size > body_max) return too_large();
  if (received.size() < *size) return std::nullopt;
  return Bytes(received.substr(0, *size));
}

}  // namespace

Result<std::optional<Request>> read_request(BytesView received, size_t body_max) {
  auto head = read_head(received);
  if (!head) return std::unexpected(std::move(head.error()));
  if (!*head) return std::nullopt;
  std::string_view first = (*head)->first;
  Request request;
  request.method = take_until(' ', &first);
  std::string_view target = take_until(' ', &first);
  std::string_view host = (*head)->line("host");
  if (constexpr std::string_view kScheme = "http://"; target.starts_with(kScheme)) {
    // What is written to proxies counts more than the line (RFC 9112, 3.2.2).
    target.remove_prefix(kScheme.size());
    host = target.substr(0, target.find('/'));
    target.remove_prefix(host.size());
  }
  if (request.method.empty() || !target.starts_with('/') || !first.starts_with("HTTP/1.")) {
    return malformed("the request line is malformed");
  }
  request.path = decoded(take_until('?', &target));
  std::string query(target);
  std::ranges::replace(query, '+', ' ');  // as forms write it
  for (std::string_view rest = query; !rest.empty();) {
    std::string_view pair = take_until('&', &rest);
    std::string name = decoded(take_until('=', &pair));
    request.query[name] = decoded(pair);
    request.parameters.emplace_back(std::move(name), decoded(pair));
  }
  request.host = in_small_letters(host);
  request.has_origin = (*head)->lines.contains("origin");

  if (!(*head)->fault.empty()) return malformed((*head)->fault);
  auto body = read_request_body(**head, received.substr((*head)->bytes), body_max);
  if (!body) return std::unexpected(std::move(body.error()));
  if (first != "HTTP/1.0" && !(*head)->lines.contains("host")) return malformed("the Host header is missing");
  request.awaits_continue = !*body && (*head)->lines.contains("expect");  // RFC 9110, 10.1.1
  if (!*body && !request.awaits_continue) return std::nullopt;
  request.body = std::move(*body).value_or(Bytes());
  return request;
}

Result<std::optional<Response>> read_response(BytesView received, bool ended, bool with_body) {
  constexpr unsigned kSwitchingProtocols = 101, kNoContent = 204, kNotModified = 304;
  constexpr int kAnnouncedMax = 16;
  const auto wait = [&](std::string_view why) -> Result<std::optional<Response>> {
    if (ended) return malformed(why);
    return std::nullopt;
  };
  for (int announced = 0; announced <= kAnnouncedMax; ++announced) {
    auto head = read_head(received);
    if (!head) return std::unexpected(std::move(head.error()));
    if (!*head)
      return wait(received.empty() ? "the connection was closed without an answer" : "the response is truncated");
    std::string_view first = (*head)->first;
    const std::string_view version = take_until(' ', &first);
    const auto status = parse_number<unsigned>(take_until(' ', &first));
    if (!version.starts_with("HTTP/1.") || !status) return malformed("the status line is malformed");
    received.remove_prefix((*head)->bytes);
    if (*status / 100 == 1 && *status != kSwitchingProtocols) continue;  // the answer comes after it (RFC 9110, 15.2)

    Response response{.status = *status, .type = std::string((*head)->line("content-type")), .body = {}};
    if (!with_body || *status == kNoContent || *status == kNotModified) return response;
    auto body = read_body(**head, received, ended);
    if (!body) return std::unexpected(std::move(body.error()));
    if (!*body) return wait("the response is truncated");
    response.body = **std::move(body);
    return response;
  }
  return malformed("too many interim (1xx) responses");
}

Bytes write_request(std::string_view method, std::string_view host, std::string_view target,
                    const RequestContent& content, bool is_last) {
  std::string fields = is_last ? "Connection: close\r\n" : "";
  for (const auto& [name, value] : content.fields) fields += fmt::format("{}: {}\r\n", name, value);
  if (!content.body.empty()) fields += fmt::format("Content-Length: {}\r\n", content.body.size());
  return fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\nUser-Agent: conclave\r\n{}\r\n{}", method, target, host, fields,
                     content.body);
}

Bytes write_response(const Response& response, bool with_body) {
  // The number is what programs go by; the words are free.
  const std::string_view words = response.status < 300 ? "OK" : "Refused";
  std::string fields = response.allow.empty() ? "" : fmt::format("Allow: {}\r\n", response.allow);
  for (const auto& [name, value] : response.fields) fields += fmt::format("{}: {}\r\n", name, value);
  Bytes out = fmt::format(
      "HTTP/1.1 {} {}\r\n{}Content-Type: {}\r\nContent-Length: {}\r\nCache-Control: no-store\r\n"
      "X-Content-Type-Options: nosniff\r\nConnection: close\r\n\r\n",
      response.status, words, fields, response.type, response.body.size());
  if (with_body) out += response.body;
  return out;
}

}  // namespace conclave::http
