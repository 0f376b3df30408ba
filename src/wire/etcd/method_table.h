// Every call of the etcd v3 API. The enum Method, its paths, its metrics and the server's dispatch are all generated
// from this table, so a method without a handler does not compile. The columns are:
//
//   name       The enumerator of Method.
//   gRPC path
//   JSON path  It is empty if etcd's gateway does not have the call.
//   shape      The enumerator of Shape.
//   request    The message (messages.h), or void if the request is not read.
//   cost       The enumerator of Cost.
//   service    The enumerator of Service.
//   handler    The member function of that service in frontend/etcd/calls. Its parameters are the call, the request
//              unless that is void or Empty, and optionally the size of the request.
#pragma once

// clang-format off
#define CONCLAVE_ETCD_METHODS(X)                                                                                       \
  X(range, "/etcdserverpb.KV/Range", "/v3/kv/range", unary,                                                            \
    keys::RangeRequest, metered, kv, range)                                                                            \
  X(put, "/etcdserverpb.KV/Put", "/v3/kv/put", unary,                                                                  \
    keys::PutRequest, metered, kv, put)                                                                                \
  X(delete_range, "/etcdserverpb.KV/DeleteRange", "/v3/kv/deleterange", unary,                                         \
    keys::DeleteRequest, metered, kv, delete_range)                                                                    \
  X(txn, "/etcdserverpb.KV/Txn", "/v3/kv/txn", unary,                                                                  \
    keys::TxnRequest, metered, kv, txn)                                                                                \
  X(compact, "/etcdserverpb.KV/Compact", "/v3/kv/compaction", unary,                                                   \
    RevisionRequest, free, kv, compact)                                                                                \
  X(import_keys, "/conclave.Keys/Import", "/v3/conclave/import", unary,                                                \
    keys::ImportRequest, free, kv, import_keys)                                                                        \
  X(import_step, "/conclave.Keys/ImportStep", "/v3/conclave/import-step", unary,                                       \
    ImportStepRequest, free, cluster, import_step)                                                                     \
  X(range_stream, "/etcdserverpb.KV/RangeStream", "", server_stream,                                                   \
    keys::RangeRequest, metered, kv, range)                                                                            \
  X(watch, "/etcdserverpb.Watch/Watch", "/v3/watch", bidi_stream,                                                      \
    WatchRequest, free, watches, on_request)                                                                           \
  X(lease_grant, "/etcdserverpb.Lease/LeaseGrant", "/v3/lease/grant", unary,                                           \
    LeaseGrantRequest, metered, leases, grant)                                                                         \
  X(lease_revoke, "/etcdserverpb.Lease/LeaseRevoke", "/v3/lease/revoke", unary,                                        \
    LeaseId, free, leases, revoke)                                                                                     \
  X(lease_keep_alive, "/etcdserverpb.Lease/LeaseKeepAlive", "/v3/lease/keepalive", bidi_stream,                        \
    LeaseId, free, leases, keep_alive)                                                                                 \
  X(lease_time_to_live, "/etcdserverpb.Lease/LeaseTimeToLive", "/v3/lease/timetolive", unary,                          \
    TimeToLiveRequest, metered, leases, time_to_live)                                                                  \
  X(lease_list, "/etcdserverpb.Lease/LeaseLeases", "/v3/lease/leases", unary,                                          \
    Empty, metered, leases, list)                                                                                      \
  X(member_list, "/etcdserverpb.Cluster/MemberList", "/v3/cluster/member/list", unary,                                 \
    MemberListRequest, free, members, list)                                                                            \
  X(member_add, "/etcdserverpb.Cluster/MemberAdd", "/v3/cluster/member/add", unary,                                    \
    MemberAddRequest, free, members, add)                                                                              \
  X(member_remove, "/etcdserverpb.Cluster/MemberRemove", "/v3/cluster/member/remove", unary,                           \
    MemberRequest, free, members, remove)                                                                              \
  X(member_update, "/etcdserverpb.Cluster/MemberUpdate", "/v3/cluster/member/update", unary,                           \
    MemberRequest, free, members, update)                                                                              \
  X(member_promote, "/etcdserverpb.Cluster/MemberPromote", "/v3/cluster/member/promote", unary,                        \
    MemberRequest, free, members, promote)                                                                             \
  X(alarm, "/etcdserverpb.Maintenance/Alarm", "/v3/maintenance/alarm", unary,                                          \
    AlarmRequest, free, cluster, alarm)                                                                                \
  X(status, "/etcdserverpb.Maintenance/Status", "/v3/maintenance/status", unary,                                       \
    Empty, free, cluster, status)                                                                                      \
  X(defragment, "/etcdserverpb.Maintenance/Defragment", "/v3/maintenance/defragment", unary,                           \
    Empty, free, cluster, defragment)                                                                                  \
  X(hash, "/etcdserverpb.Maintenance/Hash", "/v3/maintenance/hash", unary,                                             \
    Empty, free, cluster, hash_all)                                                                                    \
  X(hash_kv, "/etcdserverpb.Maintenance/HashKV", "/v3/maintenance/hashkv", unary,                                      \
    RevisionRequest, free, cluster, hash)                                                                              \
  X(snapshot, "/etcdserverpb.Maintenance/Snapshot", "/v3/maintenance/snapshot", server_stream,                         \
    Empty, free, cluster, snapshot)                                                                                    \
  X(move_leader, "/etcdserverpb.Maintenance/MoveLeader", "/v3/maintenance/transfer-leadership", unary,                 \
    MoveLeaderRequest, free, cluster, move_leader)                                                                     \
  X(downgrade, "/etcdserverpb.Maintenance/Downgrade", "/v3/maintenance/downgrade", unary,                              \
    void, free, cluster, refuse)                                                                                       \
  X(auth_enable, "/etcdserverpb.Auth/AuthEnable", "/v3/auth/enable", unary,                                            \
    Empty, free, auth, enable)                                                                                         \
  X(auth_disable, "/etcdserverpb.Auth/AuthDisable", "/v3/auth/disable", unary,                                         \
    Empty, free, auth, disable)                                                                                        \
  X(auth_status, "/etcdserverpb.Auth/AuthStatus", "/v3/auth/status", unary,                                            \
    Empty, free, auth, status)                                                                                         \
  X(authenticate, "/etcdserverpb.Auth/Authenticate", "/v3/auth/authenticate", unary,                                   \
    PasswordRequest, free, auth, authenticate)                                                                         \
  X(user_add, "/etcdserverpb.Auth/UserAdd", "/v3/auth/user/add", unary,                                                \
    UserAddRequest, free, auth, add_user)                                                                              \
  X(user_get, "/etcdserverpb.Auth/UserGet", "/v3/auth/user/get", unary,                                                \
    NameRequest, free, auth, get_user)                                                                                 \
  X(user_list, "/etcdserverpb.Auth/UserList", "/v3/auth/user/list", unary,                                             \
    Empty, free, auth, list_users)                                                                                     \
  X(user_delete, "/etcdserverpb.Auth/UserDelete", "/v3/auth/user/delete", unary,                                       \
    NameRequest, free, auth, delete_user)                                                                              \
  X(user_change_password, "/etcdserverpb.Auth/UserChangePassword", "/v3/auth/user/changepw", unary,                    \
    PasswordRequest, free, auth, change_password)                                                                      \
  X(user_grant_role, "/etcdserverpb.Auth/UserGrantRole", "/v3/auth/user/grant", unary,                                 \
    GrantRoleRequest, free, auth, grant_role)                                                                          \
  X(user_revoke_role, "/etcdserverpb.Auth/UserRevokeRole", "/v3/auth/user/revoke", unary,                              \
    RevokeRoleRequest, free, auth, revoke_role)                                                                        \
  X(role_add, "/etcdserverpb.Auth/RoleAdd", "/v3/auth/role/add", unary,                                                \
    NameRequest, free, auth, add_role)                                                                                 \
  X(role_get, "/etcdserverpb.Auth/RoleGet", "/v3/auth/role/get", unary,                                                \
    RoleRequest, free, auth, get_role)                                                                                 \
  X(role_list, "/etcdserverpb.Auth/RoleList", "/v3/auth/role/list", unary,                                             \
    Empty, free, auth, list_roles)                                                                                     \
  X(role_delete, "/etcdserverpb.Auth/RoleDelete", "/v3/auth/role/delete", unary,                                       \
    RoleRequest, free, auth, delete_role)                                                                              \
  X(role_grant_permission, "/etcdserverpb.Auth/RoleGrantPermission", "/v3/auth/role/grant", unary,                     \
    GrantPermissionRequest, free, auth, grant_permission)                                                              \
  X(role_revoke_permission, "/etcdserverpb.Auth/RoleRevokePermission", "/v3/auth/role/revoke", unary,                  \
    RevokePermissionRequest, free, auth, revoke_permission)                                                            \
  X(lock, "/v3lockpb.Lock/Lock", "/v3/lock/lock", unary,                                                               \
    CampaignRequest, metered, locks, acquire)                                                                          \
  X(unlock, "/v3lockpb.Lock/Unlock", "/v3/lock/unlock", unary,                                                         \
    UnlockRequest, free, locks, unlock)                                                                                \
  X(campaign, "/v3electionpb.Election/Campaign", "/v3/election/campaign", unary,                                       \
    CampaignRequest, metered, locks, acquire)                                                                          \
  X(proclaim, "/v3electionpb.Election/Proclaim", "/v3/election/proclaim", unary,                                       \
    ProclaimRequest, metered, locks, change_as_leader)                                                                 \
  X(leader, "/v3electionpb.Election/Leader", "/v3/election/leader", unary,                                             \
    LeaderRequest, metered, locks, show_leader)                                                                        \
  X(observe, "/v3electionpb.Election/Observe", "/v3/election/observe", server_stream,                                  \
    LeaderRequest, metered, locks, show_leader)                                                                        \
  X(resign, "/v3electionpb.Election/Resign", "/v3/election/resign", unary,                                             \
    ProclaimRequest, free, locks, change_as_leader)
// clang-format on
