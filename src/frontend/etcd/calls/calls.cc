#include "frontend/etcd/calls/calls.h"

#include <functional>
#include <utility>

#include "frontend/etcd/calls/snapshot.h"

namespace conclave::frontend::etcd {
namespace {

using api::Method;

// Reads the request as the message that `take` wants, and gives it to that with its size; or ends the call. The limits
// of size are those of the protobuf, which is never longer than the JSON.
template <class Message, class Take>
void with(Call& call, BytesView request, const Take& take) {
  auto message = api::decode<Message>(call.start().format, request);
  if (!message) return call.finish({api::StatusCode::invalid_argument, std::move(message.error().message)});
  const api::RequestSizes& sizes = call.start().sizes;
  const bool may_be_long = call.start().format == api::Format::json && request.size() > sizes.write;
  const size_t bytes = may_be_long ? api::encode(api::Format::protobuf, *message).size() : request.size();
  if (bytes > sizes.protobuf()) return call.finish(api::message_too_long(bytes, sizes.protobuf()));
  if constexpr (std::is_invocable_v<Take, Message, size_t>) {
    take(*std::move(message), bytes);
  } else {
    take(*std::move(message));
  }
}

}  // namespace

CallPtr Calls::begin(Carrier& carrier, Call::Start start, const Origin& origin, std::string_view token) {
  const Context& context = cell_.context();
  start.address = origin.address;
  if (!token.empty()) {
    start.caller = tokens_.use(context.replica.state().cell_secret(), token, context.clock.wall_ms());
  } else if (!origin.user.empty()) {
    // A user that this replica does not know yet most likely has no password.
    const keys::Users::User* const user = cell_.keyspace().users().find(origin.user);
    start.caller = {.user = origin.user, .mark = user != nullptr ? user->mark() : keys::Users::User().mark()};
    start.is_certified = true;
  }
  start.began = context.clock.now();
  start.sizes = cell_.settings().limits.request_sizes;
  return std::make_shared<Call>(carrier, std::move(start), cell_.call_metrics());
}

void Calls::on_begun(Call& call) const {
  if (call.start().needs_leader && !cell_.context().replica.serving()) call.finish(api::Trouble::no_leader);
}

void Calls::on_request(const CallPtr& call, BytesView request) {
  if (!call->is_open() || call->has_all_requests) return;
  ++requests_;
  cell_.call_metrics().received_bytes += request.size();
  const Method method = call->method();
  call->has_all_requests = !is_stream(method);
  if (const keys::Users& users = cell_.keyspace().users(); users.enabled() && !call->was_logged_in) {
    call->was_logged_in = users.admit(call->caller()) == keys::Code::ok;
  }
  call->was_logged_in |= call->start().is_certified;
  if (method == Method::watch) {
    return with<api::WatchRequest>(*call, request, [&](auto asked) { watches_.on_request(call, std::move(asked)); });
  }
  const bool is_of_cluster = method >= Method::member_list && method < Method::auth_enable;
  if (const api::Status why = cell_.why_unreadable(); !why.ok() && !describes_replica(method)) return call->finish(why);
  if (method < Method::watch) return on_keys(call, request);
  if (method < Method::member_list) return on_lease(call, request);
  if (method >= Method::lock) return on_lock(call, request);
  is_of_cluster ? on_cluster(call, request) : on_auth(call, request);
}

void Calls::on_last_request(const CallPtr& call) {
  if (std::exchange(call->has_all_requests, true) || call->method() == Method::watch) return;  // a watch goes on
  if (call->method() == Method::lease_keep_alive) return LeaseCalls::end_if_answered(*call);
  call->finish({api::StatusCode::invalid_argument, "conclave: the request message is missing"});
}

void Calls::on_ended(const Call& call) {
  if (call.method() == Method::watch) watches_.forget(call);
  if (call.method() >= Method::lock) locks_.on_ended(call);
}

template <class Message, class Serve>
void Calls::in_turn(const CallPtr& call, BytesView request, Serve serve) {
  with<Message>(*call, request, [&](Message message, size_t bytes) {
    throttle_.take(call, std::move(message), bytes,
                   [call, bytes, serve](Message&& due) { serve(call, std::move(due), bytes); });
  });
}

// clang-format off
void Calls::on_keys(const CallPtr& call, BytesView request) {
  switch (call->method()) {
    case Method::range:
    case Method::range_stream:
      return in_turn<keys::RangeRequest>(call, request, std::bind_front(&KvCalls::range, &kv_));
    case Method::put:
      return in_turn<keys::PutRequest>(call, request, std::bind_front(&KvCalls::put, &kv_));
    case Method::delete_range:
      return in_turn<keys::DeleteRequest>(call, request, std::bind_front(&KvCalls::delete_range, &kv_));
    case Method::txn:
      return in_turn<keys::TxnRequest>(call, request, std::bind_front(&KvCalls::txn, &kv_));
    case Method::compact:
      return with<api::RevisionRequest>(*call, request, [&](auto m) { kv_.compact(call, m); });
    default:
      return with<keys::ImportRequest>(*call, request, [&](auto m) { kv_.import_keys(call, std::move(m)); });
  }
}

void Calls::on_lease(const CallPtr& call, BytesView request) {
  switch (call->method()) {
    case Method::lease_grant:
      return in_turn<api::LeaseGrantRequest>(call, request, [this](const CallPtr& due, auto m, size_t /*bytes*/) {
        leases_.grant(due, m);
      });
    case Method::lease_revoke:
      return with<api::LeaseId>(*call, request, [&](auto m) { leases_.revoke(call, m); });
    case Method::lease_keep_alive:
      return with<api::LeaseId>(*call, request, [&](auto m) { leases_.keep_alive(call, m); });
    case Method::lease_time_to_live:
      return in_turn<api::TimeToLiveRequest>(call, request, [this](const CallPtr& due, auto m, size_t /*bytes*/) {
        leases_.time_to_live(due, m);
      });
    default:
      return in_turn<api::Empty>(call, request, [this](const CallPtr& due, auto, size_t) { leases_.list(due); });
  }
}

void Calls::on_cluster(const CallPtr& call, BytesView request) {
  switch (call->method()) {
    case Method::member_list:
      return with<api::MemberListRequest>(*call, request, [&](auto m) { cluster_.member_list(call, m); });
    case Method::status:
      return with<api::Empty>(*call, request, [&](auto) { cluster_.status(*call); });
    case Method::alarm:
      return with<api::AlarmRequest>(*call, request, [&](auto m) { cluster_.alarm(*call, m); });
    case Method::defragment:
      return with<api::Empty>(*call, request, [&](auto) { cluster_.defragment(*call); });
    case Method::hash:
      return with<api::Empty>(*call, request, [&](auto) { cluster_.hash(call, {}); });
    case Method::hash_kv:
      return with<api::RevisionRequest>(*call, request, [&](auto m) { cluster_.hash(call, m); });
    case Method::snapshot:
      return with<api::Empty>(*call, request, [&](auto) { send_snapshot(cell_, long_answers_, call); });
    case Method::move_leader:
      return with<api::MoveLeaderRequest>(*call, request, [&](auto m) { cluster_.move_leader(call, m); });
    default:
      return ClusterCalls::refuse(*call);
  }
}

void Calls::on_auth(const CallPtr& call, BytesView request) {
  using enum keys::UsersChange::Kind;
  const auto change = [&](keys::UsersChange one) { auth_.change(call, std::move(one)); };
  switch (call->method()) {
    case Method::authenticate:
      return with<api::PasswordRequest>(*call, request, [&](auto m) { auth_.authenticate(call, std::move(m)); });
    case Method::auth_enable:
      return with<api::Empty>(*call, request, [&](auto) { change({.kind = enable}); });
    case Method::auth_disable:
      return with<api::Empty>(*call, request, [&](auto) { change({.kind = disable}); });
    case Method::user_add:
      return with<api::UserAddRequest>(*call, request, [&](auto m) { auth_.add_user(call, std::move(m)); });
    case Method::user_change_password:
      return with<api::PasswordRequest>(*call, request, [&](auto m) { auth_.change_password(call, std::move(m)); });
    case Method::user_delete:
      return with<api::NameRequest>(*call, request, [&](const auto& m) {
        change({.kind = delete_user, .user = m.name});
      });
    case Method::user_grant_role:
      return with<api::GrantRoleRequest>(*call, request, [&](const auto& m) {
        change({.kind = grant_role, .user = m.user, .role = m.role});
      });
    case Method::user_revoke_role:
      return with<api::RevokeRoleRequest>(*call, request, [&](const auto& m) {
        change({.kind = revoke_role, .user = m.name, .role = m.role});
      });
    case Method::role_add:
      return with<api::NameRequest>(*call, request, [&](const auto& m) {
        change({.kind = add_role, .role = m.name});
      });
    case Method::role_delete:
      return with<api::RoleRequest>(*call, request, [&](const auto& m) {
        change({.kind = delete_role, .role = m.role});
      });
    case Method::role_grant_permission:
      return with<api::GrantPermissionRequest>(*call, request, [&](const auto& m) {
        if (!m.perm) return call->finish(api::Trouble::no_permission_given);
        change({.kind = grant_permission, .role = m.name, .permission = *m.perm});
      });
    case Method::role_revoke_permission:
      return with<api::RevokePermissionRequest>(*call, request, [&](const auto& m) {
        change({.kind = revoke_permission, .role = m.role, .permission = {.key = m.key, .range_end = m.range_end}});
      });
    case Method::user_get:
      return with<api::NameRequest>(*call, request, [&](auto m) { auth_.look_up(call, std::move(m.name)); });
    case Method::role_get:
      return with<api::RoleRequest>(*call, request, [&](auto m) { auth_.look_up(call, std::move(m.role)); });
    default:
      return with<api::Empty>(*call, request, [&](auto) { auth_.look_up(call, {}); });
  }
}

void Calls::on_lock(const CallPtr& call, BytesView request) {
  switch (call->method()) {
    case Method::lock:
    case Method::campaign:
      return in_turn<api::CampaignRequest>(call, request, [this](const CallPtr& due, auto m, size_t /*bytes*/) {
        locks_.acquire(due, std::move(m));
      });
    case Method::unlock:
      return with<api::UnlockRequest>(*call, request, [&](auto m) { locks_.unlock(call, std::move(m.key)); });
    case Method::proclaim:
      return in_turn<api::ProclaimRequest>(call, request, [this](const CallPtr& due, auto m, size_t /*bytes*/) {
        locks_.change_as_leader(due, std::move(m));
      });
    case Method::resign:
      return with<api::ProclaimRequest>(*call, request, [&](auto m) { locks_.change_as_leader(call, std::move(m)); });
    default:
      return in_turn<api::LeaderRequest>(call, request, [this](const CallPtr& due, const auto& m, size_t /*bytes*/) {
        locks_.show_leader(due, m.name);
      });
  }
}
// clang-format on

}  // namespace conclave::frontend::etcd
