// Requests of clients: conditional, not idempotent, evaluated once, by the master (architecture, "The log holds
// facts").
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "state/txn/acl.h"
#include "state/txn/member_address.h"

namespace conclave::state {

// The kind of a node, and when it is deleted. The first four are ZooKeeper's, file and directory in one; the others are
// Chubby's (CH-21, CH-23). An open file or directory is deleted when no client has it open. Only the master's front end
// knows that: in the state such a node has no owner, and ReapUnopenedRequest or a delete removes it.
enum class NodeKind : uint8_t {
  persistent = 0,
  ephemeral = 1,
  container = 2,
  ttl = 3,
  file = 4,
  directory = 5,
  open_file = 6,
  open_directory = 7,
};
constexpr bool may_have_children(NodeKind kind) {
  return kind != NodeKind::ephemeral && kind != NodeKind::file && kind != NodeKind::open_file;
}
constexpr bool lives_while_open(NodeKind kind) {
  return kind == NodeKind::open_file || kind == NodeKind::open_directory;
}

constexpr int32_t kAnyVersion = -1;

// `data_is_null` in requests and facts: a client may write "no data" (ZooKeeper's null), which is read back as that
// and not as data of length 0. REQUIRES: then `data` is empty.
struct CreateRequest {
  std::string path;
  Bytes data;
  Acl acl;
  NodeKind kind = NodeKind::persistent;
  bool sequential = false;
  int64_t ttl_ms = 0;  // NodeKind::ttl only
  bool data_is_null = false;
  bool inherit_acl = false;  // the parent's ACL instead of `acl`, which then stays empty (CH-25)
  // The creation is refused unless the new ACL gives its creator all of these permissions. It is not encoded, so it has
  // no effect if the request is forwarded.
  uint8_t creator_needs = 0;
};
struct DeleteRequest {
  std::string path;
  int32_t version = kAnyVersion;
};
struct SetDataRequest {
  std::string path;
  Bytes data;
  int32_t version = kAnyVersion;
  bool data_is_null = false;
};
struct SetAclRequest {
  std::string path;
  Acl acl;
  int32_t version = kAnyVersion;  // compared with aversion
};
struct CheckRequest {
  std::string path;
  int32_t version = kAnyVersion;
};
struct MultiRequest {
  using Op = std::variant<CreateRequest, DeleteRequest, SetDataRequest, CheckRequest>;
  std::vector<Op> ops;
};
// Promises to make these changes, all or none, when DecideRequest says so, and holds what they touch until then:
// whoever else would change it waits. Refused as a multi if they could not be made now; with lock_held if others are
// promised for what they touch, bad_arguments for a node that may go by itself or is the cell's own, too_large.
// Until it is decided a node of commit::kHeldDirectory has the promise (docs/internals/formats/transaction.md).
struct PrepareRequest {
  std::string name;  // one component of a path; node_exists if something is promised under it
  MultiRequest changes;
  std::vector<Zxid> contents;  // for each change, mzxid that its node must have; 0: any. REQUIRES: as many
};
// Makes what was promised under this name, or gives it up. Refused with no_node if there is nothing (any more), and
// with no_auth unless asked by who promised it.
struct DecideRequest {
  std::string name;
  bool commit = false;
};
struct CreateSessionRequest {
  SessionId id;
  Bytes password;  // 16 bytes
  int64_t timeout_ms = 0;
  bool caching = false;  // its client keeps a cache that every master has to know of (CH-56)
};
// Makes the replica at which it comes in the owner of the session of the request (Request::session): its client is
// connected there now.
struct ResumeSessionRequest {
  Bytes password;
  int64_t timeout_ms = 0;  // the session's from now on; 0: as it was
};
// Closes the session of the request. Its locks are free at once, or, if it has expired, after their lock-delay (CH-39).
struct CloseSessionRequest {
  bool expired = false;  // made by the master itself
};
// Takes the lock of a node for a handle of the session (CH-50). Needs kWrite (CH-36). Refused with lock_held and
// lock_delayed; taken again in the same mode it changes nothing.
struct AcquireLockRequest {
  std::string path;
  Zxid instance;  // czxid of the node that the handle belongs to (CH-31); 0: of whatever has that name
  uint64_t handle = 0;
  bool exclusive = true;
  int64_t delay_ms = 0;  // lock-delay, at most a minute
};
// Lets go of it. Refused with lock_not_held.
struct ReleaseLockRequest {
  std::string path;
  Zxid instance;
  uint64_t handle = 0;
};
// The lock-delay of a lost holder is over; made by the master itself, refused from clients.
struct EndLockDelayRequest {
  std::string path;
  SessionId session;  // of the holder, with `handle`
  uint64_t handle = 0;
};
// Deletes a container or TTL node that is due; made by the master itself, refused from clients.
struct ReapRequest {
  std::string path;
};
// Deletes a file or directory that lives while open and that nobody has open (CH-23, CH-77 step 9). The master's front
// end says so, of its own epoch: left over into another one the request does nothing, since other clients may have it
// open. Refused with instance_gone, not_empty, bad_version (another epoch) and bad_arguments (another kind), and from
// clients.
struct ReapUnopenedRequest {
  std::string path;
  Zxid instance;
  Epoch epoch;
};
// The first fact of an epoch; made by the master itself. It changes nothing but the zxid, and gives the cell its secret
// if it has none: from that the check digits of handles are made (CH-30), under every master the same.
constexpr size_t kCellSecretBytes = 16;
struct EpochStartRequest {
  Bytes secret;       // drawn by the master; empty: it knows that there is one
  Bytes record = {};  // the CellRecord of a new cell; empty: it stays as it is
};
// Changes the members of the cell (ZooKeeper's reconfig). Needs kWrite on the node that shows them. It takes effect
// when the cell has these members, and is the writing of that node. Refused with reconfig_in_progress, bad_version,
// bad_arguments (nobody would vote) and new_config_no_quorum (newcomers do not get up to date).
struct ReconfigRequest {
  struct Joining {
    ReplicaId id;
    bool voter = true;
    MemberAddress address;
    bool witness = false;
    friend bool operator==(const Joining&, const Joining&) = default;
  };
  bool whole = false;              // `joining` are all the members to be; nobody else stays
  std::vector<Joining> joining;    // new ones, or present ones with another role or address
  std::vector<ReplicaId> leaving;  // not if `whole`; who is no member does not matter
  int64_t version = kAnyVersion;   // of the members that are to be changed
  Bytes config;                    // what the node shall show; filled in by the master
};

// A request to the keyspace, the second state beside the tree: the bytes of a keys::Request. The outcome has one part,
// whose path holds the bytes of a keys::Verdict.
struct KeysRequest {
  Bytes encoded;
};

// Changes the cell record: the bytes of a CellChange (cell_record.h). Needs kWrite on the node that shows the members.
struct CellRequest {
  Bytes encoded;
};

using RequestBody =
    std::variant<CreateRequest, DeleteRequest, SetDataRequest, SetAclRequest, CheckRequest, MultiRequest,
                 CreateSessionRequest, ResumeSessionRequest, CloseSessionRequest, AcquireLockRequest,
                 ReleaseLockRequest, EndLockDelayRequest, ReapRequest, ReapUnopenedRequest, EpochStartRequest,
                 ReconfigRequest, PrepareRequest, DecideRequest, KeysRequest, CellRequest>;

// What must hold, by the state as it will be, for a request to be looked at: its handle is that of one instance of a
// node (CH-31), and a compare-and-swap of one content (CH-48).
struct Guard {
  // An exclusive lock that must be held (CH-37); refused with lock_not_held.
  struct Lock {
    std::string path;
    Zxid generation;
    friend bool operator==(const Lock&, const Lock&) = default;
  };

  std::string path;  // empty: there is only the lock
  Zxid instance;     // czxid of the node; refused with instance_gone
  Zxid content;      // mzxid of the node, 0: any; refused with bad_version
  std::optional<Lock> lock = {};
  friend bool operator==(const Guard&, const Guard&) = default;
};

// The place of a request among those of its session (RP-02). What was done under a number is kept with its reply until
// the session says that it has it, and is not done again.
struct CallNumber {
  uint64_t number = 0;          // 0: not numbered, as all of ZooKeeper's
  uint64_t answered_below = 0;  // the client has the replies to all numbers below; at most `number`
  friend bool operator==(const CallNumber&, const CallNumber&) = default;
};

struct Request {
  SessionId session;      // 0: the cell itself, or a session that only its replica knows
  Identities identities;  // proved by the connection, `ip` included; world is implied
  RequestBody body;
  std::optional<Guard> guard;
  CallNumber call;
};

// Names the session that only its replica knows, by an identity that proves nothing: released replicas pass over it.
inline constexpr std::string_view kLocalSession = "local session";
void name_local_session(SessionId id, Identities* identities);
// 0: it is not named.
SessionId local_session_of(const Request& request);

// Does it decide a transaction: a DecideRequest, or the compare-and-swap of a record? What its session asked for before
// may wait for just that, so it does not wait behind it, and has no number, which would say that it does. It can be
// done but once anyway.
bool decides(const Request& request);

void encode(const Request& request, Bytes* out);
Result<Request> decode_request(BytesView in);
// Returns the bytes of a KeysRequest from a client, or none for any other request, without decoding it.
BytesView keys_request_in(BytesView request);

}  // namespace conclave::state
