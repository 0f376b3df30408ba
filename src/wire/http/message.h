// Requests and answers of HTTP/1.x as bytes, and back (RFC 9112). Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/time.h"

namespace conclave::http {

struct Request {
  std::string method = "GET";
  std::string path = "/";                    // decoded, without the query
  std::map<std::string, std::string> query;  // decoded
  std::string host;                          // whom it is for, in small letters; with a port or without
  bool has_origin = false;                   // a page of the web has made a browser send it
  std::string from;                          // the literal address of the client (server.h)
  Duration waited;                           // for an answer (server.h)
  // The whole query in order, for parameters that may be repeated. `query` has the last value of each.
  std::vector<std::pair<std::string, std::string>> parameters;
  Bytes body;
  bool awaits_continue = false;  // The client sends the body only after "100 Continue".
  friend bool operator==(const Request&, const Request&) = default;
};

struct Response {
  unsigned status = 200;
  std::string type = "text/plain; charset=utf-8";
  Bytes body;
  std::string allow;                          // of 405: the methods that there are
  std::map<std::string, std::string> fields;  // further headers to send. REQUIRES: none has a line break.
  friend bool operator==(const Response&, const Response&) = default;
};

inline constexpr size_t kHeadBytesMax = 32 << 10;

// What has been received so far. Nothing: more has to come. Errors say which status to answer (kind `limit`: 413) and
// why. The body may have up to `body_max` bytes.
Result<std::optional<Request>> read_request(BytesView received, size_t body_max);
// `ended`: no more comes; then it is something or an error. `with_body`: otherwise the head is enough. What a server
// says before its answer (1xx) is passed over; an answer in chunks is put together.
Result<std::optional<Response>> read_response(BytesView received, bool ended, bool with_body = true);

// What a request may have besides its target. REQUIRES: no field has a line break.
struct RequestContent {
  std::map<std::string, std::string> fields;
  Bytes body;
};

// `host`: whom the request names. HTTP/1.1, which some servers demand. `is_last`: the connection is not used again.
Bytes write_request(std::string_view method, std::string_view host, std::string_view target,
                    const RequestContent& content = {}, bool is_last = true);
// `with_body`: not for HEAD.
Bytes write_response(const Response& response, bool with_body);

}  // namespace conclave::http
