#include "state/service/foreign/foreign_state.h"

#include <fmt/format.h>

#include "base/assert.h"
#include "state/service/service_state.h"
#include "state/service/snapshot_cursor.h"
#include "state/service/snapshot_loader.h"
#include "state/tree/node_digest.h"
#include "state/tree/path.h"

namespace conclave::state {
namespace {

constexpr size_t kCopyBytes = 1 << 20;

Result<> pass(SnapshotCursor& cursor, Service::Loader& loader) {
  for (bool more = true; more;) {
    Bytes piece;
    more = cursor.next(kCopyBytes, &piece);
    if (auto fed = loader.feed(piece); !fed) return fed;
  }
  return loader.finish();
}

}  // namespace

ForeignState::ForeignState() : state_(std::make_unique<ServiceState>()) {
  state_->reset_bare();
}
ForeignState::~ForeignState() = default;

void ForeignState::add(SessionId id, int64_t timeout_ms, BytesView password, ReplicaId owner) {
  state_->sessions.open(id, timeout_ms, password, owner);
}

Result<> ForeignState::add(const ForeignNode& from) {
  const auto refuse = [&](std::string_view why) {
    return fail(ErrorKind::invalid_argument, fmt::format("node {}: {}", from.path, why));
  };
  if (from.kind == NodeKind::ephemeral && state_->sessions.find(SessionId(from.owner)) == nullptr) {
    return refuse(fmt::format("the ephemeral node belongs to session {:#x}, which is not open", from.owner));
  }
  Node* node = state_->tree.root();
  if (from.path == kRootPath) {
    state_->tree.set_data(node, from.data, from.data_is_null);
    has_root_ = true;
  } else {
    const std::string_view name = name_of(from.path);
    Node* parent = from.path.starts_with('/') && has_root_ ? state_->tree.find(parent_path(from.path)) : nullptr;
    if (parent == nullptr) return refuse("the parent node is missing");
    if (name.empty()) return refuse("the znode's path ends in an empty name");
    if (name.size() > Tree::kNameBytesMax)
      return refuse(fmt::format("the node name is too long: {} bytes", name.size()));
    node = state_->tree.insert(parent, name, from.data, from.data_is_null);
    if (node == nullptr) return refuse("the znode appears twice");
  }
  node->czxid = from.czxid;
  node->mzxid = from.mzxid;
  node->ctime_ms = from.ctime_ms;
  node->mtime_ms = from.mtime_ms;
  node->version = from.version;
  node->aversion = from.aversion;
  if (from.pzxid != from.czxid || from.owner != 0 || from.creates != 0) {
    Extension& extension = node->extend();
    extension.pzxid = from.pzxid;
    extension.owner = from.owner;
    extension.creates = from.creates;
  }
  node->acl = state_->acls.acquire(from.acl);
  node->set_lifetime(static_cast<Lifetime>(from.kind));
  state_->list(*node, from.path);
  return {};
}

Result<> ForeignState::copy_from(Service& service) {
  const auto cursor = service.begin_snapshot();
  SnapshotLoader loader(state_.get());
  has_root_ = false;
  if (auto passed = pass(*cursor, loader); !passed) return passed;
  has_root_ = true;
  return {};
}

void ForeignState::for_each(const std::function<void(const ForeignNode&)>& visit) const {
  for (Walk walk(state_->tree.root()); walk.node() != nullptr; walk.next()) {
    const Node& node = *walk.node();
    visit({.path = Tree::path_of(&node),
           .data = node.data(),
           .data_is_null = node.data_is_null(),
           .acl = *state_->acls.get(node.acl),
           .kind = static_cast<NodeKind>(node.lifetime()),
           .owner = node.owner(),
           .czxid = node.czxid,
           .mzxid = node.mzxid,
           .pzxid = node.pzxid(),
           .ctime_ms = node.ctime_ms,
           .mtime_ms = node.mtime_ms,
           .version = node.version,
           .aversion = node.aversion,
           .creates = node.creates()});
  }
}

Result<> ForeignState::move_to(Service& service, Zxid last_zxid, int64_t last_time_ms) {
  CONCLAVE_ASSERT(has_root_);
  state_->digest_sum = 0;
  for (Walk walk(state_->tree.root()); walk.node() != nullptr; walk.next()) {
    state_->enter(*walk.node(), path_hash(Tree::path_of(walk.node())));
  }
  state_->last_zxid = last_zxid;
  state_->last_time_ms = state_->turned_back_ms = last_time_ms;

  CopyOnUpdateCursor cursor(state_.get(), SnapshotScope::whole);
  const auto loader = service.begin_load();
  return pass(cursor, *loader);
}

}  // namespace conclave::state
