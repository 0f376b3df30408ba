// How a call ends: a code of gRPC and a text. Clients of etcd compare the texts, so those that etcd has are its own.
// Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "state/keys/code.h"

namespace conclave::wire::etcd {

enum class StatusCode : uint8_t {
  ok = 0,
  unknown = 2,
  invalid_argument = 3,
  deadline_exceeded = 4,
  not_found = 5,
  permission_denied = 7,
  resource_exhausted = 8,
  failed_precondition = 9,
  out_of_range = 11,
  unimplemented = 12,
  internal = 13,
  unavailable = 14,
  unauthenticated = 16,
};

struct Status {
  StatusCode code = StatusCode::ok;
  std::string text;

  bool ok() const { return code == StatusCode::ok; }
  friend bool operator==(const Status&, const Status&) = default;
};

// gRPC has one code for an unknown method and for an unsupported request, so this prefix is part of the relay protocol.
inline constexpr std::string_view kUnknownMethod = "unknown method";

inline constexpr size_t kWriteBytesMax = 3 << 19;  // by default

// The size limits of a request.
struct RequestSizes {
  size_t write = kWriteBytesMax;  // as protobuf, if it changes something

  size_t protobuf() const { return write + (512 << 10); }
  size_t json() const { return 2 * protobuf(); }
};

// Refusals of the front end. After timed_out or stopped, a write may have been applied; after the others it was not.
enum class Trouble : uint8_t {
  no_leader,
  not_leader,
  timed_out,
  stopped,
  too_many_requests,
  too_large,
  authentication_failed,
  authentication_off,
  no_permission_given,
  bad_transferee,
  importing,
  awaits_import,
  bad_member_urls,
  peer_urls_exist,
  member_not_found,
  not_a_learner,
  learner_not_ready,
  too_many_learners,
  too_few_started,
  unhealthy,
};

Status status_of(keys::Code code);
Status status_of(Trouble trouble);
// For more than `bytes_max`.
Status message_too_long(size_t bytes, size_t bytes_max);

unsigned http_status(StatusCode code);
// The body of an answer that is no success; `in_stream`: the form for the calls that stream.
Bytes error_json(const Status& status, bool in_stream);
// In JSON, each response of a stream stands between these.
inline constexpr std::string_view kBeforeResult = R"({"result":)", kAfterResult = "}\n";
inline constexpr std::string_view kJsonType = "application/json", kTextType = "text/plain; charset=utf-8";
// The body of status 403. Any page that a user visits could make a browser send calls, whatever the content type.
inline constexpr std::string_view kNoWebPages = "requests from web pages (with an Origin header) are not allowed";

}  // namespace conclave::wire::etcd
