#include "state/service/service_state.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/assert.h"
#include "base/checksum.h"
#include "base/plant.h"
#include "base/printing/json.h"
#include "state/service/snapshot_cursor.h"
#include "state/tree/node_digest.h"
#include "state/tree/path.h"
#include "state/txn/cell_record.h"

namespace conclave::state {
namespace {

// Its place in the list of its kind, and its extension.
uint64_t listed_bytes_of(const Node& node, std::string_view path) {
  constexpr uint64_t kPlaceBytes = 128;
  const Lifetime lifetime = node.lifetime();
  const bool stays = lifetime == Lifetime::persistent || lifetime == Lifetime::file || lifetime == Lifetime::directory;
  return stays ? 0 : kPlaceBytes + path.size();
}

}  // namespace

uint64_t ServiceState::memory_bytes() const {
  // The master still counts a multi that is applied in part as proposed growth.
  if (partial != nullptr) return partial->bytes_beside_keys + keyspace.memory_bytes();
  return tree.memory_bytes() + listed_bytes + acls.memory_bytes() + locks.memory_bytes() + calls.memory_bytes() +
         sessions.size() * kSessionBytes + keyspace.memory_bytes();
}

keys::Measure ServiceState::measure() const {
  return data_format_of(cell_record) >= DataFormat::v4 ? keys::Measure::packed : keys::Measure::plain;
}

keys::Sizes ServiceState::counted_sizes() const {
  keys::Sizes sizes = keyspace.sizes(measure());
  sizes.total += memory_bytes() - keyspace.memory_bytes();
  return sizes;
}

uint64_t ServiceState::counted_bytes() const {
  return memory_bytes() + (measure() == keys::Measure::packed ? 0 : keyspace.plain_bytes() - keyspace.memory_bytes());
}

uint64_t state_digest(uint64_t of_nodes, uint64_t of_sessions, BytesView secret, BytesView cell_record, Zxid last_zxid,
                      int64_t last_time_ms) {
  const uint64_t secret_digest = secret.empty() ? 0 : xxh3_64(secret, /*seed=*/0x5EC4E7);
  const uint64_t record_digest = cell_record.empty() ? 0 : xxh3_64(cell_record, /*seed=*/0xCE11);
  const uint64_t words[] = {of_nodes, of_sessions + secret_digest + record_digest, last_zxid.value,
                            static_cast<uint64_t>(last_time_ms)};
  return xxh3_64({reinterpret_cast<const char*>(words), sizeof(words)});
}

uint64_t ServiceState::digest() const {
  if (partial != nullptr) return partial->digest;
  return state_digest(digest_sum + locks.digest() + keyspace.digest(), sessions.digest() + calls.digest(), secret,
                      cell_record, last_zxid, last_time_ms);
}

uint64_t ServiceState::digest_of(const Node& node) const {
  const uint64_t hash = path_hash(Tree::path_of(&node));
  return own_digest(node, hash, acls.hash(node.acl)) + children_digest(node, hash);
}

void ServiceState::note_damage(std::string what) {
  if (damage.empty()) damage = std::move(what);
}

uint64_t ServiceState::reread(const Node& node, std::string_view path) {
  const uint64_t hash = path_hash(path);
  const bool has_acl = acls.holds(node.acl);
  if (!has_acl || !data_is_intact(node, hash)) {
    note_damage(fmt::format("the node {} does not match its digest", json_string(path)));
  }
  return own_digest(node, hash, has_acl ? acls.hash(node.acl) : 0) + children_digest(node, hash);
}

void ServiceState::check_sum(uint64_t read, uint64_t kept) {
  if (read != kept) note_damage("the znodes in memory do not match their digest (checksum)");
}

void ServiceState::reset_bare() {
  Discarded discarded;
  clear(discarded);
}

void ServiceState::clear(Discarded& discarded) {
  CONCLAVE_ASSERT(cursor == nullptr);
  tables_scrub.reset();
  keys_verdict.reset();
  if (partial != nullptr) std::exchange(partial, nullptr)->earlier.discard(discarded);
  changes.forget();
  frozen.clear();
  tree.clear(discarded);
  sessions.clear(discarded);
  locks.clear(discarded);
  calls.clear(discarded);
  acls.clear(discarded);
  quotas.clear();
  keyspace.clear(discarded);
  for (auto* const paths : {&containers, &ttls, &live_while_open}) discarded.take(*paths);
  secret.clear();
  cell_record.clear();
  membership.clear();
  last_zxid = Zxid();
  last_time_ms = 0;
  turned_back_ms = 0;
  digest_sum = 0;
  listed_bytes = 0;
  scrub = {};
  packer = {};
  keys_scrub = {};
  damage.clear();
}

void ServiceState::reset() {
  Discarded discarded;
  reset(discarded);
}

void ServiceState::reset(Discarded& discarded) {
  clear(discarded);
  tree.root()->acl = acls.acquire(open_acl());
  Node* zookeeper = tree.insert(tree.root(), name_of(kZooKeeperPath));
  zookeeper->acl = acls.acquire(open_acl());
  Node* config = tree.insert(zookeeper, name_of(kConfigPath));
  config->acl = acls.acquire(read_only_acl());
  config->aversion = -1;  // as ZooKeeper shows it (DataTree.addConfigNode)
  Node* quota = tree.insert(zookeeper, name_of(kQuotaPath));
  quota->acl = acls.acquire(open_acl());
  for (Walk walk(tree.root()); walk.node() != nullptr; walk.next())
    enter(*walk.node(), path_hash(Tree::path_of(walk.node())));
  meter.count_again(tree);
}

void ServiceState::enter(const Node& node, uint64_t hash) {
  enter_own(node, hash);
  enter_children(node, hash);
}
void ServiceState::leave(const Node& node, uint64_t hash) {
  leave_own(node, hash);
  leave_children(node, hash);
}
void ServiceState::enter_own(const Node& node, uint64_t hash) {
  add_to_sums(node, own_digest(node, hash, acls.hash(node.acl)));
}
void ServiceState::leave_own(const Node& node, uint64_t hash) {
  add_to_sums(node, 0 - own_digest(node, hash, acls.hash(node.acl)));
}
void ServiceState::enter_children(const Node& node, uint64_t hash) {
  add_to_sums(node, children_digest(node, hash));
}
void ServiceState::leave_children(const Node& node, uint64_t hash) {
  add_to_sums(node, 0 - children_digest(node, hash));
}

void ServiceState::list(const Node& node, std::string_view path) {
  switch (node.lifetime()) {
    case Lifetime::persistent:
    case Lifetime::file:
    case Lifetime::directory:
      break;
    case Lifetime::open_file:
    case Lifetime::open_directory:
      live_while_open.emplace(path);
      break;
    case Lifetime::ephemeral:
      sessions.add_ephemeral(SessionId(node.owner()), path);
      if (partial != nullptr) ++partial->ephemerals[SessionId(node.owner())].created;
      break;
    case Lifetime::container:
      containers.emplace(path);
      break;
    case Lifetime::ttl:
      ttls.emplace(path);
      break;
  }
  listed_bytes += listed_bytes_of(node, path);
  quotas.on_created(path);
}

void ServiceState::unlist(const Node& node, std::string_view path) {
  switch (node.lifetime()) {
    case Lifetime::persistent:
    case Lifetime::file:
    case Lifetime::directory:
      break;
    case Lifetime::open_file:
    case Lifetime::open_directory:
      live_while_open.erase(live_while_open.find(path));
      break;
    case Lifetime::ephemeral:
      sessions.remove_ephemeral(SessionId(node.owner()), path);
      if (partial != nullptr && partial->earlier.is_new(node)) {
        --partial->ephemerals[SessionId(node.owner())].created;
      } else if (partial != nullptr) {
        partial->ephemerals[SessionId(node.owner())].deleted.insert(path);
      }
      break;
    case Lifetime::container:
      containers.erase(containers.find(path));
      break;
    case Lifetime::ttl:
      ttls.erase(ttls.find(path));
      break;
  }
  listed_bytes -= listed_bytes_of(node, path);
  quotas.on_deleted(path);
  if (partial == nullptr) return forget_lock(path);
  if (locks.find(path) != nullptr) partial->deleted_locks.insert(path);
}

void ServiceState::forget_lock(std::string_view path) {
  if (!walks.empty() && locks.find(path) != nullptr) before_change(&TablesWalk::locks, path);
  locks.forget(path);
}

void ServiceState::before_change(Node* node) {
  if (cursor != nullptr && !CONCLAVE_PLANT(snapshot_not_frozen)) cursor->before_change(node);
  if (!changes.is_unchanged(*node) || CONCLAVE_PLANT(change_not_noted)) return;
  unchanged_sum -= digest_of(*node);
  changes.before_change(node);
}

void ServiceState::before_erase(Node* node, std::string_view path) {
  before_change(node);
  if (cursor != nullptr) cursor->before_erase(node);
  changes.before_erase(node, path);
  if (!frozen.empty()) frozen.before_erase(*node);
  if (partial != nullptr) partial->earlier.before_erase(*node);
  if (scrub.turn != node) return;
  Walk walk(node);
  walk.next();
  scrub.turn = walk.node();
}

uint32_t ServiceState::acquire_acl(const Acl& acl) {
  const uint32_t id = acls.acquire(acl);
  for (TablesWalk* const walk : walks) {
    if (acls.uses(id) == 1) walk->acls.after_insert(id);
  }
  return id;
}

void ServiceState::release_acl(uint32_t id) {
  if (!walks.empty() && acls.uses(id) == 1) before_change(&TablesWalk::acls, id);
  acls.release(id);
}

bool ServiceState::defragment(std::string* next, Budget& budget) {
  constexpr size_t kChildrenMax = 64;  // each has to learn the new address
  if (partial != nullptr) return budget.spend(static_cast<size_t>(std::max<int64_t>(budget.left(), 0))), false;
  for (Walk walk(tree.first_from(*next)); walk.node() != nullptr;) {
    Node* const node = walk.node();
    if (budget.is_spent()) return *next = Tree::path_of(node), false;
    budget.spend(cost::kUpdate * (1 + std::min(node->child_count(), kChildrenMax) / 4) + node->data_size);
    tree.move_data(node);
    if (node->parent != nullptr && node->child_count() <= kChildrenMax && !frozen.has(*node)) {
      Node* const moved = tree.move(node);
      changes.on_moved(node, moved);
      if (cursor != nullptr) cursor->on_moved(node, moved);
      if (scrub.turn == node) scrub.turn = moved;
      walk.on_moved(moved);
    }
    walk.next();
  }
  return true;
}

void ServiceState::overwrite_data(Node* node, std::string_view path, BytesView data) {
  before_change(node);
  const uint64_t hash = path_hash(path);
  leave_own(*node, hash);
  if (!frozen.empty()) frozen.before_data_changes(*node);
  if (partial != nullptr) partial->earlier.before_data_changes(*node);
  meter.charge(path, static_cast<int64_t>(data.size()) - node->data_size);
  tree.set_data(node, data);
  enter_own(*node, hash);
}

int64_t ServiceState::used_ms(const Node& node, int64_t now_ms) const {
  return node.mtime_ms > std::max(last_time_ms, now_ms) ? turned_back_ms : node.mtime_ms;
}

BytesView ServiceState::acl_file(std::string_view name) const {
  if (partial != nullptr) {
    const auto file =
        name.contains('/') ? std::nullopt : partial->earlier.find(fmt::format("{}/{}", kAclDirectory, name));
    return file ? file->data() : BytesView();
  }
  const Node* directory = tree.find(kAclDirectory);
  const Node* file = directory != nullptr ? tree.find_child(directory, name) : nullptr;
  return file != nullptr ? file->data() : BytesView();
}

int64_t shown_owner(const Node& node) {
  return node.lifetime() == Lifetime::ephemeral ? node.owner() : 0;
}

Stat ServiceState::stat_of(const Node& node) const {
  return {.czxid = node.czxid,
          .mzxid = node.mzxid,
          .ctime_ms = node.ctime_ms,
          .mtime_ms = node.mtime_ms,
          .version = node.version,
          .cversion = node.cversion(),
          .aversion = node.aversion,
          .ephemeral_owner = shown_owner(node),
          .data_length = static_cast<int32_t>(node.data_size),
          .num_children = static_cast<int32_t>(node.child_count()),
          .pzxid = node.pzxid()};
}

}  // namespace conclave::state
