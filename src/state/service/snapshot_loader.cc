#include "state/service/snapshot_loader.h"

#include <algorithm>
#include <fmt/format.h>
#include <limits>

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
  rest_.clear();
  failure_ = "snapshot: " + std::move(message);
  return fail(ErrorKind::corrupt, failure_);
}

Result<> SnapshotLoader::feed(BytesView chunk) {
  if (!failure_.empty()) return fail(ErrorKind::corrupt, failure_);
  // First the record that the last chunk broke off, copying little more of this one than that takes.
  constexpr size_t kPieceBytes = 1024;
  while (!rest_.empty() && !chunk.empty()) {
    const BytesView piece = chunk.substr(0, kPieceBytes);
    rest_.append(piece);
    BytesView in = rest_;
    if (auto result = consume(&in); !result) return result;
    const bool completed = in.size() < rest_.size();
    chunk.remove_prefix(completed ? piece.size() - in.size() : piece.size());
    if (completed) rest_.clear();
  }
  if (auto result = consume(&chunk); !result) return result;
  rest_.append(chunk);
  return {};
}

Result<> SnapshotLoader::consume(BytesView* in) {
  if (!magic_seen_) {
    if (in->size() < snapshot::kMagic.size()) return {};
    if (!in->starts_with(snapshot::kMagic)) return reject("the magic number CVSTATE1 is missing");
    in->remove_prefix(snapshot::kMagic.size());
    magic_seen_ = true;
  }
  while (!in->empty()) {
    if (ended_) return reject("unexpected data after the end record");
    Decoder decoder(*in);
    const uint8_t type = decoder.u8();
    const uint64_t size = decoder.varint();
    if (!decoder.ok()) {
      if (in->size() >= 11) return reject("a record has a malformed length");
      return {};
    }
    if (size > snapshot::kRecordBytesMax)
      return reject(fmt::format("a record declares a length of {} bytes, which is above the limit", size));
    if (decoder.rest().size() < size) return {};
    const BytesView body = decoder.raw(size);
    *in = decoder.rest();
    if (auto result = take(static_cast<Record>(type), body); !result) return result;
  }
  return {};
}

Result<> SnapshotLoader::take(Record type, BytesView body) {
  if (!header_seen_ && type != Record::header) return reject("the header record is missing");
  if (place_of(type) < place_of(last_))
    return reject(
        fmt::format("record type {} must not follow type {}", static_cast<int>(type), static_cast<int>(last_)));
  last_ = type;
  Decoder in(body);
  Result<> result;
  switch (type) {
    case Record::header:
      result = take_header(in);
      break;
    case Record::acl:
      result = take_acl(in);
      break;
    case Record::session:
      result = take_session(in);
      break;
    case Record::node:
      result = take_node(in);
      break;
    case Record::changes:
      result = take_changes(in);
      break;
    case Record::erased:
      result = take_erased(body);
      break;
    case Record::lock:
      result = take_lock(in);
      break;
    case Record::calls:
      result = take_calls(in);
      break;
    case Record::secret:
      result = take_secret(in);
      break;
    case Record::membership:
      result = take_membership(in);
      break;
    case Record::cell:
      result = take_cell_record(in);
      break;
    case Record::keys:
      if (auto fed = keys_.feed(body); !fed) return reject(fed.error().message);
      break;
    case Record::end:
      result = take_end(in);
      break;
    default:
      return reject(fmt::format("unknown record type {}", static_cast<int>(type)));
  }
  return result;
}

Result<> SnapshotLoader::take_header(Decoder& in) {
  if (header_seen_) return reject("duplicate header");
  header_seen_ = true;
  zxid_ = Zxid(in.fixed<uint64_t>());
  time_ms_ = in.zigzag();
  nodes_expected_ = in.varint();
  sessions_expected_ = in.varint();
  acls_expected_ = in.varint();
  digest_expected_ = in.fixed<uint64_t>();
  continues_ = in.ok() && !in.rest().empty();
  if (continues_ && in.u8() != 1) in.fault();
  if (!in.done()) return reject("malformed header");
  return {};
}

Result<> SnapshotLoader::take_acl(Decoder& in) {
  const uint64_t id = in.varint();
  Acl acl(in.count(3));
  for (AclEntry& entry : acl) {
    const uint64_t permissions = in.varint();
    if (permissions > std::numeric_limits<uint32_t>::max()) in.fault();
    entry.permissions = static_cast<uint32_t>(permissions);
    entry.scheme = in.string();
    entry.id = in.string();
  }
  if (!in.done() || id == 0 || id > AclTable::kIdMax) return reject(fmt::format("malformed ACL {}", id));
  const auto here = static_cast<uint32_t>(id);
  if (!state_->acls.restore(here, acl)) return reject(fmt::format("ACL {} appears twice", id));
  acls_held_.push_back(here);
  return {};
}

Result<> SnapshotLoader::take_session(Decoder& in) {
  const SessionId id(in.fixed<int64_t>());
  const int64_t timeout_ms = in.zigzag();
  const BytesView password = in.bytes();
  if (password.size() != Password::kBytes) in.fault();
  const ReplicaId owner(in.u8());
  const bool caching = in.ok() && !in.rest().empty();
  if (caching && in.u8() != 1) in.fault();
  if (!in.done()) return reject(fmt::format("malformed session {:#x}", id.value));
  if (state_->sessions.find(id) != nullptr) return reject(fmt::format("session {:#x} appears twice", id.value));
  state_->sessions.open(id, timeout_ms, password, owner, caching);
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

  const uint8_t kind = in.u8();
  const uint64_t acl = in.varint();
  const Zxid czxid(in.fixed<uint64_t>());
  const Zxid mzxid(in.fixed<uint64_t>());
  const Zxid pzxid(in.fixed<uint64_t>());
  const int64_t ctime_ms = in.zigzag();
  const int64_t mtime_ms = in.zigzag();
  const int64_t owner = in.zigzag();
  const auto creates = static_cast<int64_t>(in.varint());
  const int64_t version = in.zigzag();
  const int64_t aversion = in.zigzag();
  const BytesView data = in.bytes();
  if (!in.done() || static_cast<int32_t>(version) != version || static_cast<int32_t>(aversion) != aversion ||
      creates < 0)
    return reject(fmt::format("node {} is malformed", path_));
  if (kind > (snapshot::kHighKinds | snapshot::kNullData | snapshot::kLowKinds))
    return reject(fmt::format("node {} has the unknown kind {}", path_, kind));

  const auto made = make_node(data, (kind & snapshot::kNullData) != 0);
  if (!made) return std::unexpected(made.error());
  Node* node = *made;
  last_node_ = node;
  node->czxid = czxid;
  node->mzxid = mzxid;
  node->ctime_ms = ctime_ms;
  node->mtime_ms = mtime_ms;
  node->version = static_cast<int32_t>(version);
  node->aversion = static_cast<int32_t>(aversion);
  if (pzxid != czxid || owner != 0 || creates != 0 || node->extension) {
    Extension& extension = node->extend();
    extension.pzxid = pzxid;
    extension.owner = owner;
    extension.creates = creates;
  }
  const uint8_t high = (kind & snapshot::kHighKinds) != 0 ? snapshot::kLowKinds + 1 : 0;
  node->set_lifetime(static_cast<Lifetime>((kind & snapshot::kLowKinds) + high));
  std::string outdated;
  if (node->lifetime() == Lifetime::ephemeral && state_->sessions.find(SessionId(owner)) == nullptr)
    outdated = fmt::format("ephemeral node {} belongs to session {:#x}, which is not open", path_, owner);
  const bool has_acl = acl <= AclTable::kIdMax && state_->acls.holds(static_cast<uint32_t>(acl));
  if (!has_acl) outdated = fmt::format("node {} refers to the unknown ACL {}", path_, acl);
  if (!outdated.empty() && (!continues_ || changing_ || acls_held_.empty())) return reject(std::move(outdated));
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
  if (data_is_null && !data.empty())
    return reject(fmt::format("node {} is marked as having null data but has {} bytes of data", path_, data.size()));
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
  if (!in.done() || !continues_ || changing_ || nodes_seen_ == 0)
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

Result<> SnapshotLoader::take_calls(Decoder& in) {
  const SessionId id(in.fixed<int64_t>());
  CallMarks marks;
  marks.highest = in.varint();
  marks.answered_below = in.varint();
  const size_t count = in.count(11);
  const auto malformed = [&] { return reject(fmt::format("session {:#x} has malformed cached replies", id.value)); };
  if (!in.ok() || marks.highest == 0 || marks.answered_below > marks.highest) return malformed();
  if (state_->sessions.find(id) == nullptr)
    return reject(fmt::format("there are cached replies for session {:#x}, which is not open", id.value));
  if (state_->calls.find(id) != nullptr)
    return reject(fmt::format("the cached replies of session {:#x} appear twice", id.value));
  state_->calls.restore(id, marks);
  uint64_t least = std::max<uint64_t>(1, marks.answered_below);  // of the numbers that may come next
  for (size_t i = 0; i < count; ++i) {
    const uint64_t number = in.varint();
    const Zxid zxid(in.fixed<uint64_t>());
    auto outcome = decode_outcome(in.bytes());
    if (!in.ok() || !outcome || number < least || number > marks.highest) return malformed();
    state_->calls.restore_reply(id, number, {zxid, std::move(*outcome)});
    least = number + 1;
  }
  // The last reply is always kept: the call itself cannot have acknowledged it.
  if (!in.done() || state_->calls.reply(id, marks.highest) == nullptr) return malformed();
  return {};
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
  if (continues_ != changing_) return reject("the section of incremental changes is missing from the snapshot");
  if (!outdated_.empty()) return reject(outdated_.begin()->second);
  const uint64_t nodes = in.varint();
  const uint64_t here = nodes_seen_ == 0 ? 0 : state_->tree.node_count();
  if (!in.done() || nodes != here || nodes != nodes_expected_)
    return reject(fmt::format("found {} nodes, expected {}", here, nodes_expected_));
  if (state_->sessions.size() != sessions_expected_)
    return reject(fmt::format("found {} sessions, expected {}", state_->sessions.size(), sessions_expected_));
  if (acls_held_.size() != acls_expected_)
    return reject(fmt::format("found {} ACLs, expected {}", acls_held_.size(), acls_expected_));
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
  if (!changing_) state_->changes.begin_whole(state_->tree, zxid_);
  Budget all = Budget::unlimited();
  settle(all);
  state_->unchanged_sum = state_->digest_sum - changed_sum_;
  state_->last_zxid = zxid_;
  state_->last_time_ms = state_->turned_back_ms = time_ms_;
  if (state_->digest() != digest_expected_)
    return reject(
        fmt::format("digest mismatch: recorded {:016x}, computed {:016x}", digest_expected_, state_->digest()));
  state_->meter.count_again(state_->tree);
  finished_ = true;
  return {};
}

}  // namespace conclave::state
