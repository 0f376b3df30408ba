#include "admin/migrate/core/make_state.h"

#include <optional>
#include <string>
#include <vector>

#include "state/service/foreign/foreign_state.h"
#include "state/tree/path.h"
#include "state/tree/quota.h"
#include "wire/apache/session.h"

namespace conclave::migrate {
namespace {

constexpr uint64_t kTtlByte = 0xFF;  // the highest of the owner of a TTL node

state::Acl acl_of(BytesView bytes) {
  if (bytes.empty()) return {{state::kAllPermissions, "world", "anyone"}};
  state::Acl acl;
  for (const auto& [permissions, id] : wire::apache::Reader(bytes).get<std::vector<wire::apache::Acl>>()) {
    acl.push_back({static_cast<uint32_t>(permissions), std::string(id.scheme), std::string(id.id)});
  }
  return acl;
}

// What a quota has used, counted anew, as servers do after loading a snapshot.
Bytes use_of(const ApacheTree::Nodes& nodes, std::string_view subtree) {
  if (subtree == state::kRootPath) subtree = "";
  int64_t count = 0;
  int64_t bytes = 0;
  const Bytes below = std::string(subtree) + "/";
  const auto add = [&](const ApacheNode& node) {
    ++count;
    bytes += static_cast<int64_t>(node.data ? node.data->size() : 0);
  };
  if (const auto top = nodes.find(subtree); top != nodes.end()) add(top->second);
  for (auto node = nodes.lower_bound(below); node != nodes.end() && node->first.starts_with(below); ++node) {
    add(node->second);
  }
  state::QuotaFigures figures;
  figures.set_count(count);
  figures.set_bytes(bytes);
  return figures.text();
}

}  // namespace

Result<MadeState> make_state(const ApacheState& from, ReplicaId owner, state::Service& service, BytesView config_data,
                             const std::function<void()>& copied) {
  const ApacheTree& tree = from.tree;
  state::ForeignState state;
  for (const auto& [id, timeout_ms] : tree.sessions()) {
    state.add(id, timeout_ms, wire::apache::session_password(id), owner);
  }

  MadeState made;
  std::vector<std::optional<state::Acl>> acls;
  const state::ForeignNode config{.path = std::string(state::kConfigPath),
                                  .data = config_data,
                                  .acl = {{state::kRead, "world", "anyone"}},
                                  .aversion = -1};
  bool has_config = false;
  for (const auto& [path, node] : tree.nodes()) {
    if (node.acl >= acls.size()) acls.resize(node.acl + 1);
    auto& acl = acls[node.acl];
    if (!acl) acl = acl_of(tree.acl(node.acl));
    const auto& stat = node.stat;
    state::ForeignNode to{.path = path.empty() ? std::string(state::kRootPath) : path,
                          .data = node.data ? BytesView(*node.data) : BytesView(),
                          .data_is_null = !node.data,
                          .acl = *acl,
                          .czxid = stat.czxid,
                          .mzxid = stat.mzxid,
                          .pzxid = stat.pzxid,
                          .ctime_ms = stat.ctime_ms,
                          .mtime_ms = stat.mtime_ms,
                          .version = stat.version,
                          .aversion = stat.aversion,
                          // Past its end the counter is negative. A cell then makes no more numbered nodes.
                          .creates = stat.cversion < 0 ? INT32_MAX : stat.cversion};
    Bytes use;
    if (path == state::kConfigPath) {
      has_config = true;
      to = config;
      to.acl = *acl;
    } else if (const auto subtree = state::quota_stat_subtree(path)) {
      use = use_of(tree.nodes(), *subtree);
      to.data = use;
      to.data_is_null = false;
    } else if (stat.owner == wire::apache::kContainerOwner) {
      to.kind = state::NodeKind::container;
    } else if (tree.sessions().contains(SessionId(stat.owner))) {
      to.kind = state::NodeKind::ephemeral;
      to.owner = stat.owner;
    } else if (static_cast<uint64_t>(stat.owner) >> 56 == kTtlByte) {
      to.kind = state::NodeKind::ttl;
      to.owner = stat.owner & wire::apache::kTtlMsMax;
    } else if (stat.owner != 0) {
      ++made.abandoned;
      continue;
    }
    if (auto added = state.add(to); !added) return std::unexpected(added.error());
  }
  if (!has_config) {  // servers before 3.5
    if (auto added = state.add(config); !added) return std::unexpected(added.error());
  }
  if (copied) copied();
  if (auto moved = state.move_to(service, from.last_zxid, from.last_time_ms); !moved) {
    return std::unexpected(moved.error());
  }
  return made;
}

}  // namespace conclave::migrate
