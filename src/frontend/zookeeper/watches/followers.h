// The connections that follow a subtree (opcode `follow`), and which of them a transaction concerns. The cost of a
// transaction grows with the depth of its paths, not with the number of followers. Pure.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "frontend/zookeeper/watches/watch_manager.h"
#include "state/service/service.h"

namespace conclave::frontend::zookeeper {

// With the access list that the node had at its last event; null: only its access list was set.
using ChangedPaths = std::map<std::string_view, const state::Acl*>;

class Followers {
 public:
  // False: the connection follows a subtree already. REQUIRES: `path` is valid.
  bool add(WatcherId connection, std::string_view path);
  void remove(WatcherId connection);
  bool has(WatcherId connection) const { return subtrees_.contains(connection); }
  bool empty() const { return subtrees_.empty(); }

  // For each follower the nodes of its subtree that were created, deleted, or got other data or another access list.
  // The result points into `applied`.
  std::map<WatcherId, ChangedPaths> concerned(const state::Applied& applied) const;

 private:
  std::map<WatcherId, std::string> subtrees_;
  std::map<std::string, std::set<WatcherId>, std::less<>> followers_;
};

}  // namespace conclave::frontend::zookeeper
