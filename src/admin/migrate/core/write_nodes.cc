#include "admin/migrate/core/write_nodes.h"

#include <algorithm>
#include <map>
#include <optional>
#include <vector>

#include "state/tree/path.h"

namespace conclave::migrate {

using namespace wire::apache;

namespace {

int64_t owner_of(const state::ForeignNode& node) {
  if (node.kind == state::NodeKind::container) return kContainerOwner;
  return node.kind == state::NodeKind::ttl ? kTtlOwner | node.owner : node.owner;
}

}  // namespace

WrittenState write_nodes(const state::ForeignState& state, SnapshotWriter* writer, const std::function<void()>& flush) {
  const auto goes = [](const state::ForeignNode& node) {
    return state::lives_while_open(node.kind) || node.kind == state::NodeKind::ephemeral;
  };
  std::map<state::Acl, int64_t> numbers;
  state.for_each([&](const state::ForeignNode& node) {
    if (!goes(node)) numbers.emplace(node.acl, static_cast<int64_t>(numbers.size()) + 1);
  });
  std::vector<AclList> lists;
  for (const auto& [acl, number] : numbers) {
    AclList& list = lists.emplace_back(AclList{.number = number, .acl = {}});
    for (const auto& entry : acl) {
      list.acl.push_back({static_cast<int32_t>(entry.permissions), {entry.scheme, entry.id}});
    }
  }

  writer->begin({}, lists);
  WrittenState written;
  state.for_each([&](const state::ForeignNode& node) {
    if (goes(node)) {
      ++written.left_out;
      return;
    }
    ++written.nodes;
    written.longest_data = std::max<uint64_t>(written.longest_data, node.data.size());
    if (std::ranges::any_of(node.acl, [](const auto& entry) { return entry.scheme == "aclfile"; })) {
      ++written.lock_service_acls;
    }
    if (std::ranges::any_of(node.acl,
                            [](const auto& entry) { return entry.scheme == "ip" && entry.id.contains(':'); })) {
      ++written.ipv6_acls;
    }
    // The cell's list of members means nothing to ZooKeeper, which writes its own into this node.
    const BytesView data = node.path == state::kConfigPath ? BytesView("") : node.data;
    writer->add({.path = node.path == state::kRootPath ? BytesView() : BytesView(node.path),
                 .data = node.data_is_null ? std::nullopt : std::optional(data),
                 .acl = numbers.at(node.acl),
                 .stat = {.czxid = node.czxid,
                          .mzxid = node.mzxid,
                          .ctime_ms = node.ctime_ms,
                          .mtime_ms = node.mtime_ms,
                          .version = node.version,
                          .cversion = static_cast<int32_t>(std::min<int64_t>(node.creates, INT32_MAX)),
                          .aversion = node.aversion,
                          .owner = owner_of(node),
                          .pzxid = node.pzxid}});
    flush();
  });
  writer->finish({});
  return written;
}

}  // namespace conclave::migrate
