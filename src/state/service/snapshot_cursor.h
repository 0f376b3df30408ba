// A snapshot in progress: emits the state as it was when the cursor was made, while the state keeps changing. Each node
// is emitted once, either in its turn or, if it is about to change before its turn, at once and in its old form, after
// those of its ancestors that are still due. A mark in the node tells whether it is done, so that memory holds the
// state once, plus the old forms not yet fetched. Private to state/service. Loop thread only.
//
// It emits all nodes, or only those that changed since a cursor emitted all (change_set.h): the writer then reuses the
// others from that snapshot.
//
// Invariants:
//   N1  A node is due (due()) until it is emitted, and never if it was born after the beginning.
//   N2  `turn_` is the next node in tree order, or null after the last; it is never a freed node.
//   N3  A node is emitted after its parent, unless the parent is reused.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/codec/codec.h"
#include "state/keys/snapshot/cursor.h"
#include "state/service/service_state.h"
#include "state/service/snapshot_format.h"

namespace conclave::state {

class CopyOnUpdateCursor final : public SnapshotCursor {
 public:
  // REQUIRES: no other cursor of `service_state`; it knows what changed, if that is asked for.
  CopyOnUpdateCursor(ServiceState* state, SnapshotScope scope);
  ~CopyOnUpdateCursor() override;

  bool next(size_t size_hint, Bytes* out) override;
  SnapshotPart part() const override { return part_; }
  void leave_out(std::function<bool(uint64_t)> is_stored) override { is_stored_ = std::move(is_stored); }
  uint64_t piece() const override { return piece_; }
  bool is_in_head() const override { return stage_ == Stage::head; }
  size_t held_bytes() const override { return pending_.size() - fetched_ + (tables_ ? tables_->held_bytes() : 0); }
  uint64_t nodes_total() const override { return nodes_total_; }
  uint64_t nodes_emitted() const override { return nodes_emitted_; }
  bool intact() const override { return intact_; }

  // The state is about to change `node` (C2), or to free it.
  void before_change(Node* node);
  void before_erase(Node* node);
  void on_moved(const Node* from, Node* to) {
    if (turn_ == from) turn_ = to;
    if (parent_ == from) parent_ = to;
    if (last_ == from) last_ = to;
  }
  // The state goes away first: nothing more can be emitted.
  void detach() {
    keys_.reset();
    tables_.reset();
    state_ = nullptr;
  }

 private:
  enum class Stage { head, nodes, tables, keys, done };

  bool due(const Node* node) const {
    return node->snapshot_mark < mark_ && (takes_all() || node->snapshot_mark > state_->changes.whole());
  }
  bool takes_all() const { return scope_ == SnapshotScope::whole; }
  void emit(Node* node);
  // Nodes in their turn, until `size` bytes are pending or as many were passed over. Returns true when none is left.
  bool emit_nodes(size_t size);
  void fetch(size_t size, Bytes* out);
  // Makes path_ that of `node`; how many of its first bytes stayed.
  size_t move_path_to(const Node* node);
  Bytes header() const;
  void emit_keys(size_t size, Bytes* out);
  void emit_end();
  void emit_bytes(snapshot::Record record, const Bytes& bytes);

  ServiceState* state_;
  const SnapshotScope scope_;
  uint32_t mark_;
  Node* turn_;               // of all nodes
  size_t changed_turn_ = 0;  // of those that changed: place in the set
  size_t changed_end_ = 0;
  Stage stage_ = Stage::head;
  SnapshotPart part_ = SnapshotPart::rest;
  uint64_t nodes_total_;
  uint64_t nodes_emitted_ = 0;
  uint64_t emitted_sum_ = 0;  // of their digests, ...
  uint64_t due_sum_;          // ... and what that has to come to
  bool intact_ = true;
  // Captured at the beginning.
  Bytes header_;
  std::optional<TablesWalk> tables_;
  Bytes secret_;
  Bytes membership_;
  Bytes cell_record_;
  std::optional<keys::Cursor> keys_;  // nothing: the keyspace is not open, or emitted
  std::function<bool(uint64_t)> is_stored_ = [](uint64_t /*name*/) { return false; };
  uint64_t piece_ = 0;
  // Records not yet fetched, the first `fetched_` bytes of which are gone already.
  Bytes pending_;
  size_t fetched_ = 0;
  // The last node record: its path, since paths are stored as differences, where its name begins in it, and its parent,
  // which most nodes share with the previous one. Null: unknown.
  std::string path_;
  size_t name_at_ = 0;
  const Node* parent_ = nullptr;
  const Node* last_ = nullptr;  // that record's node; null: none, or erased since
};

}  // namespace conclave::state
