// The records in etcd's database, write-ahead log (WAL) and Raft snapshots, besides KeyValue. They exist only as
// protobuf, and a BytesView in them points into what was read. docs/internals/formats/etcd_files.md describes the
// files. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "wire/etcd/messages.h"

namespace conclave::wire::etcd {

// --- the database

struct StoredLease {
  int64_t id = 0;
  int64_t ttl = 0;
};
struct StoredUser {
  std::string name;
  std::string password_hash;
  std::vector<std::string> roles;
  std::optional<UserOptions> options;
};
struct StoredRole {
  std::string name;
  std::vector<keys::Permission> permissions;
};

// --- the WAL

enum class WalType : int64_t { none, metadata, entry, state, crc, snapshot };
struct WalRecord {
  WalType type = WalType::none;
  uint32_t crc = 0;
  BytesView data;
};
struct WalMetadata {
  uint64_t member_id = 0;
  uint64_t cluster_id = 0;
};
struct ConfState {
  std::vector<uint64_t> voters;
  std::vector<uint64_t> learners;
};
struct WalSnapshot {
  uint64_t index = 0;
  uint64_t term = 0;
  std::optional<ConfState> conf_state;  // etcd 3.4 has none.
};
struct HardState {
  uint64_t term = 0;
  uint64_t commit = 0;
};
struct RaftEntry {
  uint64_t type = 0;  // 0 is a request, and 1 a ConfChange.
  uint64_t term = 0;
  uint64_t index = 0;
  BytesView data;
};
enum class ConfChangeType : uint64_t { add_voter, remove, update, add_learner };
struct ConfChange {
  ConfChangeType type = ConfChangeType::add_voter;
  uint64_t member_id = 0;
  BytesView context;  // The member as JSON.
};

// A request of the v2 API has this field, and no other request has.
struct V2Request {
  BytesView method;
};
struct RequestHeader {
  std::string user;
  uint64_t auth_revision = 0;
};
// At most one of the requests is set.
struct RaftRequest {
  RequestHeader header;
  std::optional<keys::PutRequest> put;
  std::optional<keys::DeleteRequest> delete_range;
  std::optional<keys::TxnRequest> txn;
  std::optional<RevisionRequest> compaction;
  std::optional<LeaseGrantRequest> lease_grant;
  std::optional<LeaseId> lease_revoke;
  std::optional<AlarmRequest> alarm;
  std::optional<Empty> harmless;  // Any request that changes no key, lease, user or role.
};

// --- the files NAME.snap

struct SnapFile {
  uint32_t crc = 0;
  BytesView snapshot;
};
struct RaftSnapshot {
  struct Metadata {
    ConfState conf_state;
    uint64_t index = 0;
    uint64_t term = 0;
  };
  BytesView v2_store;
  Metadata metadata;
};

// clang-format off
#define CONCLAVE_ETCD_STORED(X)                                                                                        \
  X(KeyValue) X(keys::Entry) X(StoredLease) X(StoredUser) X(StoredRole) X(Alarm) X(WalRecord) X(WalMetadata)           \
  X(WalSnapshot) X(HardState) X(RaftEntry) X(ConfChange) X(V2Request) X(RaftRequest) X(SnapFile) X(RaftSnapshot)
// clang-format on

}  // namespace conclave::wire::etcd
