// The number and the name of every field, as etcd's rpc.proto, kv.proto and auth.proto have them. Both formats read and
// write by this one description. Private to wire/etcd. Pure.
#pragma once

#include <array>
#include <string_view>
#include <type_traits>

#include "wire/etcd/long_fields.h"
#include "wire/etcd/messages.h"
#include "wire/etcd/stored.h"

namespace conclave::wire::etcd::schema {

// Messages within each other: a nested transaction takes two, and JSON a list besides.
inline constexpr int kDepthMax = 400;
// Items of lists in one request, which take far more memory than bytes.
inline constexpr size_t kItemsMax = 50'000;

// A string, or a list of them, that is text and not bytes.
template <class T>
struct Text {
  T& value;
};
template <class T>
Text(T&) -> Text<T>;

// One field of a `oneof`.
template <class Message, class Variant>
struct Choice {
  using Chosen = Message;
  Variant& of;
};
template <class Message, class Variant>
Choice<Message, Variant> choice(Variant& of) {
  return {of};
}

template <class T, template <class...> class Template>
inline constexpr bool kIs = false;
template <template <class...> class Template, class... Arguments>
inline constexpr bool kIs<Template<Arguments...>, Template> = true;

template <class T, class... Types>
concept OneOf = (std::is_same_v<T, Types> || ...);

template <class... Names>
constexpr auto listed(Names... names) {
  return std::array<std::string_view, sizeof...(names)>{names...};
}

// clang-format off
constexpr auto names_of(keys::SortOrder) { return listed("NONE", "ASCEND", "DESCEND"); }
constexpr auto names_of(keys::SortTarget) { return listed("KEY", "VERSION", "CREATE", "MOD", "VALUE"); }
constexpr auto names_of(keys::CompareResult) { return listed("EQUAL", "GREATER", "LESS", "NOT_EQUAL"); }
constexpr auto names_of(keys::CompareTarget) { return listed("VERSION", "CREATE", "MOD", "VALUE", "LEASE"); }
constexpr auto names_of(keys::Access) { return listed("READ", "WRITE", "READWRITE"); }
constexpr auto names_of(WatchFilter) { return listed("NOPUT", "NODELETE"); }
constexpr auto names_of(EventType) { return listed("PUT", "DELETE"); }
constexpr auto names_of(AlarmAction) { return listed("GET", "ACTIVATE", "DEACTIVATE"); }
constexpr auto names_of(ImportStep) { return listed("LOOK", "BEGIN", "END"); }
constexpr auto names_of(AlarmType) { return listed("NONE", "NOSPACE", "CORRUPT"); }

// Each calls `f(number, name, field)` for the fields of a message.
void fields(Header& m, auto& f) {
  f(1, "cluster_id", m.cluster_id); f(2, "member_id", m.member_id); f(3, "revision", m.revision);
  f(4, "raft_term", m.raft_term);
}
void fields(OneOf<KeyValue, keys::Entry> auto& m, auto& f) {
  f(1, "key", m.key); f(2, "create_revision", m.create_revision); f(3, "mod_revision", m.mod_revision);
  f(4, "version", m.version); f(5, "value", m.value); f(6, "lease", m.lease);
}
void fields(Empty&, auto&) {}
void fields(HeaderResponse& m, auto& f) { f(1, "header", m.header); }
void fields(RevisionRequest& m, auto& f) { f(1, "revision", m.revision); }

void fields(keys::RangeRequest& m, auto& f) {
  f(1, "key", m.key); f(2, "range_end", m.range_end); f(3, "limit", m.limit); f(4, "revision", m.revision);
  f(5, "sort_order", m.sort_order); f(6, "sort_target", m.sort_target); f(7, "serializable", m.serializable);
  f(8, "keys_only", m.keys_only); f(9, "count_only", m.count_only);
  f(10, "min_mod_revision", m.min_mod_revision); f(11, "max_mod_revision", m.max_mod_revision);
  f(12, "min_create_revision", m.min_create_revision); f(13, "max_create_revision", m.max_create_revision);
}
void fields(OneOf<keys::RangeResponse, RangeChunk> auto& m, auto& f) {
  f(1, "header", m.header); f(2, "kvs", m.kvs); f(3, "more", m.more); f(4, "count", m.count);
}
void fields(KeyResponse& m, auto& f) { f(1, "header", m.header); f(2, "kvs", m.kv); f(4, "count", m.count); }
void fields(keys::PutRequest& m, auto& f) {
  f(1, "key", m.key); f(2, "value", m.value); f(3, "lease", m.lease); f(4, "prev_kv", m.prev_kv);
  f(5, "ignore_value", m.ignore_value); f(6, "ignore_lease", m.ignore_lease);
}
void fields(keys::PutResponse& m, auto& f) { f(1, "header", m.header); f(2, "prev_kv", m.prev_kv); }
void fields(keys::DeleteRequest& m, auto& f) {
  f(1, "key", m.key); f(2, "range_end", m.range_end); f(3, "prev_kv", m.prev_kv);
}
void fields(keys::DeleteResponse& m, auto& f) {
  f(1, "header", m.header); f(2, "deleted", m.deleted); f(3, "prev_kvs", m.prev_kvs);
}
void fields(keys::Compare& m, auto& f) {
  f(1, "result", m.result); f(2, "target", m.target); f(3, "key", m.key); f(4, "version", m.version);
  f(5, "create_revision", m.create_revision); f(6, "mod_revision", m.mod_revision); f(7, "value", m.value);
  f(8, "lease", m.lease); f(64, "range_end", m.range_end);
}
void fields(keys::Operation& m, auto& f) {
  f(1, "request_range", choice<keys::RangeRequest>(m.request));
  f(2, "request_put", choice<keys::PutRequest>(m.request));
  f(3, "request_delete_range", choice<keys::DeleteRequest>(m.request));
  f(4, "request_txn", choice<keys::TxnRequest>(m.request));
}
void fields(keys::OperationResponse& m, auto& f) {
  f(1, "response_range", choice<keys::RangeResponse>(m.response));
  f(2, "response_put", choice<keys::PutResponse>(m.response));
  f(3, "response_delete_range", choice<keys::DeleteResponse>(m.response));
  f(4, "response_txn", choice<keys::TxnResponse>(m.response));
}
void fields(keys::TxnRequest& m, auto& f) {
  f(1, "compare", m.compare); f(2, "success", m.success); f(3, "failure", m.failure);
}
void fields(keys::TxnResponse& m, auto& f) {
  f(1, "header", m.header); f(2, "succeeded", m.succeeded); f(3, "responses", m.responses);
}
void fields(keys::ImportRequest& m, auto& f) { f(1, "revision", m.revision); f(2, "kvs", m.kvs); }  // Conclave's own

void fields(WatchCreate& m, auto& f) {
  f(1, "key", m.key); f(2, "range_end", m.range_end); f(3, "start_revision", m.start_revision);
  f(4, "progress_notify", m.progress_notify); f(5, "filters", m.filters); f(6, "prev_kv", m.prev_kv);
  f(7, "watch_id", m.watch_id); f(8, "fragment", m.fragment);
}
void fields(WatchCancel& m, auto& f) { f(1, "watch_id", m.watch_id); }
void fields(WatchProgress&, auto&) {}
void fields(WatchRequest& m, auto& f) {
  f(1, "create_request", choice<WatchCreate>(m.request));
  f(2, "cancel_request", choice<WatchCancel>(m.request));
  f(3, "progress_request", choice<WatchProgress>(m.request));
}
void fields(OneOf<Event, EventView> auto& m, auto& f) {
  f(1, "type", m.type); f(2, "kv", m.kv); f(3, "prev_kv", m.prev_kv);
}
void fields(WatchResponse& m, auto& f) {
  f(1, "header", m.header); f(2, "watch_id", m.watch_id); f(3, "created", m.created); f(4, "canceled", m.canceled);
  f(5, "compact_revision", m.compact_revision); f(6, "cancel_reason", Text{m.cancel_reason});
  f(7, "fragment", m.fragment); f(11, "events", m.events);
}

void fields(LeaseId& m, auto& f) { f(1, "ID", m.id); }
void fields(LeaseGrantRequest& m, auto& f) { f(1, "TTL", m.ttl); f(2, "ID", m.id); }
void fields(LeaseResponse& m, auto& f) { f(1, "header", m.header); f(2, "ID", m.id); f(3, "TTL", m.ttl); }
void fields(TimeToLiveRequest& m, auto& f) { f(1, "ID", m.id); f(2, "keys", m.keys); }
void fields(TimeToLiveResponse& m, auto& f) {
  f(1, "header", m.header); f(2, "ID", m.id); f(3, "TTL", m.ttl); f(4, "grantedTTL", m.granted_ttl);
  f(5, "keys", m.keys);
}
void fields(LeasesResponse& m, auto& f) { f(1, "header", m.header); f(2, "leases", m.leases); }

void fields(Member& m, auto& f) {
  f(1, "ID", m.id); f(2, "name", Text{m.name}); f(3, "peerURLs", Text{m.peer_urls});
  f(4, "clientURLs", Text{m.client_urls}); f(5, "isLearner", m.is_learner);
}
void fields(MemberListRequest& m, auto& f) { f(1, "linearizable", m.linearizable); }
void fields(MemberListResponse& m, auto& f) { f(1, "header", m.header); f(2, "members", m.members); }
void fields(MemberAddRequest& m, auto& f) { f(1, "peerURLs", Text{m.peer_urls}); f(2, "isLearner", m.is_learner); }
void fields(MemberAddResponse& m, auto& f) {
  f(1, "header", m.header); f(2, "member", m.member); f(3, "members", m.members);
}
void fields(MemberRequest& m, auto& f) { f(1, "ID", m.id); f(2, "peerURLs", Text{m.peer_urls}); }
void fields(ImportStepRequest& m, auto& f) { f(1, "step", m.step); }
void fields(ImportStepResponse& m, auto& f) {
  f(1, "header", m.header); f(2, "bytes_max", m.bytes_max); f(3, "is_limited_by_disk", m.is_limited_by_disk);
  f(4, "counts_compressed", m.counts_compressed);
}
void fields(StatusResponse& m, auto& f) {
  f(1, "header", m.header); f(2, "version", Text{m.version}); f(3, "dbSize", m.db_size); f(4, "leader", m.leader);
  f(5, "raftIndex", m.raft_index); f(6, "raftTerm", m.raft_term); f(7, "raftAppliedIndex", m.raft_applied_index);
  f(8, "errors", Text{m.errors}); f(9, "dbSizeInUse", m.db_size_in_use); f(10, "isLearner", m.is_learner);
}
void fields(AlarmRequest& m, auto& f) { f(1, "action", m.action); f(2, "memberID", m.member_id); f(3, "alarm", m.alarm); }
void fields(Alarm& m, auto& f) { f(1, "memberID", m.member_id); f(2, "alarm", m.alarm); }
void fields(AlarmResponse& m, auto& f) { f(1, "header", m.header); f(2, "alarms", m.alarms); }
void fields(HashResponse& m, auto& f) {
  f(1, "header", m.header); f(2, "hash", m.hash); f(3, "compact_revision", m.compact_revision);
}
void fields(MoveLeaderRequest& m, auto& f) { f(1, "targetID", m.target_id); }

void fields(UserOptions& m, auto& f) { f(1, "no_password", m.no_password); }
void fields(UserAddRequest& m, auto& f) {
  f(1, "name", Text{m.name}); f(2, "password", Text{m.password}); f(3, "options", m.options);
  f(4, "hashedPassword", Text{m.hashed_password});
}
void fields(PasswordRequest& m, auto& f) {
  f(1, "name", Text{m.name}); f(2, "password", Text{m.password}); f(3, "hashedPassword", Text{m.hashed_password});
}
void fields(NameRequest& m, auto& f) { f(1, "name", Text{m.name}); }
void fields(RoleRequest& m, auto& f) { f(1, "role", Text{m.role}); }
void fields(GrantRoleRequest& m, auto& f) { f(1, "user", Text{m.user}); f(2, "role", Text{m.role}); }
void fields(RevokeRoleRequest& m, auto& f) { f(1, "name", Text{m.name}); f(2, "role", Text{m.role}); }
void fields(keys::Permission& m, auto& f) {
  f(1, "permType", m.access); f(2, "key", m.key); f(3, "range_end", m.range_end);
}
void fields(GrantPermissionRequest& m, auto& f) { f(1, "name", Text{m.name}); f(2, "perm", m.perm); }
void fields(RevokePermissionRequest& m, auto& f) {
  f(1, "role", Text{m.role}); f(2, "key", m.key); f(3, "range_end", m.range_end);
}
void fields(AuthenticateResponse& m, auto& f) { f(1, "header", m.header); f(2, "token", Text{m.token}); }
void fields(AuthStatusResponse& m, auto& f) {
  f(1, "header", m.header); f(2, "enabled", m.enabled); f(3, "authRevision", m.auth_revision);
}
void fields(RolesResponse& m, auto& f) { f(1, "header", m.header); f(2, "roles", Text{m.roles}); }
void fields(UsersResponse& m, auto& f) { f(1, "header", m.header); f(2, "users", Text{m.users}); }
void fields(RoleResponse& m, auto& f) { f(1, "header", m.header); f(2, "perm", m.perm); }

void fields(RangeStreamResponse& m, auto& f) { f(1, "range_response", m.range_response); }
void fields(SnapshotResponse& m, auto& f) { f(2, "remaining_bytes", m.remaining_bytes); f(3, "blob", m.blob); }

void fields(CampaignRequest& m, auto& f) { f(1, "name", m.name); f(2, "lease", m.lease); f(3, "value", m.value); }
void fields(LockResponse& m, auto& f) { f(1, "header", m.header); f(2, "key", m.key); }
void fields(UnlockRequest& m, auto& f) { f(1, "key", m.key); }
void fields(LeaderKey& m, auto& f) { f(1, "name", m.name); f(2, "key", m.key); f(3, "rev", m.rev); f(4, "lease", m.lease); }
void fields(CampaignResponse& m, auto& f) { f(1, "header", m.header); f(2, "leader", m.leader); }
void fields(ProclaimRequest& m, auto& f) { f(1, "leader", m.leader); f(2, "value", m.value); }
void fields(LeaderRequest& m, auto& f) { f(1, "name", m.name); }
void fields(LeaderResponse& m, auto& f) { f(1, "header", m.header); f(2, "kv", m.kv); }

void fields(StoredLease& m, auto& f) { f(1, "ID", m.id); f(2, "TTL", m.ttl); }
void fields(StoredUser& m, auto& f) {
  f(1, "name", m.name); f(2, "password", m.password_hash); f(3, "roles", m.roles); f(4, "options", m.options);
}
void fields(StoredRole& m, auto& f) { f(1, "name", m.name); f(2, "keyPermission", m.permissions); }
void fields(WalRecord& m, auto& f) { f(1, "type", m.type); f(2, "crc", m.crc); f(3, "data", m.data); }
void fields(WalMetadata& m, auto& f) { f(1, "NodeID", m.member_id); f(2, "ClusterID", m.cluster_id); }
void fields(ConfState& m, auto& f) { f(1, "voters", m.voters); f(2, "learners", m.learners); }
void fields(WalSnapshot& m, auto& f) { f(1, "index", m.index); f(2, "term", m.term); f(3, "conf_state", m.conf_state); }
void fields(HardState& m, auto& f) { f(1, "term", m.term); f(3, "commit", m.commit); }
void fields(RaftEntry& m, auto& f) {
  f(1, "Type", m.type); f(2, "Term", m.term); f(3, "Index", m.index); f(4, "Data", m.data);
}
void fields(ConfChange& m, auto& f) { f(2, "type", m.type); f(3, "node_id", m.member_id); f(4, "context", m.context); }
void fields(V2Request& m, auto& f) { f(2, "Method", m.method); }
void fields(RequestHeader& m, auto& f) { f(2, "username", m.user); f(3, "auth_revision", m.auth_revision); }
void fields(RaftRequest& m, auto& f) {
  f(100, "header", m.header); f(4, "put", m.put); f(5, "delete_range", m.delete_range); f(6, "txn", m.txn);
  f(7, "compaction", m.compaction); f(8, "lease_grant", m.lease_grant); f(9, "lease_revoke", m.lease_revoke);
  f(10, "alarm", m.alarm);
  // A range, a lease checkpoint, a login, reads of users and roles, and the versions and names of members.
  for (const uint32_t number : {3U, 11U, 1012U, 1013U, 1102U, 1106U, 1107U, 1202U, 1300U, 1301U, 1302U}) {
    f(number, "", m.harmless);
  }
}
void fields(SnapFile& m, auto& f) { f(1, "crc", m.crc); f(2, "data", m.snapshot); }
void fields(RaftSnapshot::Metadata& m, auto& f) {
  f(1, "conf_state", m.conf_state); f(2, "index", m.index); f(3, "term", m.term);
}
void fields(RaftSnapshot& m, auto& f) { f(1, "data", m.v2_store); f(2, "metadata", m.metadata); }
// clang-format on

// For writers, which change nothing.
template <class Message>
void fields_to_write(const Message& message, auto& f) {
  fields(const_cast<Message&>(message), f);  // NOLINT(cppcoreguidelines-pro-type-const-cast)
}

// Responses are as long as the keys that were asked for.
template <class Message>
inline constexpr size_t kItemsMaxOf = requires(Message m) { m.header; } ? SIZE_MAX : kItemsMax;
template <>
inline constexpr size_t kItemsMaxOf<RaftRequest> = kItemsMax;

}  // namespace conclave::wire::etcd::schema
