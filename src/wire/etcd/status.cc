#include "wire/etcd/status.h"

#include <fmt/format.h>
#include <utility>

#include "wire/etcd/json_text.h"

namespace conclave::wire::etcd {
namespace {

using enum StatusCode;

Status etcds(StatusCode code, std::string_view text) {
  return {code, fmt::format("etcdserver: {}", text)};
}

Status ours(StatusCode code, std::string_view text) {
  return {code, fmt::format("conclave: {}", text)};
}

}  // namespace

Status status_of(keys::Code code) {
  using keys::Code;
  // clang-format off
  switch (code) {
    case Code::ok: return {};
    case Code::malformed: return ours(internal, "the master cannot decode the request");
    case Code::not_open: return etcds(unavailable, "not capable");
    case Code::no_key_given: return etcds(invalid_argument, "key is not provided");
    case Code::key_not_found: return etcds(invalid_argument, "key not found");
    case Code::value_given: return etcds(invalid_argument, "value is provided");
    case Code::lease_given: return etcds(invalid_argument, "lease is provided");
    case Code::too_many_operations: return etcds(invalid_argument, "too many operations in txn request");
    case Code::duplicate_key: return etcds(invalid_argument, "duplicate key given in txn request");
    case Code::invalid_sort: return etcds(invalid_argument, "invalid sort option");
    case Code::invalid_compare: return ours(invalid_argument, "a comparison in the txn request has an unknown operator (result) or target");
    case Code::compacted: return etcds(out_of_range, "mvcc: required revision has been compacted");
    case Code::future_revision: return etcds(out_of_range, "mvcc: required revision is a future revision");
    case Code::no_space: return etcds(resource_exhausted, "mvcc: database space exceeded");
    case Code::too_much_work:
      return ours(resource_exhausted, "the request is too expensive: too many of its key ranges overlap");
    case Code::answer_too_large:
      return ours(resource_exhausted, "the response exceeds the maximum size: set a limit in the request. The maximum is 2 GiB, or etcd.answer_bytes_max if `conclave etcd grpc` runs release 0.1.0");
    case Code::import_not_first:
      return ours(failed_precondition, "an import needs an empty keyspace that no other client writes to");
    case Code::import_invalid:
      return ours(invalid_argument, "an imported key is invalid, or its revisions are inconsistent with the revision being imported");
    case Code::lease_not_found: return etcds(not_found, "requested lease not found");
    case Code::lease_exists: return etcds(failed_precondition, "lease already exists");
    case Code::ttl_too_large: return etcds(out_of_range, "too large lease TTL");
    case Code::no_user_given: return etcds(invalid_argument, "user name is empty");
    case Code::no_role_given: return etcds(invalid_argument, "role name is empty");
    case Code::invalid_token: return etcds(unauthenticated, "invalid auth token");
    case Code::permission_denied: return etcds(permission_denied, "permission denied");
    case Code::no_root_user: return etcds(failed_precondition, "root user does not exist");
    case Code::no_root_role: return etcds(failed_precondition, "root user does not have root role");
    case Code::user_exists: return etcds(failed_precondition, "user name already exists");
    case Code::user_not_found: return etcds(failed_precondition, "user name not found");
    case Code::role_exists: return etcds(failed_precondition, "role name already exists");
    case Code::role_not_found: return etcds(failed_precondition, "role name not found");
    case Code::role_not_granted: return etcds(failed_precondition, "role is not granted to the user");
    case Code::permission_not_granted: return etcds(failed_precondition, "permission is not granted to the role");
    case Code::invalid_user_change: return etcds(invalid_argument, "invalid auth management");
    case Code::too_many_users: return ours(resource_exhausted, "the stored users and roles would exceed their size limit of 4 MiB");
  }
  // clang-format on
  std::unreachable();
}

Status status_of(Trouble trouble) {
  // clang-format off
  switch (trouble) {
    case Trouble::no_leader: return etcds(unavailable, "no leader");
    case Trouble::not_leader: return etcds(failed_precondition, "not leader");
    case Trouble::timed_out: return etcds(unavailable, "request timed out");
    case Trouble::stopped: return etcds(unavailable, "server stopped");
    case Trouble::too_many_requests: return etcds(resource_exhausted, "too many requests");
    case Trouble::too_large: return etcds(invalid_argument, "request is too large");
    case Trouble::authentication_failed:
      return etcds(invalid_argument, "authentication failed, invalid user ID or password");
    case Trouble::authentication_off: return etcds(failed_precondition, "authentication is not enabled");
    case Trouble::no_permission_given: return etcds(invalid_argument, "permission not given");
    case Trouble::bad_transferee: return etcds(failed_precondition, "bad leader transferee");
    case Trouble::importing:
      return ours(unavailable, "the keys are unavailable until `conclave etcd import` has finished");
    case Trouble::awaits_import:
      return ours(unavailable, "the keys are unavailable until `conclave etcd import` has run (etcd.await_import)");
    case Trouble::bad_member_urls: return etcds(invalid_argument, "given member URLs are invalid");
    case Trouble::peer_urls_exist: return etcds(failed_precondition, "Peer URLs already exists");
    case Trouble::member_not_found: return etcds(not_found, "member not found");
    case Trouble::not_a_learner: return etcds(failed_precondition, "can only promote a learner member");
    case Trouble::learner_not_ready:
      return etcds(failed_precondition, "can only promote a learner member which is in sync with leader");
    case Trouble::too_many_learners: return etcds(failed_precondition, "too many learner members in cluster");
    case Trouble::too_few_started:
      return etcds(StatusCode::unknown, "re-configuration failed due to not enough started members");
    case Trouble::unhealthy: return etcds(unavailable, "unhealthy cluster");
  }
  // clang-format on
  std::unreachable();
}

Status message_too_long(size_t bytes, size_t bytes_max) {
  return {resource_exhausted, fmt::format("grpc: received message larger than max ({} vs. {})", bytes, bytes_max)};
}

unsigned http_status(StatusCode code) {
  // clang-format off
  switch (code) {
    case ok: return 200;
    case invalid_argument: case out_of_range: return 400;
    case unauthenticated: return 401;
    case permission_denied: return 403;
    case not_found: return 404;
    case failed_precondition: return 412;
    case resource_exhausted: return 429;
    case unimplemented: return 501;
    case unavailable: return 503;
    case deadline_exceeded: return 504;
    case internal: case unknown: break;
  }
  // clang-format on
  return 500;
}

Bytes error_json(const Status& status, bool in_stream) {
  Bytes text;
  write_json_string(status.text, &text);
  const int code = std::to_underlying(status.code);
  if (!in_stream) return fmt::format(R"({{"error":{0},"message":{0},"code":{1}}})", text, code);
  return fmt::format(R"({{"error":{{"grpc_code":{},"http_code":{},"message":{}}}}})", code, http_status(status.code),
                     text);
}

}  // namespace conclave::wire::etcd
