// The messages of the etcd v3 API, as far as state/keys/operations.h does not have them. Messages with the same fields
// are one struct. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "state/keys/operations.h"
#include "state/keys/request.h"
#include "state/keys/users.h"

namespace conclave::wire::etcd {

using keys::Header;
using keys::KeyValue;

struct Empty {};
struct HeaderResponse {
  Header header;
};
struct RevisionRequest {  // to compact, or to hash
  int64_t revision = 0;
};

// A RangeResponse whose header can be absent. Kubernetes takes a list's revision from the first header that it gets.
struct RangeChunk {
  std::optional<Header> header;
  std::vector<KeyValue> kvs;
  bool more = false;
  int64_t count = 0;
};
struct RangeStreamResponse {
  RangeChunk range_response;
};

// --- watches

enum class WatchFilter : int32_t { no_put, no_delete };
struct WatchCreate {
  Bytes key;
  Bytes range_end;
  int64_t start_revision = 0;
  bool progress_notify = false;
  std::vector<WatchFilter> filters;
  bool prev_kv = false;
  int64_t watch_id = 0;
  bool fragment = false;
};
struct WatchCancel {
  int64_t watch_id = 0;
};
struct WatchProgress {};
struct WatchRequest {
  std::variant<std::monostate, WatchCreate, WatchCancel, WatchProgress> request;
};

enum class EventType : int32_t { put, deletion };
struct Event {
  EventType type = EventType::put;
  KeyValue kv;
  std::optional<KeyValue> prev_kv;
};
struct WatchResponse {
  static constexpr int64_t kNoWatch = -1;  // of progress on the whole stream, and of a watch that is refused

  Header header;
  int64_t watch_id = 0;
  bool created = false;
  bool canceled = false;
  int64_t compact_revision = 0;
  std::string cancel_reason;
  bool fragment = false;
  std::vector<Event> events;
};

// --- leases

struct LeaseId {  // to revoke or keep alive; in the list
  int64_t id = 0;
};
struct LeaseGrantRequest {
  int64_t ttl = 0;
  int64_t id = 0;
};
struct LeaseResponse {  // to a grant, or a keep-alive
  Header header;
  int64_t id = 0;
  int64_t ttl = 0;
};
struct TimeToLiveRequest {
  int64_t id = 0;
  bool keys = false;
};
struct TimeToLiveResponse {
  Header header;
  int64_t id = 0;
  int64_t ttl = 0;
  int64_t granted_ttl = 0;
  std::vector<Bytes> keys;
};
struct LeasesResponse {
  Header header;
  std::vector<LeaseId> leases;
};

// --- the cluster

struct Member {
  uint64_t id = 0;
  std::string name;
  std::vector<std::string> peer_urls;
  std::vector<std::string> client_urls;
  bool is_learner = false;
};
struct MemberListRequest {
  bool linearizable = false;
};
struct MemberListResponse {
  Header header;
  std::vector<Member> members;
};
struct MemberAddRequest {
  std::vector<std::string> peer_urls;
  bool is_learner = false;
};
struct MemberAddResponse {
  Header header;
  Member member;
  std::vector<Member> members;
};
// To remove, promote or update a member. The responses have the form of a MemberListResponse.
struct MemberRequest {
  uint64_t id = 0;
  std::vector<std::string> peer_urls;
};
struct StatusResponse {
  Header header;
  std::string version;
  int64_t db_size = 0;
  uint64_t leader = 0;
  uint64_t raft_index = 0;
  uint64_t raft_term = 0;
  uint64_t raft_applied_index = 0;
  std::vector<std::string> errors;
  int64_t db_size_in_use = 0;
  bool is_learner = false;
};
enum class AlarmAction : int32_t { get, activate, deactivate };
enum class AlarmType : int32_t { none, no_space, corrupt };
struct AlarmRequest {
  AlarmAction action = AlarmAction::get;
  uint64_t member_id = 0;
  AlarmType alarm = AlarmType::none;
};
struct Alarm {
  uint64_t member_id = 0;
  AlarmType alarm = AlarmType::none;
};
struct AlarmResponse {
  Header header;
  std::vector<Alarm> alarms;
};
struct HashResponse {
  Header header;
  uint32_t hash = 0;
  int64_t compact_revision = 0;
};
struct MoveLeaderRequest {
  uint64_t target_id = 0;
};

struct SnapshotResponse {
  uint64_t remaining_bytes = 0;
  Bytes blob;
};

// --- imports, which are Conclave's own

// A token that begins with this belongs to the importing command, which may use a keyspace that is closed for it.
inline constexpr std::string_view kImportTokenPrefix = "import:";

enum class ImportStep : int32_t { look, begin, end };
struct ImportStepRequest {
  ImportStep step = ImportStep::look;
};
struct ImportStepResponse {
  Header header;
  uint64_t bytes_max = 0;  // that the keyspace may take
  bool is_limited_by_disk = false;
  bool counts_compressed = false;  // The limit applies to the compressed size.
};

// --- users and roles

struct UserOptions {
  bool no_password = false;
};
struct UserAddRequest {
  std::string name;
  std::string password;
  std::optional<UserOptions> options;
  std::string hashed_password;
};
struct PasswordRequest {  // to authenticate, or to change it
  std::string name;
  std::string password;
  std::string hashed_password;
};
struct NameRequest {  // of a user to get or delete, or of a role to add
  std::string name;
};
struct RoleRequest {  // to get or delete
  std::string role;
};
struct GrantRoleRequest {
  std::string user;
  std::string role;
};
struct RevokeRoleRequest {
  std::string name;
  std::string role;
};
struct GrantPermissionRequest {
  std::string name;
  std::optional<keys::Permission> perm;
};
struct RevokePermissionRequest {
  std::string role;
  Bytes key;
  Bytes range_end;
};
struct AuthenticateResponse {
  Header header;
  std::string token;
};
struct AuthStatusResponse {
  Header header;
  bool enabled = false;
  uint64_t auth_revision = 0;
};
struct RolesResponse {  // of a user, or all
  Header header;
  std::vector<std::string> roles;
};
struct UsersResponse {
  Header header;
  std::vector<std::string> users;
};
struct RoleResponse {
  Header header;
  std::vector<keys::Permission> perm;
};

// --- locks and elections

struct CampaignRequest {  // also for a lock, which has no value
  Bytes name;
  int64_t lease = 0;
  Bytes value;
};
struct LockResponse {
  Header header;
  Bytes key;
};
struct UnlockRequest {
  Bytes key;
};
struct LeaderKey {
  Bytes name;
  Bytes key;
  int64_t rev = 0;
  int64_t lease = 0;
};
struct CampaignResponse {
  Header header;
  LeaderKey leader;
};
struct ProclaimRequest {  // also to resign, without a value
  std::optional<LeaderKey> leader;
  Bytes value;
};
struct LeaderRequest {
  Bytes name;
};
struct LeaderResponse {
  Header header;
  KeyValue kv;
};

// Every message that travels by itself.
// clang-format off
#define CONCLAVE_ETCD_MESSAGES(X)                                                                                      \
  X(keys::RangeRequest) X(keys::PutRequest) X(keys::DeleteRequest) X(keys::TxnRequest) X(keys::ImportRequest)          \
  X(keys::RangeResponse) X(keys::PutResponse) X(keys::DeleteResponse) X(keys::TxnResponse)                             \
  X(Empty) X(HeaderResponse) X(RevisionRequest) X(WatchRequest) X(WatchResponse)                                       \
  X(LeaseId) X(LeaseGrantRequest) X(LeaseResponse) X(TimeToLiveRequest) X(TimeToLiveResponse) X(LeasesResponse)        \
  X(MemberListRequest) X(MemberListResponse) X(StatusResponse) X(AlarmRequest) X(AlarmResponse) X(HashResponse)        \
  X(MoveLeaderRequest) X(UserAddRequest) X(PasswordRequest) X(NameRequest) X(RoleRequest) X(GrantRoleRequest)          \
  X(RevokeRoleRequest) X(GrantPermissionRequest) X(RevokePermissionRequest) X(AuthenticateResponse)                    \
  X(AuthStatusResponse) X(RolesResponse) X(UsersResponse) X(RoleResponse)                                              \
  X(RangeStreamResponse) X(SnapshotResponse) X(CampaignRequest) X(LockResponse) X(UnlockRequest) X(CampaignResponse)   \
  X(ProclaimRequest) X(LeaderRequest) X(LeaderResponse) X(MemberAddRequest) X(MemberAddResponse) X(MemberRequest)      \
  X(ImportStepRequest) X(ImportStepResponse)
// clang-format on

}  // namespace conclave::wire::etcd
