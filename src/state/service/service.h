// The whole replicated state of a cell: tree, sessions, keyspace, digest. `apply` is pure, total and idempotent and
// runs on every replica; `evaluate` (evaluator.h) runs on the master only. Loop thread only; no clock, no I/O.
//
// Invariants:
//   S1  Equal sequences of applied transactions give equal digests, on every replica (B51).
//   S2  A transaction applies only if its zxid is the next counter of the epoch last applied, or counter 1 of a
//       higher epoch; every replica skips any other (primary order).
//   S3  Every ephemeral node belongs to an open session. Closing a session removes all of them: in one transaction,
//       or, if there are many, in several, the first of which takes away the session's owner. Then any master ends the
//       session.
//   S4  The requests of a session come from its owner: other replicas are refused from the fact on that sets a new
//       owner (ADR 10).
//   S5  Only open sessions hold locks; closing a session releases or loses all of its locks (CH-35, CH-39). If there
//       are many, each transaction but the last closes it with some of them and reopens it without an owner, which
//       replicas of earlier releases can apply too.
//   S6  A session's request with a given number is done once, and its reply is kept until a later numbered fact of
//       the session acknowledges it. Numbers take effect in their order (RP-02).
#pragma once

#include <absl/container/inlined_vector.h>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/codec/data_format.h"
#include "base/ids.h"
#include "base/result.h"
#include "base/work/budget.h"
#include "base/work/discarded.h"
#include "state/keys/packing/options.h"
#include "state/keys/sizes.h"
#include "state/lock/lock_table.h"
#include "state/service/frozen/frozen_node.h"
#include "state/txn/outcome.h"
#include "state/txn/request.h"
#include "state/txn/transaction.h"

namespace conclave::keys {
class Keyspace;
}  // namespace conclave::keys

namespace conclave::state {

// What happened to one node: the material of watches. Within one transaction, in the order ZooKeeper fires them.
enum class NodeEventKind : uint8_t { created, deleted, data_changed, children_changed };
struct NodeEvent {
  NodeEventKind kind;
  std::string_view path;  // of the transaction: gone with it
  // Determines who gets the event: the node's ACL at that time (for a deleted node, its last one). Shared, never null.
  std::shared_ptr<const Acl> acl;
  SessionId owner = {};  // of an ephemeral node
};

// What a session was when it was closed.
struct SessionEnd {
  int64_t timeout_ms = 0;
  ReplicaId owner;  // where its client was connected last; 0: it ended in parts
};

// Only the client's replica needs the outcome of each operation. The essential ones are those of numbered calls, which
// the state keeps, and those of ACL changes, which have no event.
enum class Outcomes : uint8_t { all, essential };

struct Applied {
  bool skipped = false;  // by the primary-order rule (S2): nothing changed
  Zxid zxid;
  SessionId session;
  RequestTag origin;
  Outcome outcome;
  absl::InlinedVector<NodeEvent, 2> events;  // most transactions have no more
  std::vector<SessionId> closed_sessions;
  SessionEnd session_end;    // of the last of them
  SessionId ending_session;  // it is closed, or a part of its locks is given up (S5)
  std::vector<MoveSessionTxn> moved_sessions;
  std::vector<std::string> acquired_locks;
  std::vector<std::string> released_locks;  // a holder let go, or a lock-delay is over; not of deleted nodes
  std::vector<LockClaim> lost_locks;        // their lock-delay begins
  std::vector<LockClaim> removed_locks;     // held until their node was deleted
  int64_t ended_lease = 0;                  // of the keyspace
};

constexpr ReplicaId kNobody{};  // owns a session that is ending
// The timeout of an ending session that its client has closed, so that a new master applies no lock-delays. Earlier
// releases could not read a separate field.
constexpr int64_t kClosedByClient = 0;

struct SessionView {
  SessionId id;
  int64_t timeout_ms = 0;
  BytesView password;  // 16 bytes
  ReplicaId owner;     // where its client is connected; no other replica's requests for it are taken
  bool caching = false;
};

// The reply to a numbered request that was done.
struct CallReply {
  Zxid zxid;
  Outcome outcome;
};

// What a read finds. Pointers and views are valid until the next apply.
struct NodeView {
  BytesView data;
  Stat stat;
  bool data_is_null = false;  // then `data` is empty
  NodeKind kind = NodeKind::persistent;
};

// A limit on what some subtrees hold together: the paths and data of their nodes, and kNodeBytes for each. A node in
// several subtrees counts for the deepest one.
struct SubtreeLimit {
  static constexpr int64_t kNodeBytes = 100;
  std::string name;
  std::vector<std::string> subtrees;
  uint64_t bytes_max = 0;                // 0: they are only counted
  std::vector<Bytes> key_prefixes = {};  // the etcd keys under these may hold as much again (keys::Quotas)
  friend bool operator==(const SubtreeLimit&, const SubtreeLimit&) = default;
};

class SnapshotCursor;

// What a snapshot emits of the nodes: all, or those that changed since the last one that emitted all. In its place
// whoever writes the other takes over the nodes of that one, SnapshotPart::nodes, right after the head.
enum class SnapshotScope : uint8_t { whole, changed };
enum class SnapshotPart : uint8_t { nodes, rest };

class Service {
 public:
  Service();
  ~Service();
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  // Applies a transaction of the log. Never fails: a fact that does not fit the state is a broken invariant (asserts).
  Applied apply(const Transaction& txn, Outcomes outcomes = Outcomes::all);
  // Does as much of the work of apply() as the budget allows, and takes the cost of the rest from it. True: apply()
  // must follow at once. False: call it again with the same transaction, whose facts must stay at their address. Until
  // then readers see the state before that, and no snapshot may begin.
  bool prepare(const Transaction& txn, Budget& budget);
  // True while prepare() has applied a part of a transaction.
  bool is_applying() const;
  // Takes what is too large to free in one turn. sweep_keys() frees it.
  Discarded& discarded() const;

  Zxid last_zxid() const;
  int64_t last_time_ms() const;
  // The secret of the cell: the same on every replica and under every master, never sent to clients. Empty until the
  // first fact that sets one. Valid until the next apply.
  BytesView cell_secret() const;
  // The bytes of the CellRecord (state/txn/cell_record.h). Empty: the cell is not finalized. Valid until the next
  // apply.
  BytesView cell_record() const;
  DataFormat data_format() const;
  // Payload of the last membership entry that was applied (consensus/api/membership.h); opaque here, in snapshots, and
  // not in the digest: it has no zxid. Empty: the founding membership is in force. Valid until the next one.
  BytesView membership() const;
  void set_membership(BytesView payload);
  // Order-independent sum over all nodes, sessions and the last zxid; equal on all replicas at equal zxid (S1).
  uint64_t digest() const;
  // The sum over the nodes alone, without /zookeeper/config, which differs between the servers of a ZooKeeper ensemble.
  uint64_t nodes_digest() const;

  // --- reads (all local; the caller decides how fresh they must be). Codes: no_node, no_auth, bad_arguments. As in
  // ZooKeeper a malformed path is simply not there, and "" is the root.
  std::expected<NodeView, Code> get(std::string_view path, const Identities& who) const;  // needs kRead
  std::expected<Stat, Code> stat(std::string_view path, const Identities& who) const;     // ZooKeeper: no permission
  // Names, sorted. Needs kRead.
  std::expected<std::vector<std::string_view>, Code> children(std::string_view path, const Identities& who) const;
  // Returns up to `most` of those names that follow `after`, without a check of permissions; none if there is no node.
  std::vector<std::string_view> children_after(std::string_view path, std::string_view after, size_t most) const;
  // Needs kRead or kAdmin; without kAdmin the hashes of `digest` ids are hidden.
  std::expected<Acl, Code> acl(std::string_view path, const Identities& who) const;
  // Number of all descendants. Needs kRead.
  std::expected<int32_t, Code> count_descendants(std::string_view path, const Identities& who) const;
  bool exists(std::string_view path) const;
  // Keeps the data or the children as they are now, for a response that is too long for one turn. Needs kRead.
  std::expected<std::unique_ptr<FrozenNode>, Code> freeze(std::string_view path, const Identities& who,
                                                          FrozenNode::Part part) const;
  // Does `acl` grant `permission` to one of `who`? "super" may do everything. The files that it names (CH-26) are read
  // as they are now.
  bool permitted(const Acl& acl, uint32_t permission, const Identities& who) const;

  // --- sessions
  std::optional<SessionView> session(SessionId id) const;
  std::vector<SessionView> sessions() const;  // sorted by id
  // Returns up to `most` of them: the first ones, or those that follow `after`.
  std::vector<SessionView> sessions_after(std::optional<SessionId> after, size_t most) const;
  size_t session_count() const;
  std::vector<std::string> ephemerals(SessionId id) const;  // sorted paths
  // Returns up to `most` of those that follow `after`. They are valid until the next apply.
  std::vector<std::string_view> ephemerals_after(SessionId id, std::string_view after, size_t most) const;
  size_t ephemeral_count(SessionId id) const;
  // The reply kept for a numbered request (S6). Null: not done, or acknowledged. Valid until the next apply.
  const CallReply* call_reply(SessionId id, uint64_t number) const;
  // Container nodes that are empty and had a child once, TTL nodes that are empty and past their time: due at `now_ms`.
  std::vector<std::string> due_for_reaping(int64_t now_ms) const;
  // The same in slices: appends to `*due`, and returns true at the end.
  struct ReapPosition {
    bool is_at_ttls = false;
    std::string last;
  };
  bool find_due_for_reaping(int64_t now_ms, ReapPosition* at, Budget& budget, std::vector<std::string>* due) const;
  // Nodes that go when nobody has them open, with their instance (CH-23), by path: up to `most` after `after`.
  std::vector<std::pair<std::string, Zxid>> nodes_that_live_while_open(std::string_view after = {},
                                                                       size_t most = SIZE_MAX) const;

  // Changes that are promised and not decided (PrepareRequest): their names, sorted, and the stamps of their beginning.
  std::vector<std::pair<std::string_view, int64_t>> promises() const;

  // The work of a transaction that has not been applied yet, in changes of nodes.
  size_t count_changes(const Transaction& txn) const {
    const bool may_change_locks = !txn.facts.empty() && (std::holds_alternative<CloseSessionTxn>(txn.facts.front()) ||
                                                         std::holds_alternative<AcquireLockTxn>(txn.facts.front()) ||
                                                         std::holds_alternative<ReleaseLockTxn>(txn.facts.front()));
    return may_change_locks ? count_changes_with_locks(txn.facts.front()) : txn.facts.size();
  }

  // --- locks
  // Null: the node was never locked. Valid until the next apply.
  const Lock* lock(std::string_view path) const;
  // Locks by path and holder: what an open session holds, and every one that was lost and has its lock-delay before it.
  std::vector<LockClaim> locks_held(SessionId id) const;
  std::vector<LockClaim> locks_lost(const LockClaim& after = {}, size_t count = SIZE_MAX) const;
  // Returns the first path after `after` whose lock the session holds. Valid until the next apply.
  std::optional<std::string_view> lock_held_after(SessionId id, std::string_view after) const;
  // All of them, by path. Valid until the next apply.
  const LockTable::Map& locks() const;
  size_t lock_count() const;  // of nodes that were ever locked

  // --- the keyspace of the etcd v3 API: a second state, in the same snapshots and the same digest
  const keys::Keyspace& keyspace() const;
  // For building the first state of a cell from etcd's files. REQUIRES: no transaction has been applied.
  keys::Keyspace& keyspace_to_fill();
  // Frees some of the versions that compactions have dropped, as each apply does. Call it regularly. Returns false if
  // the budget was not enough.
  bool sweep_keys(Budget& budget);
  // Compresses values that have become cold. Call it regularly, but not while a snapshot is being loaded. Returns false
  // if the budget was not enough.
  bool pack_keys(int64_t wall_ms, uint64_t state_bytes_max, const keys::PackingOptions& options, Budget& budget);
  // Call it before each transaction of a replay, to leave the compression for later as far as memory allows.
  void postpone_packing(uint64_t state_bytes_max);

  // --- figures
  uint64_t node_count() const;
  uint64_t ephemeral_count() const;
  uint64_t approximate_data_bytes() const;
  // What nodes, lists of rights, sessions, locks and the keyspace take in this process, about.
  uint64_t memory_bytes() const;
  // How limits and snapshots treat compressed values, which depends on the data format.
  keys::Measure measure() const;
  // The size of the state by that measure, which the memory and disk limits apply to.
  uint64_t counted_bytes() const;
  // The same, with the sizes of the etcd history.
  keys::Sizes counted_sizes() const;
  // What it takes besides for snapshots: the old forms that the present one has yet to emit, and the changes for the
  // next.
  uint64_t snapshot_memory_bytes() const;
  // Moves what the state consists of to new allocations, so that the allocator can give up pages that are mostly free.
  // It invalidates views as apply() does. Returns true at the end of a pass.
  struct DefragmentPosition {
    bool is_at_keys = false;
    std::string next;
  };
  bool defragment(DefragmentPosition* at, Budget& budget);

  // --- limits of subtrees. They are this replica's own, and count while it is the master; facts apply regardless.
  // Replaces them. REQUIRES: valid paths, each named once.
  void limit_subtrees(std::vector<SubtreeLimit> limits);
  // What the subtrees of the limit with this name hold; 0 if there is none.
  uint64_t subtree_bytes(std::string_view name) const;
  // Likewise for its key prefixes.
  uint64_t key_prefix_bytes(std::string_view name) const;

  // --- snapshots. A cursor emits the state exactly as it is when the cursor is made, chunk by chunk, while apply goes
  // on: a node that changes before its turn is emitted in its old form first. One cursor at a time.
  // REQUIRES for SnapshotScope::changed: knows_changes().
  std::unique_ptr<SnapshotCursor> begin_snapshot(SnapshotScope scope = SnapshotScope::whole);
  // The lowest version of the snapshot format that can hold the state (docs/internals/formats/snapshot.md).
  uint8_t snapshot_version() const;
  // Which nodes changed since the last whole snapshot began, or since that of the snapshot loaded, is known: they are
  // few enough.
  bool knows_changes() const;
  // Replaces the whole state, emptying it at once. Feed the chunks in order, then finish. On an error, or when the
  // loader dies unfinished, the state is that of a fresh cell. REQUIRES: no cursor and no evaluator is alive.
  class Loader;
  std::unique_ptr<Loader> begin_load();
  // Makes it the state of a fresh cell, and leaves it to the caller to free the former one. REQUIRES: as begin_load().
  void clear(Discarded& discarded);

 private:
  size_t count_changes_with_locks(const FactBody& fact) const;

  friend class Evaluator;
  friend class Scrub;
  friend class SnapshotCursor;
  friend class Tampering;
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

class SnapshotCursor {
 public:
  virtual ~SnapshotCursor() = default;
  // Appends about `size_hint` bytes to `out`; false when the snapshot is complete (out may still have received bytes).
  virtual bool next(size_t size_hint, Bytes* out) = 0;
  // What next() appended last; never of both.
  virtual SnapshotPart part() const = 0;
  // From now on next() leaves out the pieces of the keyspace whose names `is_stored` accepts. The caller must put the
  // bytes of the earlier piece with that name in their place.
  virtual void leave_out(std::function<bool(uint64_t name)> is_stored) = 0;
  // The name of the piece that next() has just appended as a whole, or left out. 0: it was no such piece.
  virtual uint64_t piece() const = 0;
  // True until next() has appended the last piece of the head.
  virtual bool is_in_head() const = 0;
  // The memory of old forms that next() has yet to append.
  virtual size_t held_bytes() const = 0;
  virtual uint64_t nodes_total() const = 0;
  virtual uint64_t nodes_emitted() const = 0;
  // After the last next(): what was emitted matches the digest. False: memory is damaged, and so is the snapshot.
  virtual bool intact() const { return true; }
};

class Service::Loader {
 public:
  virtual ~Loader() = default;
  virtual Result<> feed(BytesView chunk) = 0;  // chunks may be cut anywhere
  // Does a slice of the work of finish(), and returns true when little is left.
  virtual bool settle(Budget& budget) = 0;
  virtual Result<> finish() = 0;  // checks completeness and the digest
};

}  // namespace conclave::state
