#include "frontend/etcd/calls/lease_calls.h"

#include <fmt/format.h>

namespace conclave::frontend::etcd {
namespace {

bool is_about_no_lease(const Cell::Answer& answer) {
  return answer && answer->code == keys::Code::lease_not_found;
}

}  // namespace

void LeaseCalls::grant(const CallPtr& call, const api::LeaseGrantRequest& request) {
  const int64_t id = request.id != 0 ? request.id : static_cast<int64_t>(cell_.context().entropy.u64() >> 1 | 1);
  cell_.ask(encode(keys::Request{call->caller(), keys::GrantRequest{id, request.ttl}}),
            [this, call, id](const Cell::Answer& answer) {
              if (const api::Status status = status_of(answer); !status.ok()) return call->finish(status);
              call->reply(api::LeaseResponse{cell_.header(answer->revision), id, answer->ttl_seconds});
            });
}

void LeaseCalls::revoke(const CallPtr& call, const api::LeaseId& request) {
  cell_.ask(encode(keys::Request{call->caller(), keys::RevokeRequest{request.id}}),
            [this, call, id = request.id](const Cell::Answer& answer) {
              const api::Status status = status_of(answer);
              if (cell_.records()) cell_.record(*call, audit::Operation::revoke_lease, fmt::format("{:x}", id), status);
              status.ok() ? call->reply(api::HeaderResponse{cell_.header(answer->revision)}) : call->finish(status);
            });
}

void LeaseCalls::keep_alive(const CallPtr& call, const api::LeaseId& request) {
  ++call->unanswered;
  cell_.ask(encode(keys::Request{call->caller(), keys::RenewRequest{request.id}}),
            [this, call, id = request.id](const Cell::Answer& answer) {
              --call->unanswered;
              const api::Status status = status_of(answer);
              if (!status.ok() && !is_about_no_lease(answer)) return call->finish(status);
              call->send(api::LeaseResponse{cell_.header(answer->revision), id, answer->ttl_seconds});
              end_if_answered(*call);
            });
}

void LeaseCalls::end_if_answered(Call& call) {
  if (call.has_all_requests && call.unanswered == 0) call.finish(api::Status());
}

void LeaseCalls::time_to_live(const CallPtr& call, const api::TimeToLiveRequest& request) {
  cell_.ask(encode(keys::Request{call->caller(), keys::TimeLeftRequest{request.id}}),
            [this, call, request](const Cell::Answer& answer) {
              const api::Status status = status_of(answer);
              if (!status.ok() && !is_about_no_lease(answer)) return call->finish(status);
              api::TimeToLiveResponse response{.header = cell_.header(),
                                               .id = request.id,
                                               .ttl = status.ok() ? answer->seconds_left : -1,
                                               .granted_ttl = answer->ttl_seconds};
              if (!request.keys || add_keys(*call, &response)) call->reply(response);
            });
}

bool LeaseCalls::add_keys(Call& call, api::TimeToLiveResponse* response) const {
  const keys::Keyspace& keyspace = cell_.keyspace();
  const auto lease = keyspace.leases().find(response->id);
  if (lease == keyspace.leases().end() || response->ttl < 0) return true;
  if (!cell_.admits(call)) return false;
  size_t bytes = 0;
  const bool is_flooded = cell_.is_flooded();
  for (const keys::Key* const key : lease->second.keys) {
    bytes += sizeof(Bytes) + key->size;
    if (!keyspace.users().permits(call.caller(), keys::Access::read, {key->name(), {}}))
      call.finish(keys::Code::permission_denied);
    if (bytes > cell_.settings().limits.answer_bytes_max) call.finish(keys::Code::answer_too_large);
    if (is_flooded) call.finish(api::Trouble::too_many_requests);
    if (!call.is_open()) return false;
    response->keys.emplace_back(key->name());
  }
  return true;
}

void LeaseCalls::list(const CallPtr& call) {
  cell_.ask(encode(keys::Request{call->caller(), keys::ListLeasesRequest{}}), [this, call](const Cell::Answer& answer) {
    if (const api::Status status = status_of(answer); !status.ok()) return call->finish(status);
    api::LeasesResponse response{.header = cell_.header(answer->revision)};
    for (const int64_t id : answer->leases) response.leases.push_back({id});
    call->reply(response);
  });
}

}  // namespace conclave::frontend::etcd
