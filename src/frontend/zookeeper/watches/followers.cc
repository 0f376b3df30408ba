#include "frontend/zookeeper/watches/followers.h"

#include "state/tree/path.h"

namespace conclave::frontend::zookeeper {

bool Followers::add(WatcherId connection, std::string_view path) {
  const auto [subtree, is_new] = subtrees_.try_emplace(connection, path);
  if (is_new) followers_[subtree->second].insert(connection);
  return is_new;
}

void Followers::remove(WatcherId connection) {
  const auto subtree = subtrees_.extract(connection);
  if (subtree.empty()) return;
  const auto followers = followers_.find(subtree.mapped());
  followers->second.erase(connection);
  if (followers->second.empty()) followers_.erase(followers);
}

std::map<WatcherId, ChangedPaths> Followers::concerned(const state::Applied& applied) const {
  std::map<WatcherId, ChangedPaths> out;
  const auto add_path = [&](std::string_view path, const state::Acl* acl) {
    for (std::string_view above = path;; above = state::parent_path(above)) {
      if (const auto found = followers_.find(above); found != followers_.end()) {
        for (const WatcherId connection : found->second) out[connection][path] = acl;
      }
      if (above == state::kRootPath) return;
    }
  };
  for (const state::OpOutcome& done : applied.outcome.ops) {
    if (done.kind == state::OpKind::set_acl) add_path(done.path, nullptr);  // fires no watch
  }
  for (const state::NodeEvent& event : applied.events) {
    if (event.kind != state::NodeEventKind::children_changed) add_path(event.path, event.acl.get());
  }
  return out;
}

}  // namespace conclave::frontend::zookeeper
