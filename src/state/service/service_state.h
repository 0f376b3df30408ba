// The data of a Service and the small steps that keep its parts in agreement: tree, sessions, locks, replies, ACLs,
// quotas, digest and a possible snapshot in progress. Private to state/service. Loop thread only.
//
// Invariants (with those of service.h):
//   C1  digest_sum is the wrapping sum of the digests of all nodes.
//   C2  Every change of a node is announced to the snapshots first: the one in progress, and the next.
//   C3  containers, ttls, live_while_open, the sessions' ephemerals and quotas list exactly the nodes of those kinds.
//   C4  Every lock belongs to an existing node, and its holders are open sessions.
//   C5  Only open sessions have calls.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "absl/container/btree_set.h"
#include "state/keys/keyspace.h"
#include "state/keys/quotas/quotas.h"
#include "state/keys/upkeep/packer.h"
#include "state/keys/upkeep/scrub.h"
#include "state/lock/lock_table.h"
#include "state/service/acl/acl_rules.h"
#include "state/service/acl/acl_table.h"
#include "state/service/change_set.h"
#include "state/service/frozen/earlier_tree.h"
#include "state/service/frozen/frozen_node.h"
#include "state/service/kept_replies.h"
#include "state/service/service.h"
#include "state/service/subtree_meter.h"
#include "state/service/tables_walk.h"
#include "state/session/session_table.h"
#include "state/tree/quota.h"
#include "state/tree/tree.h"

namespace conclave::state {

class CopyOnUpdateCursor;

// The pass of a scrub (scrub/scrub.h). Between two passes all nodes count as visited.
struct ScrubPass {
  Node* turn = nullptr;  // the next node in tree order; null: between two passes
  bool mark = false;     // of the nodes that it has visited
  uint64_t sum = 0;      // of their digests

  bool has(const Node& node) const { return (node.scrub_mark != 0) == mark; }
  void add(Node* node) const { node->scrub_mark = mark ? 1 : 0; }
};

// A multi that is applied over several turns, and what readers see until it is complete.
struct PartialMulti {
  EarlierTree earlier;
  const FactBody* facts;
  Applied applied;  // with an outcome for each fact that is done
  uint64_t digest;
  uint64_t bytes_beside_keys;
  struct Ephemerals {
    size_t created = 0;
    absl::btree_set<std::string_view> deleted;
  };
  absl::btree_map<SessionId, Ephemerals> ephemerals = {};
  absl::btree_set<std::string_view> deleted_locks = {};  // They stay in their table until the end.
};

struct ServiceState final : AclFiles {
  static constexpr uint64_t kSessionBytes = 256;  // with its lease, and its connection aside

  ServiceState() { reset(); }

  Tree tree;
  SessionTable sessions;
  LockTable locks;
  KeptReplies calls;
  AclTable acls;
  QuotaIndex quotas;
  keys::Keyspace keyspace;
  absl::btree_set<std::string, std::less<>> containers;
  absl::btree_set<std::string, std::less<>> ttls;
  absl::btree_set<std::string, std::less<>> live_while_open;
  Bytes secret;       // of the cell; empty: none yet
  Bytes cell_record;  // empty: the cell is not finalized
  Bytes membership;   // payload of the last membership entry; empty: the founding one is in force
  Zxid last_zxid;
  int64_t last_time_ms = 0;
  int64_t turned_back_ms = 0;  // the stamp with which the clock of the cell last went back, or one since
  uint64_t digest_sum = 0;
  CopyOnUpdateCursor* cursor = nullptr;  // the snapshot under way, or null
  ChangeSet changes;                     // since a snapshot wrote all nodes
  SubtreeMeter meter;
  keys::Quotas key_quotas;
  mutable FrozenNodes frozen;
  uint64_t listed_bytes = 0;        // of memory, for the nodes in the lists of C3
  uint64_t unchanged_sum = 0;       // of the digests of the nodes that are not among `changes`, if those are known
  uint64_t bytes_before_sweep = 0;  // memory_bytes() when compacted keys were first left to free; 0: none are
  std::vector<TablesWalk*> walks;
  ScrubPass scrub;
  keys::Packer packer;
  keys::Scrub keys_scrub;                     // behind the nodes of a pass
  std::unique_ptr<TablesWalk> tables_scrub;   // behind the keys
  std::optional<keys::Verdict> keys_verdict;  // of the transaction that Service::prepare() has completed
  std::unique_ptr<PartialMulti> partial;
  Discarded garbage;
  std::string damage;  // the first that a check below has found

  uint64_t digest() const;
  uint64_t memory_bytes() const;
  keys::Measure measure() const;
  uint64_t counted_bytes() const;
  keys::Sizes counted_sizes() const;

  // The digest of a node, for which all of its data is read.
  uint64_t reread(const Node& node, std::string_view path);
  // Compares a sum of what reread() gave with the one that was kept.
  void check_sum(uint64_t read, uint64_t kept);
  void note_damage(std::string what);
  uint64_t digest_of(const Node& node) const;

  // A fresh cell: the root and ZooKeeper's own nodes with its ACLs, no session.
  void reset();
  // Nothing but a bare root that is not in the digest yet: the loader fills it.
  void reset_bare();
  // As reset(), but leaves it to the caller to free the former state.
  void reset(Discarded& discarded);

  // Enters the digests of a node into the sum, or takes them out. Take out, change, enter.
  void enter(const Node& node, uint64_t path_hash);
  void leave(const Node& node, uint64_t path_hash);
  // One of the two, when the other does not change.
  void enter_own(const Node& node, uint64_t path_hash);
  void leave_own(const Node& node, uint64_t path_hash);
  void enter_children(const Node& node, uint64_t path_hash);
  void leave_children(const Node& node, uint64_t path_hash);

  // Puts a node into, or takes it out of, the lists of its kind (C3).
  void list(const Node& node, std::string_view path);
  void unlist(const Node& node, std::string_view path);

  void forget_lock(std::string_view path);

  // Announces a change of `node` to the snapshots, or its end (C2).
  void before_change(Node* node);
  void before_erase(Node* node, std::string_view path);
  // Likewise for a row of a table, for example `&TablesWalk::locks`.
  template <class Key, class Given>
  void before_change(TableWalk<Key> TablesWalk::* table, const Given& key) {
    for (TablesWalk* const walk : walks) (walk->*table).before_change(Key(key));
  }
  uint32_t acquire_acl(const Acl& acl);
  void release_acl(uint32_t id);
  // Moves nodes to new allocations, from the path `*next` on. Returns true after the last one.
  bool defragment(std::string* next, Budget& budget);
  // Replaces data alone, outside any version: figures of quotas.
  void overwrite_data(Node* node, std::string_view path, BytesView data);

  // When its time to live begins, as seen at `now_ms`. A stamp that the clock has not come to yet is from before the
  // clock went back, so the node is at least as old as that.
  int64_t used_ms(const Node& node, int64_t now_ms) const;

  Stat stat_of(const Node& node) const;
  BytesView acl_file(std::string_view name) const override;
  const AclIndex* index_of(const Acl& acl) const override { return acls.index_of(acl); }

 private:
  void clear(Discarded& discarded);
  void add_to_sums(const Node& node, uint64_t digest) {
    digest_sum += digest;
    if (scrub.has(node)) scrub.sum += digest;
  }
};

// `of_nodes` includes the locks and the keyspace, and `of_sessions` the kept replies.
uint64_t state_digest(uint64_t of_nodes, uint64_t of_sessions, BytesView secret, BytesView cell_record, Zxid last_zxid,
                      int64_t last_time_ms);

// The fields of a node that its stat shows; `ephemeral_owner` as clients see it: 0 unless ephemeral.
int64_t shown_owner(const Node& node);

}  // namespace conclave::state
