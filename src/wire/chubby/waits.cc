#include "wire/chubby/waits.h"

#include <algorithm>
#include <deque>
#include <fmt/format.h>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <unordered_map>
#include <utility>

namespace conclave::wire::chubby {
namespace {

constexpr size_t kTextBytesMax = 1'000;

// A waiter stands before a hurdle: sessions that all have to go first. Many may stand before the same one, so the graph
// of sessions and hurdles has no more edges than there are places. Nodes are numbered.
class Graph {
 public:
  explicit Graph(const std::vector<WaitLine>& lines) {
    for (const WaitLine& line : lines) add(line);
    find_groups();
  }

  struct Standing {
    size_t session = 0;
    size_t hurdle = 0;
    uint64_t gives_way = 0;
  };
  const std::vector<Standing>& waits() const { return waits_; }
  size_t group(size_t node) const { return groups_[node]; }
  SessionId session(size_t node) const { return nodes_[node].session; }
  // Does the session wait for itself by this, over whomever?
  bool in_cycle(const Standing& wait) const { return groups_[wait.session] == groups_[wait.hurdle]; }
  // One of the shortest cycles that begin with one of these waits of one session. REQUIRES: all are in cycles.
  WaitCycle cycle_from(const std::vector<Standing>& waits) const;

 private:
  struct Node {
    SessionId session;                  // of a session
    const std::string* path = nullptr;  // of a hurdle
    std::vector<size_t> next;
  };

  void add(const WaitLine& line);
  size_t add_hurdle(const std::string& path) {
    nodes_.push_back({.session = {}, .path = &path, .next = {}});
    return nodes_.size() - 1;
  }
  size_t node_of(SessionId session) {
    const auto [at, fresh] = sessions_.try_emplace(session, nodes_.size());
    if (fresh) nodes_.push_back({.session = session, .path = nullptr, .next = {}});
    return at->second;
  }
  void find_groups();

  std::vector<Node> nodes_;
  std::unordered_map<SessionId, size_t> sessions_;
  std::vector<Standing> waits_;
  std::vector<size_t> groups_;  // of each node: which are reached from each other
};

// A session waits for the holders of the lock. Only if these would allow it does it wait for others in the queue: a
// reader for the writer before it, and any session for those that are about to take a free lock.
void Graph::add(const WaitLine& line) {
  const size_t held = add_hurdle(line.path);
  bool by_writer = false;
  for (const WaitPlace& holder : line.holders) {
    if (holder.lost) continue;
    by_writer = by_writer || !holder.shared;
    const size_t session = node_of(holder.session);  // which moves the nodes
    nodes_[held].next.push_back(session);
  }
  const bool by_nobody = nodes_[held].next.empty();
  std::optional<size_t> writer;  // the last one in the line so far
  std::vector<size_t> readers;   // behind it
  for (const WaitPlace& waiter : line.waiters) {
    if (waiter.stands_by) continue;
    const size_t session = node_of(waiter.session);
    std::vector<size_t> before;
    if (waiter.shared ? by_writer : !by_nobody) {
      waits_.push_back({.session = session, .hurdle = held, .gives_way = waiter.gives_way});
    } else {
      if (!waiter.shared) before = readers;
      if (writer) before.push_back(*writer);
    }
    std::erase(before, session);  // that a session waits behind itself is no harm
    if (!before.empty()) {
      const size_t hurdle = add_hurdle(line.path);
      nodes_[hurdle].next = std::move(before);
      waits_.push_back({.session = session, .hurdle = hurdle, .gives_way = waiter.gives_way});
    }
    if (waiter.shared) {
      readers.push_back(session);
    } else {
      writer = session;
      readers.clear();
    }
  }
}

// Kosaraju's: who is reached backwards from a node, and was not by one that a search is done with later, is reached
// from it, too.
void Graph::find_groups() {
  for (const Standing& wait : waits_) nodes_[wait.session].next.push_back(wait.hurdle);
  std::vector<size_t> done;
  std::vector<size_t> taken(nodes_.size());  // edges of each node
  std::vector<bool> seen(nodes_.size());
  std::vector<size_t> open;
  for (size_t start = 0; start < nodes_.size(); ++start) {
    if (!seen[start]) open.push_back(start);
    seen[start] = true;
    while (!open.empty()) {
      const size_t at = open.back();
      if (taken[at] == nodes_[at].next.size()) {
        done.push_back(at);
        open.pop_back();
      } else if (const size_t next = nodes_[at].next[taken[at]++]; !seen[next]) {
        seen[next] = true;
        open.push_back(next);
      }
    }
  }
  std::vector<std::vector<size_t>> before(nodes_.size());
  for (size_t at = 0; at < nodes_.size(); ++at) {
    for (const size_t next : nodes_[at].next) before[next].push_back(at);
  }
  const size_t none = nodes_.size();
  groups_.assign(nodes_.size(), none);
  for (const size_t start : done | std::views::reverse) {
    if (groups_[start] != none) continue;
    groups_[start] = start;
    open.push_back(start);
    while (!open.empty()) {
      const size_t at = open.back();
      open.pop_back();
      for (const size_t previous : before[at]) {
        if (groups_[previous] != none) continue;
        groups_[previous] = start;
        open.push_back(previous);
      }
    }
  }
}

WaitCycle Graph::cycle_from(const std::vector<Standing>& waits) const {
  const size_t start = waits.front().session;
  std::unordered_map<size_t, size_t> reached_from;
  std::deque<size_t> queue;
  const auto reach = [&](size_t node, size_t from) {
    if (groups_[node] == groups_[start] && reached_from.emplace(node, from).second) queue.push_back(node);
  };
  for (const Standing& wait : waits) reach(wait.hurdle, start);
  while (!reached_from.contains(start)) {
    const size_t at = queue.front();
    queue.pop_front();
    for (const size_t next : nodes_[at].next) reach(next, at);
  }
  WaitCycle cycle;
  for (size_t blocker = start; cycle.empty() || blocker != start;) {
    const size_t hurdle = reached_from.at(blocker);
    const size_t waiter = reached_from.at(hurdle);
    cycle.push_back({session(waiter), *nodes_[hurdle].path, session(blocker)});
    blocker = waiter;
  }
  std::ranges::reverse(cycle);
  return cycle;
}

}  // namespace

std::vector<WaitCycle> waiting_cycles(const std::vector<WaitLine>& lines) {
  const Graph graph(lines);
  std::map<SessionId, std::vector<Graph::Standing>> in_cycles;
  for (const Graph::Standing& wait : graph.waits()) {
    if (graph.in_cycle(wait)) in_cycles[graph.session(wait.session)].push_back(wait);
  }
  std::vector<WaitCycle> cycles;
  std::set<size_t> told;
  for (const auto& [session, waits] : in_cycles) {
    if (told.insert(graph.group(waits.front().session)).second) cycles.push_back(graph.cycle_from(waits));
  }
  return cycles;
}

std::vector<GivingWay> giving_way(const std::vector<WaitLine>& lines) {
  const Graph graph(lines);
  std::map<size_t, Graph::Standing> first;  // by group
  for (const Graph::Standing& wait : graph.waits()) {
    if (wait.gives_way == 0 || !graph.in_cycle(wait)) continue;
    Graph::Standing& chosen = first.try_emplace(graph.group(wait.session), wait).first->second;
    if (chosen.gives_way < wait.gives_way) chosen = wait;
  }
  std::vector<GivingWay> out;
  out.reserve(first.size());
  for (const auto& [group, wait] : first) out.push_back({wait.gives_way, graph.cycle_from({wait})});
  return out;
}

std::string to_text(const WaitCycle& cycle) {
  const auto hex = [](SessionId session) { return static_cast<uint64_t>(session.value); };
  std::string text;
  for (const Wait& wait : cycle) {
    if (text.size() > kTextBytesMax) return text + "; ...";
    text += fmt::format("{}session {:#x} waits for {} behind session {:#x}", text.empty() ? "" : "; ", hex(wait.waiter),
                        wait.path, hex(wait.blocker));
  }
  return text;
}

}  // namespace conclave::wire::chubby
