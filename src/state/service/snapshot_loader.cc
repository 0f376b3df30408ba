#include "state/service/snapshot_loader.h"

#include <fmt/format.h>

#include "base/assert.h"
#include "base/crypto/secret.h"
#include "state/tree/node_digest.h"
#include "state/tree/path.h"
#include "state/txn/cell_record.h"

namespace conclave::state {

using snapshot::Record;

SnapshotLoader::SnapshotLoader(ServiceState* state) : state_(state), keys_(state->keyspace) {
  state_->reset_bare();
}

SnapshotLoader::~SnapshotLoader() {
  if (!finished_ && failure_.empty()) state_->reset();
}

std::unexpected<Error> SnapshotLoader::reject(std::string message) {
  state_->reset();
  failure_ = "snapshot: " + std::move(message);
  return fail(ErrorKind::corrupt, failure_);
}

Result<> SnapshotLoader::feed(BytesView chunk) {
  if (!failure_.empty()) return fail(ErrorKind::corrupt, failure_);
  const auto fed = records_.feed(chunk, [this](Record type, BytesView body) { return take(type, body); });
  return fed || !failure_.empty() ? fed : reject(fed.error().message);
}

Result<> SnapshotLoader::take(Record type, BytesView body) {
  Decoder in(body);
  switch (type) {
    case Record::header:
      return take_header(body);
    case Record::acl:
      return take_acl(body);
    case Record::session:
      return take_session(body);
    case Record::node:
      return take_node(in);
    case Record::changes:
      return take_changes(in);
    case Record::erased:
      return take_erased(body);
    case Record::lock:
      return take_lock(in);
    case Record::calls:
      return take_calls(body);
    case Record::secret:
      return take_secret(in);
    case Record::membership:
      return take_membership(in);
    case Record::cell:
      return take_cell_record(in);
    case Record::keys:
      return keys_.feed(body);
    case Record::end:
      return take_end(in);
  }
  return reject(fmt::format("unknown record type {}", static_cast<int>(type)));
}

Result<> SnapshotLoader::take_header(BytesView body) {
  const auto header = snapshot::decode_header(body);
  if (!header) return std::unexpected(header.error());
  header_ = *header;
  return {};
}

Result<> SnapshotLoader::take_acl(BytesView body) {
  const auto decoded = snapshot::decode_acl(body);
  if (!decoded) return std::unexpected(decoded.error());
  const auto& [id, acl] = *decoded;
  if (!state_->acls.restore(id, acl)) return reject(fmt::format("ACL {} appears twice", id));
  acls_held_.push_back(id);
  return {};
}

Result<> SnapshotLoader::take_session(BytesView body) {
  const auto decoded = snapshot::decode_session(body);
  if (!decoded) return std::unexpected(decoded.error());
  const auto& [id, session] = *decoded;
  if (state_->sessions.find(id) != nullptr) return reject(fmt::format("session {:#x} appears twice", id.value));
  state_->sessions.open(id, session.timeout_ms, session.password, session.owner, session.caching);
  return {};
}

Result<> SnapshotLoader::take_node(Decoder& in) {
  const uint64_t shared = in.varint();
  const BytesView suffix = in.bytes();
  if (!in.ok() || shared > path_.size()) return reject(fmt::format("malformed path after {}", path_));
  const bool has_same_parent = shared >= name_at_ && suffix.find('/') == BytesView::npos;
  const bool is_child = last_node_ != nullptr && shared == path_.size() && suffix.rfind('/') == 0;
  path_.resize(shared);
  path_.append(suffix);
  if (!path_.starts_with('/') || path_.starts_with("//")) return reject(fmt::format("'{}' is not a valid path", path_));
  if (!changing_ && (path_ == kRootPath) != (nodes_seen_ == 0))
    return reject(fmt::format("node {}: the root node must come first and appear only once", path_));
  if (is_child)
    parent_ = last_node_;
  else if (!has_same_parent)
    parent_ = state_->tree.find(parent_path(path_));

  const auto fields = snapshot::decode_node_fields(in, path_);
  if (!fields) return std::unexpected(fields.error());
  const auto made = make_node(fields->data, fields->has_null_data());
  if (!made) return std::unexpected(made.error());
  Node* node = *made;
  last_node_ = node;
  fields->copy_to(node);
  const int64_t owner = fields->owner;
  const uint64_t acl = fields->acl;
  std::string outdated;
  if (node->lifetime() == Lifetime::ephemeral && state_->sessions.find(SessionId(owner)) == nullptr)
    outdated = fmt::format("ephemeral node {} belongs to session {:#x}, which is not open", path_, owner);
  const bool has_acl = acl <= AclTable::kIdMax && state_->acls.holds(static_cast<uint32_t>(acl));
  if (!has_acl) outdated = fmt::format("node {} refers to the unknown ACL {}", path_, acl);
  if (!outdated.empty() && (!header_.continues || changing_ || acls_held_.empty())) return reject(std::move(outdated));
  node->acl = has_acl ? static_cast<uint32_t>(acl) : acls_held_.front();
  state_->acls.add_use(node->acl);
  state_->enter(*node, path_hash(path_));
  if (outdated.empty())
    state_->list(*node, path_);
  else
    outdated_.emplace(path_, std::move(outdated));
  if (changing_) state_->changes.born(node);
  ++nodes_seen_;
  name_at_ = path_.size() - node->name_size;
  return {};
}

Result<Node*> SnapshotLoader::make_node(BytesView data, bool data_is_null) {
  if (path_ == kRootPath && !changing_) {
    state_->tree.set_data(state_->tree.root(), data, data_is_null);
    return state_->tree.root();
  }
  Node* taken_over = changing_ ? state_->tree.find(path_) : nullptr;
  if (taken_over != nullptr) {
    if (taken_over->snapshot_mark > state_->changes.whole()) return reject(fmt::format("node {} appears twice", path_));
    withdraw(*taken_over, path_);
    state_->tree.set_data(taken_over, data, data_is_null);
    return taken_over;
  }
  const std::string_view name = name_of(path_);
  if (parent_ == nullptr) return reject(fmt::format("node {} comes before its parent in the snapshot", path_));
  if (name.empty()) return reject(fmt::format("the path of node {} ends in an empty name", path_));
  if (name.size() > Tree::kNameBytesMax) return reject(fmt::format("a node name is too long: {} bytes", name.size()));
  if (parent_ != open_parent_) {
    enter_parent();
    open_parent_ = parent_;
    open_parent_hash_ = path_hash(parent_path(path_));
    state_->leave_children(*parent_, open_parent_hash_);
  }
  Node* node = state_->tree.insert(parent_, name, data, data_is_null);
  if (node == nullptr) return reject(fmt::format("node {} appears twice", path_));
  if (changing_) enter_parent();
  return node;
}

void SnapshotLoader::enter_parent() {
  if (open_parent_ != nullptr) state_->enter_children(*std::exchange(open_parent_, nullptr), open_parent_hash_);
}

Result<> SnapshotLoader::take_changes(Decoder& in) {
  const Zxid since(in.fixed<uint64_t>());
  if (!in.done() || !header_.continues || changing_ || nodes_seen_ == 0)
    return reject("the section of incremental changes is at an invalid position in the snapshot");
  changing_ = true;
  enter_parent();
  state_->changes.begin_whole(state_->tree, since);
  path_.clear();
  name_at_ = 0;
  parent_ = last_node_ = nullptr;
  return {};
}

Result<> SnapshotLoader::take_erased(BytesView path) {
  Node* node = state_->tree.find(path);
  if (!changing_ || !path_.empty()) return reject(fmt::format("the record that deletes node {} is out of order", path));
  if (node == nullptr || node->parent == nullptr || node->child_count() != 0)
    return reject(fmt::format("node {} cannot be erased: it is missing, has children or is the root", path));
  withdraw(*node, std::string(path));
  state_->changes.before_erase(node, path);
  const uint64_t hash = path_hash(parent_path(path));
  Node* parent = node->parent;
  state_->leave_children(*parent, hash);
  state_->tree.erase(node);
  state_->enter_children(*parent, hash);
  return {};
}

void SnapshotLoader::withdraw(const Node& node, const std::string& path) {
  state_->leave(node, path_hash(path));
  if (outdated_.erase(path) == 0) state_->unlist(node, path);
  state_->acls.release(node.acl);
}

Result<> SnapshotLoader::take_lock(Decoder& in) {
  const std::string path = in.string();
  if (!in.ok()) return reject("malformed lock");
  auto lock = decode_lock(in.rest());
  if (!lock) return reject(fmt::format("node {}: {}", path, lock.error().message));
  if (state_->tree.find(path) == nullptr || path.empty())
    return reject(fmt::format("there is a lock on {}, but no such node", path));
  if (state_->locks.find(path) != nullptr) return reject(fmt::format("the lock on node {} appears twice", path));
  for (const LockPlace& place : lock->places()) {
    if (!place.lost && state_->sessions.find(place.holder.session) == nullptr)
      return reject(
          fmt::format("lock of {} is held by session {:#x}, which is not open", path, place.holder.session.value));
  }
  state_->locks.restore(path, std::move(*lock));
  return {};
}

Result<> SnapshotLoader::take_calls(BytesView body) {
  const auto id = snapshot::decode_calls(body, &state_->calls);
  if (!id) return std::unexpected(id.error());
  if (state_->sessions.find(*id) != nullptr) return {};
  return reject(fmt::format("there are cached replies for session {:#x}, which is not open", id->value));
}

Result<> SnapshotLoader::take_secret(Decoder& in) {
  if (!state_->secret.empty()) return reject("duplicate cell secret");
  state_->secret = in.string();
  if (!in.done() || state_->secret.size() != kCellSecretBytes) return reject("malformed secret");
  return {};
}

Result<> SnapshotLoader::take_cell_record(Decoder& in) {
  if (!state_->cell_record.empty()) return reject("duplicate cell record");
  state_->cell_record = in.string();
  if (!in.done() || !decode_cell_record(state_->cell_record)) return reject("malformed cell record");
  return {};
}

Result<> SnapshotLoader::take_membership(Decoder& in) {
  if (!state_->membership.empty()) return reject("duplicate membership");
  state_->membership = in.string();
  if (!in.done() || state_->membership.empty()) return reject("malformed membership");
  return {};
}

Result<> SnapshotLoader::take_end(Decoder& in) {
  if (header_.continues != changing_) return reject("the section of incremental changes is missing from the snapshot");
  if (!outdated_.empty()) return reject(outdated_.begin()->second);
  const uint64_t nodes = in.varint();
  const uint64_t here = nodes_seen_ == 0 ? 0 : state_->tree.node_count();
  if (!in.done() || nodes != here || nodes != header_.nodes)
    return reject(fmt::format("found {} nodes, expected {}", here, header_.nodes));
  if (state_->sessions.size() != header_.sessions)
    return reject(fmt::format("found {} sessions, expected {}", state_->sessions.size(), header_.sessions));
  if (acls_held_.size() != header_.acls)
    return reject(fmt::format("found {} ACLs, expected {}", acls_held_.size(), header_.acls));
  ended_ = true;
  return {};
}

bool SnapshotLoader::settle(Budget& budget) {
  if (!ended_ || !failure_.empty()) return true;
  const std::vector<Node*>& changed = state_->changes.nodes();
  for (; settled_ < changed.size(); ++settled_, budget.spend(cost::kUpdate)) {
    if (budget.is_spent()) return false;
    if (changed[settled_] != nullptr) changed_sum_ += state_->digest_of(*changed[settled_]);
  }
  // From here on only nodes hold the ACLs.
  for (; !acls_held_.empty(); acls_held_.pop_back(), budget.spend(cost::kStep)) {
    if (budget.is_spent()) return false;
    state_->acls.release(acls_held_.back());
  }
  return true;
}

Result<> SnapshotLoader::finish() {
  if (!failure_.empty()) return fail(ErrorKind::corrupt, failure_);
  CONCLAVE_ASSERT(!finished_);
  if (!ended_) return reject(fmt::format("the data is truncated after {} nodes", nodes_seen_));
  if (auto keys = keys_.finish(); !keys) return reject(keys.error().message);
  enter_parent();
  if (!changing_) state_->changes.begin_whole(state_->tree, header_.zxid);
  Budget all = Budget::unlimited();
  settle(all);
  state_->unchanged_sum = state_->digest_sum - changed_sum_;
  state_->last_zxid = header_.zxid;
  state_->last_time_ms = state_->turned_back_ms = header_.time_ms;
  if (state_->digest() != header_.digest)
    return reject(fmt::format("digest mismatch: recorded {:016x}, computed {:016x}", header_.digest, state_->digest()));
  state_->meter.count_again(state_->tree);
  finished_ = true;
  return {};
}

}  // namespace conclave::state
