// What clients ask of keys, and what they get, with the fields of the etcd v3 API. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "state/keys/span.h"

namespace conclave::keys {

struct KeyValue {
  Bytes key;
  int64_t create_revision = 0;
  int64_t mod_revision = 0;
  int64_t version = 0;  // from 1; 0 in the event of a deletion
  Bytes value;
  int64_t lease = 0;
  friend bool operator==(const KeyValue&, const KeyValue&) = default;
};

enum class SortOrder : int32_t { none, ascend, descend };
enum class SortTarget : int32_t { key, version, create, mod, value };

struct RangeRequest {
  Bytes key;
  Bytes range_end;
  int64_t limit = 0;
  int64_t revision = 0;
  SortOrder sort_order = SortOrder::none;
  SortTarget sort_target = SortTarget::key;
  bool serializable = false;
  bool keys_only = false;
  bool count_only = false;
  int64_t min_mod_revision = 0;
  int64_t max_mod_revision = 0;
  int64_t min_create_revision = 0;
  int64_t max_create_revision = 0;
};

struct PutRequest {
  Bytes key;
  Bytes value;
  int64_t lease = 0;
  bool prev_kv = false;
  bool ignore_value = false;
  bool ignore_lease = false;
};

struct DeleteRequest {
  Bytes key;
  Bytes range_end;
  bool prev_kv = false;
};

enum class CompareResult : int32_t { equal, greater, less, not_equal };
enum class CompareTarget : int32_t { version, create, mod, value, lease };

// Of the five operands only that of the target counts.
struct Compare {
  CompareResult result = CompareResult::equal;
  CompareTarget target = CompareTarget::version;
  Bytes key;
  int64_t version = 0;
  int64_t create_revision = 0;
  int64_t mod_revision = 0;
  Bytes value;
  int64_t lease = 0;
  Bytes range_end;
};

struct Operation;
// A range, put or deletion that stands alone is a transaction of one operation.
struct TxnRequest {
  std::vector<Compare> compare;
  std::vector<Operation> success;
  std::vector<Operation> failure;
};
struct Operation {
  std::variant<std::monostate, RangeRequest, PutRequest, DeleteRequest, TxnRequest> request;
};

template <class Ranged>
Span span_of(const Ranged& request) {
  return {request.key, request.range_end};
}

// The keyspace fills in the revision, the front end the rest.
struct Header {
  uint64_t cluster_id = 0;
  uint64_t member_id = 0;
  int64_t revision = 0;
  uint64_t raft_term = 0;
};

struct RangeResponse {
  Header header;
  std::vector<KeyValue> kvs;
  bool more = false;
  int64_t count = 0;
};

struct PutResponse {
  Header header;
  std::optional<KeyValue> prev_kv;
};

struct DeleteResponse {
  Header header;
  int64_t deleted = 0;
  std::vector<KeyValue> prev_kvs;
};

struct OperationResponse;
struct TxnResponse {
  Header header;
  bool succeeded = false;
  std::vector<OperationResponse> responses;
};
struct OperationResponse {
  std::variant<std::monostate, RangeResponse, PutResponse, DeleteResponse, TxnResponse> response;
};

}  // namespace conclave::keys
