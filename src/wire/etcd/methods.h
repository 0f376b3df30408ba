// The calls of the etcd v3 API, by their paths in gRPC and in JSON over HTTP. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace conclave::wire::etcd {

enum class Method : uint8_t {
  range,
  put,
  delete_range,
  txn,
  compact,
  import_keys,  // Conclave's own
  range_stream,
  watch,
  lease_grant,
  lease_revoke,
  lease_keep_alive,
  lease_time_to_live,
  lease_list,
  member_list,
  member_add,
  member_remove,
  member_update,
  member_promote,
  alarm,
  status,
  defragment,
  hash,
  hash_kv,
  snapshot,
  move_leader,
  downgrade,
  auth_enable,
  auth_disable,
  auth_status,
  authenticate,
  user_add,
  user_get,
  user_list,
  user_delete,
  user_change_password,
  user_grant_role,
  user_revoke_role,
  role_add,
  role_get,
  role_list,
  role_delete,
  role_grant_permission,
  role_revoke_permission,
  lock,
  unlock,
  campaign,
  proclaim,
  leader,
  observe,
  resign,
};

// Any number of requests and of responses, in place of one each.
constexpr bool is_stream(Method method) {
  return method == Method::watch || method == Method::lease_keep_alive;
}

constexpr bool has_many_responses(Method method) {
  return is_stream(method) || method == Method::range_stream || method == Method::snapshot || method == Method::observe;
}

// The call waits for what other clients do, for as long as its own client stays.
constexpr bool waits_for_others(Method method) {
  return method == Method::watch || method == Method::lock || method == Method::campaign || method == Method::observe;
}

// The call is answered without the keyspace, and tells why a replica does not serve.
constexpr bool describes_replica(Method method) {
  return method == Method::status || method == Method::member_list;
}

// "/etcdserverpb.KV/Put", "/v3/kv/put".
std::string_view grpc_path(Method method);
std::string_view json_path(Method method);
std::optional<Method> method_of_grpc(std::string_view path);
// Also below /v3beta/, and those of leases below /v3/kv/.
std::optional<Method> method_of_json(std::string_view path);

// Conclave's own page, with the cell's identity. Cells with the same name have the same cluster ID.
inline constexpr std::string_view kIdentityPath = "/conclave/identity";

}  // namespace conclave::wire::etcd
