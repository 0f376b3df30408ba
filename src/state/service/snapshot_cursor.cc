#include "state/service/snapshot_cursor.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/assert.h"
#include "base/checksum.h"
#include "state/service/snapshot_format.h"
#include "state/tree/tree.h"

namespace conclave::state {

using snapshot::Record;

void snapshot::put_record(Record type, BytesView body, Bytes* out) {
  Encoder encoder(out);
  encoder.u8(static_cast<uint8_t>(type));
  encoder.bytes(body);
}

CopyOnUpdateCursor::CopyOnUpdateCursor(ServiceState* state, SnapshotScope scope)
    : state_(state),
      scope_(scope),
      turn_(state->tree.root()),
      nodes_total_(state->tree.node_count()),
      due_sum_(state->digest_sum - (takes_all() ? 0 : state->unchanged_sum)),
      header_(header()),
      tables_(std::in_place, *state, /*encodes=*/true),
      secret_(state->secret),
      membership_(state->membership),
      cell_record_(state->cell_record) {
  CONCLAVE_ASSERT(state->cursor == nullptr);
  CONCLAVE_ASSERT(!state->keyspace.is_applying() && state->partial == nullptr);
  ChangeSet& changes = state->changes;
  if (takes_all()) {
    mark_ = changes.begin_whole(state->tree, state->last_zxid);
    state->unchanged_sum = state->digest_sum;
  } else {
    mark_ = changes.begin_changed();
    changed_end_ = changes.nodes().size();
    Bytes since;
    Encoder(&since).fixed(changes.since().value);
    put_record(Record::changes, since, &pending_);
    pending_.append(changes.erased());
  }
  if (state->keyspace.is_open()) keys_.emplace(state->keyspace, state->measure(), xxh3_64(secret_));
  state->cursor = this;
}

CopyOnUpdateCursor::~CopyOnUpdateCursor() {
  if (state_ == nullptr) return;
  state_->cursor = nullptr;
  if (!takes_all()) state_->changes.end_changed();
}

void CopyOnUpdateCursor::before_change(Node* node) {
  if (!due(node)) return;
  absl::InlinedVector<Node*, 8> line;  // not by recursion: a path may be as deep as a request is long
  for (; node != nullptr && due(node); node = node->parent) line.push_back(node);
  for (; !line.empty(); line.pop_back()) emit(line.back());
}

void CopyOnUpdateCursor::before_erase(Node* node) {
  if (parent_ == node) parent_ = nullptr;
  if (last_ == node) last_ = nullptr;
  if (turn_ != node) return;
  Walk walk(node);
  walk.next();
  turn_ = walk.node();
}

Bytes CopyOnUpdateCursor::header() const {
  Bytes all(snapshot::kMagic);
  Bytes body;
  Encoder out(&body);
  out.fixed(state_->last_zxid.value);
  out.zigzag(state_->last_time_ms);
  out.varint(nodes_total_);
  out.varint(state_->sessions.size());
  out.varint(state_->acls.size());
  out.fixed(state_->digest());
  if (!takes_all()) out.boolean(true);
  put_record(Record::header, body, &all);
  return all;
}

void CopyOnUpdateCursor::emit_keys(size_t size, Bytes* out) {
  const bool more = keys_->next(size, [out](BytesView records) { put_record(Record::keys, records, out); }, is_stored_);
  piece_ = keys_->piece();
  if (more) return;
  if (!keys_->intact()) state_->note_damage("an etcd key does not match its digest (checksum)");
  keys_.reset();
}

void CopyOnUpdateCursor::emit_end() {
  intact_ = state_->damage.empty();
  Bytes body;
  Encoder(&body).varint(nodes_total_);
  put_record(Record::end, body, &pending_);
  stage_ = Stage::done;
}

void CopyOnUpdateCursor::emit_bytes(Record record, const Bytes& bytes) {
  if (bytes.empty()) return;
  Bytes body;
  Encoder(&body).bytes(bytes);
  put_record(record, body, &pending_);
}

void CopyOnUpdateCursor::emit(Node* node) {
  node->snapshot_mark = mark_ & ChangeSet::kMarkMax;
  ++nodes_emitted_;
  const size_t shared = move_path_to(node);
  emitted_sum_ += state_->reread(*node, path_);
  const std::string_view suffix = std::string_view(path_).substr(shared);
  char start[2 * kVarintBytesMax];
  char* end = put_varint(start, shared);
  end = put_varint(end, suffix.size());
  const std::string_view first(start, end);

  char fields[1 + 3 * sizeof(uint64_t) + 8 * kVarintBytesMax];
  const auto lifetime = static_cast<uint8_t>(node->lifetime());
  end = put_fixed(fields, static_cast<uint8_t>((lifetime & snapshot::kLowKinds) |
                                               (lifetime > snapshot::kLowKinds ? snapshot::kHighKinds : 0) |
                                               (node->data_is_null() ? snapshot::kNullData : 0)));
  end = put_varint(end, node->acl);
  end = put_fixed(end, node->czxid.value);
  end = put_fixed(end, node->mzxid.value);
  end = put_fixed(end, node->pzxid().value);
  end = put_zigzag(end, node->ctime_ms);
  end = put_zigzag(end, node->mtime_ms);
  end = put_zigzag(end, node->owner());
  end = put_varint(end, static_cast<uint64_t>(node->creates()));
  end = put_zigzag(end, node->version);
  end = put_zigzag(end, node->aversion);
  end = put_varint(end, node->data_size);
  const std::string_view second(fields, end);

  char head[1 + kVarintBytesMax];
  head[0] = static_cast<char>(Record::node);
  end = put_varint(head + 1, first.size() + suffix.size() + second.size() + node->data_size);
  pending_.append(head, end).append(first).append(suffix).append(second).append(node->data());
}

size_t CopyOnUpdateCursor::move_path_to(const Node* node) {
  const Node* before = std::exchange(last_, node);
  if (before != nullptr && node->parent == before) {
    const size_t shared = path_.size();
    if (before->parent != nullptr) path_.push_back('/');  // the path of the root has it already
    parent_ = before;
    name_at_ = path_.size();
    path_.append(node->name());
    return shared;
  }
  if (parent_ == nullptr || node->parent != parent_) {
    parent_ = node->parent;
    const std::string path = Tree::path_of(node);
    name_at_ = path.size() - node->name_size;
    const auto split = std::ranges::mismatch(path, path_);
    path_ = path;
    return static_cast<size_t>(split.in1 - path.begin());
  }
  const std::string_view name = node->name();
  const auto split = std::ranges::mismatch(name, std::string_view(path_).substr(name_at_));
  const auto shared = static_cast<size_t>(split.in1 - name.begin());
  path_.resize(name_at_ + shared);
  path_.append(name.substr(shared));
  return name_at_ + shared;
}

bool CopyOnUpdateCursor::emit_nodes(size_t size) {
  constexpr size_t kSkipBytes = 16;  // a node that is not due takes about the time of so many
  size_t skipped = 0;
  const auto visit = [&](Node* node) {
    node != nullptr&& due(node) ? emit(node) : static_cast<void>(skipped += kSkipBytes);
  };
  const auto has_room = [&] { return pending_.size() - fetched_ + skipped < std::max<size_t>(size, 1); };
  if (takes_all()) {
    Walk walk(turn_);  // the tree does not change in here
    for (; walk.node() != nullptr && has_room(); walk.next()) visit(walk.node());
    turn_ = walk.node();
    return turn_ == nullptr;
  }
  for (; changed_turn_ < changed_end_ && has_room(); ++changed_turn_) visit(state_->changes.nodes()[changed_turn_]);
  return changed_turn_ == changed_end_;
}

void CopyOnUpdateCursor::fetch(size_t size, Bytes* out) {
  const size_t take = std::min(std::max<size_t>(size, 1), pending_.size() - fetched_);
  out->append(pending_, fetched_, take);
  fetched_ += take;
  if (fetched_ >= pending_.size() / 2) {  // or what was fetched would pile up
    pending_.erase(0, fetched_);
    fetched_ = 0;
  }
}

bool CopyOnUpdateCursor::next(size_t size_hint, Bytes* out) {
  CONCLAVE_ASSERT(state_ != nullptr);
  if (stage_ == Stage::head) {
    out->append(std::exchange(header_, {}));
    tables_->read(TablesWalk::kLocks, size_hint, out);
    if (tables_->has_read(TablesWalk::kLocks)) stage_ = Stage::nodes;
    return true;
  }
  if (stage_ == Stage::nodes) {
    if (!emit_nodes(size_hint) || !pending_.empty()) {
      part_ = takes_all() ? SnapshotPart::nodes : SnapshotPart::rest;
      fetch(size_hint, out);
      return true;
    }
    part_ = SnapshotPart::rest;
    CONCLAVE_ASSERT(!takes_all() || nodes_emitted_ == nodes_total_);
    state_->check_sum(emitted_sum_, due_sum_);
    stage_ = Stage::tables;
  }
  if (stage_ == Stage::tables) {
    if (pending_.size() - fetched_ <= size_hint) tables_->read(TablesWalk::kTables, size_hint, &pending_);
    if (tables_->has_read(TablesWalk::kTables)) {
      emit_bytes(Record::secret, secret_);
      emit_bytes(Record::membership, membership_);
      emit_bytes(Record::cell, cell_record_);
      stage_ = Stage::keys;
    }
  }
  if (keys_ && stage_ == Stage::keys && pending_.empty()) {  // a piece shares its call with nothing else
    emit_keys(size_hint, out);
    if (keys_) return true;
  }
  if (stage_ == Stage::keys && !keys_) emit_end();
  fetch(size_hint, out);
  return stage_ != Stage::done || !pending_.empty();
}

}  // namespace conclave::state
