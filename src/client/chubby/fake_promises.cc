// Changes that are promised first and made later, in a FakeCell.
#include <algorithm>
#include <array>
#include <utility>

#include "client/chubby/fake.h"
#include "client/chubby/names.h"

namespace conclave::chubby {
namespace {

using Kind = Change::Kind;

// What the change needs of the node, as the cell ranks it (state/service/evaluate/held_nodes.h); -1: nothing.
int need(const Change& change, std::string_view path) {
  if (change.name == path) return change.kind == Kind::check ? 1 : change.kind == Kind::set_contents ? 2 : 3;
  return change.kind == Kind::create && parent_path(change.name) == path ? 0 : -1;
}

bool exclude(const Change& one, const Change& other) {
  return std::ranges::any_of(std::array{one.name, parent_path(one.name)}, [&](const std::string& path) {
    return std::min(need(one, path), need(other, path)) >= 0 && need(one, path) + need(other, path) >= 3;
  });
}

}  // namespace

bool FakeCell::holds(const Change& change) const {
  return std::ranges::any_of(promises_, [&](const auto& promise) {
    return std::ranges::any_of(promise.second, [&](const Change& held) { return exclude(held, change); });
  });
}

// Why they cannot be promised now. Each sees what those before it do.
std::optional<CallError> FakeCell::refuses(const std::vector<Change>& changes) const {
  std::map<std::string, Stat, std::less<>> nodes;
  for (const auto& [path, node] : nodes_) nodes[path] = node.stat;
  for (const Change& change : changes) {
    const auto why = [&](CallCode code) { return CallError{.code = code, .message = change.name}; };
    const auto node = nodes.find(change.name);
    const bool creates = change.kind == Kind::create;
    if (creates != (node == nodes.end())) return why(creates ? CallCode::node_exists : CallCode::no_node);
    if (creates) {
      const auto parent = nodes.find(parent_path(change.name));
      if (parent == nodes.end()) return why(CallCode::no_node);
      if (parent->second.ephemeral) return why(CallCode::bad_argument);
      if (!parent->second.directory) return why(CallCode::not_a_directory);
      nodes[change.name].directory = change.directory;
    } else {
      const Stat& stat = node->second;
      if (stat.ephemeral) return why(CallCode::bad_argument);
      if (change.kind == Kind::set_contents && stat.directory) return why(CallCode::not_a_file);
      if (change.generation.value_or(stat.content_generation) != stat.content_generation)
        return why(CallCode::generation_mismatch);
    }
    if (change.kind == Kind::remove) {
      const auto below = nodes.upper_bound(change.name + '/');
      if (below != nodes.end() && below->first.starts_with(change.name + '/')) return why(CallCode::not_empty);
      nodes.erase(node);
    }
    if (holds(change)) return why(CallCode::lock_held);
  }
  return std::nullopt;
}

CallId Fake::prepare(std::string_view name, std::vector<Change> changes, Completion<void> done) {
  return run<void>(std::move(done),
                   [this, name = std::string(name), changes = std::move(changes)]() mutable -> Outcome<void> {
                     for (Change& change : changes) {
                       auto parsed = parse_name(change.name);
                       if (!parsed) return std::unexpected(std::move(parsed.error()));
                       change.name = std::move(parsed->path);
                     }
                     if (changes.empty())
                       return failed(CallCode::bad_argument, "the transaction has no changes to prepare");
                     if (cell_.promises_.contains(name)) return failed(CallCode::node_exists);
                     if (auto why = cell_.refuses(changes)) return std::unexpected(*std::move(why));
                     cell_.promises_.emplace(name, std::move(changes));
                     return {};
                   });
}

CallId Fake::decide(std::string_view name, bool commit, Completion<void> done) {
  return run<void>(std::move(done), [this, name = std::string(name), commit]() -> Outcome<void> {
    const auto promise = cell_.promises_.extract(name);
    if (promise.empty()) return failed(CallCode::no_node);
    for (const Change& change : commit ? promise.mapped() : std::vector<Change>()) {
      if (change.kind == Kind::create) {
        cell_.create(change.name,
                     {.directory = change.directory, .contents = change.contents, .acl = change.acl, .on_event = {}});
      }
      if (change.kind == Kind::set_contents) cell_.write(change.name, *cell_.find(change.name), change.contents);
      if (change.kind == Kind::remove) cell_.remove(change.name);
    }
    for (Fake* const session : cell_.sessions_) {
      session->later([session] {
        if (session->state_ == SessionState::safe) session->go_on();
      });
    }
    return {};
  });
}

CallId Fake::list_promises(Completion<std::vector<PromiseInfo>> done) {
  return run<std::vector<PromiseInfo>>(std::move(done), [this]() -> Outcome<std::vector<PromiseInfo>> {
    std::vector<PromiseInfo> out;
    out.reserve(cell_.promises_.size());
    for (const auto& [name, changes] : cell_.promises_) out.push_back({.name = name, .age = {}});
    return out;
  });
}

}  // namespace conclave::chubby
