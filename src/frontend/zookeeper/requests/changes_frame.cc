#include "frontend/zookeeper/requests/changes_frame.h"

#include <deque>

#include "base/codec/frame.h"
#include "frontend/zookeeper/requests/translate.h"
#include "state/tree/path.h"
#include "wire/zookeeper/follow.h"

namespace conclave::frontend::zookeeper {

Bytes changes_frame(const ChangedPaths& changed, const state::Service& state, const state::Identities& who,
                    bool marks_ephemerals) {
  wire::ChangesEvent event;
  std::deque<state::Acl> acls;  // `event` points into them
  for (const auto& [path, last_acl] : changed) {
    const auto node = state.get(path, who);
    if (!node) {
      const bool was_readable = last_acl != nullptr && state.permitted(*last_acl, state::kRead, who);
      if (was_readable || state.get(state::parent_path(path), who)) {
        event.nodes.push_back({.path = path, .state = to_wire(node.error())});
      }
      continue;
    }
    const wire::Stat stat = marks_ephemerals ? stat_to_wire(node->stat, node->kind) : to_wire(node->stat);
    event.nodes.push_back({.path = path, .data = node->data, .stat = stat});
    for (const state::AclEntry& entry : acls.emplace_back(*state.acl(path, who))) {
      event.nodes.back().acl.push_back(
          {.permissions = static_cast<int32_t>(entry.permissions), .id = {.scheme = entry.scheme, .id = entry.id}});
    }
  }
  Bytes out;
  if (event.nodes.empty()) return out;
  FrameWriter frame(&out);
  wire::Writer writer(&out);
  writer.put(wire::ReplyHeader{.xid = wire::kXidChanges, .zxid = state.last_zxid()});
  writer.put(event);
  frame.finish();
  return out;
}

}  // namespace conclave::frontend::zookeeper
