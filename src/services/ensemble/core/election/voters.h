// Quorums of an ensemble: more than half of the voters. If they are in groups, more than half of the groups, each by
// more than half of its weight. While the list of servers changes, a quorum of both lists is needed. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <vector>

#include "wire/apache/quorum_config.h"

namespace conclave::ensemble {

struct Voters {
  std::vector<int64_t> all;
  std::vector<wire::apache::ServerGroup> groups;    // none: one server, one vote
  std::vector<wire::apache::ServerWeight> weights;  // of servers in groups; of all others it is 1
  std::vector<Voters> next;                         // of the list that is proposed, if one is

  static Voters of(const wire::apache::QuorumConfig& servers) {
    Voters voters{.all = {}, .groups = servers.groups, .weights = servers.weights, .next = {}};
    for (const auto& server : servers.members.servers) {
      if (!server.observer) voters.all.push_back(server.id);
    }
    return voters;
  }

  bool contains(int64_t server) const {
    return std::ranges::find(all, server) != all.end() ||
           std::ranges::any_of(next, [server](const Voters& later) { return later.contains(server); });
  }
  // The voters of all lists, each once.
  std::set<int64_t> everybody() const {
    std::set<int64_t> servers(all.begin(), all.end());
    for (const Voters& later : next) servers.merge(later.everybody());
    return servers;
  }
  // A server without weight may vote, and is never elected.
  int64_t weight(int64_t server) const {
    const auto given = std::ranges::find(weights, server, &wire::apache::ServerWeight::server);
    return groups.empty() || given == weights.end() ? 1 : given->weight;
  }

  // Do those for whom `agrees(server)` is true decide?
  template <class Agrees>
  bool decide(Agrees agrees) const {
    return decide_alone(agrees) &&
           std::ranges::all_of(next, [&agrees](const Voters& later) { return later.decide(agrees); });
  }

  // By this list.
  template <class Agrees>
  bool decide_alone(Agrees agrees) const {
    if (groups.empty()) return std::ranges::count_if(all, agrees) > std::ssize(all) / 2;
    int64_t with_weight = 0;
    int64_t agreeing = 0;
    for (const auto& group : groups) {
      int64_t total = 0;
      int64_t weight_for = 0;
      for (const int64_t server : group.servers) {
        total += weight(server);
        if (agrees(server)) weight_for += weight(server);
      }
      if (total == 0) continue;
      ++with_weight;
      agreeing += weight_for > total / 2;
    }
    return agreeing > with_weight / 2;
  }
};

}  // namespace conclave::ensemble
