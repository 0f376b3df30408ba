#include "admin/migrate/core/apache_tree.h"

#include <algorithm>
#include <utility>

#include "wire/apache/tree_digest.h"

namespace conclave::migrate {

using namespace wire::apache;

namespace {

// The path of the parent, the root's as it is here.
BytesView parent_of(BytesView path) {
  return path.substr(0, path.rfind('/'));
}

BytesView canonical(BytesView path) {
  return path == "/" ? BytesView() : path;
}

}  // namespace

void ApacheTree::add(const AclList& list) {
  snapshot_acls_[list.number] = acl_number(list.acl);
}

bool ApacheTree::add(const SnapshotNode& node) {
  const auto acl = snapshot_acls_.find(node.acl);
  if (acl == snapshot_acls_.end()) return false;
  insert(node.path,
         {.data = node.data ? std::optional(Bytes(*node.data)) : std::nullopt, .acl = acl->second, .stat = node.stat});
  return true;
}

uint32_t ApacheTree::acl_number(const std::vector<Acl>& acl) {
  if (acl.empty()) return 0;
  Bytes bytes;
  Writer(&bytes).put(acl);
  const auto [place, is_new] = acl_numbers_.emplace(bytes, static_cast<uint32_t>(acls_.size()));
  if (is_new) acls_.push_back(std::move(bytes));
  return place->second;
}

void ApacheTree::count(BytesView path, const ApacheNode& node, bool add) {
  const BytesView data = node.data ? BytesView(*node.data) : BytesView();
  uint64_t term = node_digest(path, data, node.stat);
  digests_[0] += add ? term : -term;
  if (std::ranges::any_of(path, [](char c) { return static_cast<uint8_t>(c) >= 0x80; })) {
    term = node_digest(ascii_path(path), data, node.stat);
  }
  digests_[1] += add ? term : -term;
}

void ApacheTree::insert(BytesView path, ApacheNode node) {
  if (const auto there = nodes_.find(path); there != nodes_.end()) erase(there);
  count(path, node, true);
  if (node.stat.owner != 0) owned_[node.stat.owner].emplace(path);
  nodes_.emplace(path, std::move(node));
}

void ApacheTree::erase(Nodes::iterator node) {
  count(node->first, node->second, false);
  if (const auto owned = owned_.find(node->second.stat.owner); owned != owned_.end()) {
    owned->second.erase(node->first);
    if (owned->second.empty()) owned_.erase(owned);
  }
  nodes_.erase(node);
}

void ApacheTree::create(OpCode type, const Create& create, const TransactionHeader& header) {
  const BytesView path = canonical(create.path);
  const auto parent = nodes_.find(parent_of(path));
  if (parent == nodes_.end()) return;  // a later transaction removed it
  const auto there = nodes_.find(path);
  if (there == nodes_.end()) {
    Stat stat{.czxid = header.zxid,
              .mzxid = header.zxid,
              .ctime_ms = header.time_ms,
              .mtime_ms = header.time_ms,
              .pzxid = header.zxid};
    if (create.ephemeral) stat.owner = header.session.value;
    if (type == OpCode::create_container) stat.owner = kContainerOwner;
    if (type == OpCode::create_ttl) stat.owner = kTtlOwner | create.ttl_ms;
    insert(path, {.data = create.data ? std::optional(Bytes(*create.data)) : std::nullopt,
                  .acl = acl_number(create.acl),
                  .stat = stat});
  } else {
    there->second.acl = acl_number(create.acl);
    if (type != OpCode::create) return;
  }

  Stat& stat = parent->second.stat;
  const int32_t cversion = create.parent_cversion == -1 ? stat.cversion + 1 : create.parent_cversion;
  if (cversion <= stat.cversion) return;
  count(parent->first, parent->second, false);
  stat.cversion = cversion;
  stat.pzxid = header.zxid;
  count(parent->first, parent->second, true);
}

void ApacheTree::remove(BytesView path, Zxid zxid) {
  path = canonical(path);
  if (const auto node = nodes_.find(path); node != nodes_.end() && !path.empty()) erase(node);
  const auto parent = nodes_.find(parent_of(path));
  if (parent == nodes_.end() || parent->second.stat.pzxid >= zxid) return;
  count(parent->first, parent->second, false);
  parent->second.stat.pzxid = zxid;
  count(parent->first, parent->second, true);
}

void ApacheTree::change(const SetData& set, const TransactionHeader& header) {
  const auto node = nodes_.find(canonical(set.path));
  if (node == nodes_.end()) return;
  count(node->first, node->second, false);
  node->second.data = set.data ? std::optional(Bytes(*set.data)) : std::nullopt;
  node->second.stat.version = set.version;
  node->second.stat.mzxid = header.zxid;
  node->second.stat.mtime_ms = header.time_ms;
  count(node->first, node->second, true);
}

void ApacheTree::close(const CloseSession& close, const TransactionHeader& header) {
  sessions_.erase(header.session);
  for (const BytesView path : close.deleted.value_or(std::vector<BytesView>())) remove(path, header.zxid);
  const auto owned = owned_.find(header.session.value);
  if (owned == owned_.end()) return;
  const auto paths = owned->second;  // a copy: remove() takes them out
  for (const Bytes& path : paths) remove(path, header.zxid);
}

template <class Body>
void ApacheTree::apply(OpCode type, const Body& body, const TransactionHeader& header) {
  if constexpr (std::is_same_v<Body, Create>) {
    create(type, body, header);
  } else if constexpr (std::is_same_v<Body, Delete>) {
    remove(body.path, header.zxid);
  } else if constexpr (std::is_same_v<Body, SetData>) {
    change(body, header);
  } else if constexpr (std::is_same_v<Body, SetAcl>) {
    const auto node = nodes_.find(canonical(body.path));
    if (node == nodes_.end()) return;
    count(node->first, node->second, false);
    node->second.acl = acl_number(body.acl);
    node->second.stat.aversion = body.version;
    count(node->first, node->second, true);
  } else if constexpr (std::is_same_v<Body, CreateSession>) {
    sessions_[header.session] = body.timeout_ms;
  } else if constexpr (std::is_same_v<Body, CloseSession>) {
    close(body, header);
  } else if constexpr (std::is_same_v<Body, Multi>) {
    if (std::ranges::any_of(body.parts, [](const MultiPart& part) { return part.type == OpCode::error; })) return;
    for (const MultiPart& part : body.parts) {
      std::visit([&](const auto& of_part) { apply(part.type, of_part, header); }, part.body);
    }
  }
}

void ApacheTree::drop(BytesView path) {
  if (const auto node = nodes_.find(canonical(path)); node != nodes_.end()) erase(node);
}

void ApacheTree::apply(const Transaction& transaction) {
  std::visit([&](const auto& body) { apply(transaction.header.type, body, transaction.header); }, transaction.body);
}

}  // namespace conclave::migrate
