#include "admin/shell/runner.h"

#include <algorithm>
#include <fmt/ranges.h>
#include <optional>
#include <utility>
#include <vector>

#include "admin/shell/members.h"
#include "admin/shell/text.h"
#include "base/printing/json.h"
#include "base/printing/layout.h"
#include "base/printing/printable.h"

namespace conclave::cli {
namespace {

using client::ErrorCode;

CommandResult failed(ErrorCode code, std::string_view path) {
  return {.error = error_text(code, path)};
}
CommandResult printed(std::string output) {
  return {.output = std::move(output)};
}

std::string lines_text(const std::vector<std::string>& lines) {
  std::string out;
  for (const std::string& line : lines) out += line + "\n";
  return out;
}
// {"path":...,MEMBERS}
std::string about_json(std::string_view path, std::string_view members) {
  return fmt::format("{{\"path\":{},{}}}\n", json_string(path), members);
}
// What a command that changes something tells of the node.
std::string changed(const Command& command, std::string_view path, const client::Stat& stat) {
  if (command.json) return about_json(path, "\"stat\":" + stat_json(stat));
  return command.has('s') ? stat_text(stat) : "";
}

std::string join(std::string_view parent, std::string_view name) {
  return parent == "/" ? fmt::format("/{}", name) : fmt::format("{}/{}", parent, name);
}

// Returns the paths from `first` on that are sent to the server together, so that they share round trips and disk
// syncs. The batches grow, so that little is changed after an early refusal.
Access::Paths batch_at(const std::vector<std::string>& paths, size_t first) {
  constexpr size_t kBatchMax = 500;
  return Access::Paths(paths).subspan(first, std::min({kBatchMax, first + 1, paths.size() - first}));
}

// Calls `send(batch)` until one of its outcomes is a failure, and `on_done(path, outcome)` for each success. Returns
// the first failure.
template <class Send, class OnDone>
std::optional<CommandResult> change_each(const std::vector<std::string>& paths, std::optional<ErrorCode> harmless,
                                         Send send, OnDone on_done) {
  std::optional<CommandResult> failure;
  size_t changes = 0;
  for (size_t next = 0; next < paths.size() && !failure;) {
    for (const auto& outcome : send(batch_at(paths, next))) {
      const std::string& path = paths[next++];
      if (outcome) {
        ++changes;
        on_done(path, outcome);
      } else if (!failure && outcome.error() != harmless) {
        failure = failed(outcome.error(), path);
      }
    }
  }
  if (failure && changes > 0) failure->error += fmt::format("; {} of {} nodes were changed", changes, paths.size());
  return failure;
}

// The path and everything below it, parents before children, names in order. A node that vanishes meanwhile is left
// out.
std::expected<std::vector<std::string>, ErrorCode> tree_below(Access& access, const std::string& root,
                                                              bool watches = false) {
  std::vector<std::string> paths = {root};
  for (size_t next = 0; next < paths.size();) {
    for (const auto& children : access.children_of_each(batch_at(paths, next), watches)) {
      const size_t parent = next++;
      if (children) {
        for (const std::string& name : children->names) paths.push_back(join(paths[parent], name));
      } else if (children.error() == ErrorCode::no_node && parent > 0) {
        paths[parent].clear();
      } else {
        return std::unexpected(children.error());
      }
    }
  }
  std::erase(paths, "");
  std::ranges::sort(paths, [](const std::string& a, const std::string& b) {
    const auto rank = [](char c) { return c == '/' ? -1 : int{static_cast<unsigned char>(c)}; };
    return std::ranges::lexicographical_compare(a, b, {}, rank, rank);
  });
  return paths;
}

CommandResult run_ls(const Command& command, Access& access) {
  const std::string& path = command.arguments[0];
  if (command.has('R')) {
    const auto paths = tree_below(access, path, command.has('w'));
    if (!paths) return failed(paths.error(), path);
    return {.output = command.json ? about_json(path, "\"paths\":" + json_strings(*paths)) : lines_text(*paths),
            .watching = command.has('w')};
  }
  auto children = access.children(path, command.has('w'));
  if (!children) return failed(children.error(), path);
  std::ranges::sort(children->names);
  std::string out = lines_text(children->names);
  if (command.has('s')) out += stat_text(children->stat);
  if (command.json) {
    out = about_json(
        path, fmt::format("\"children\":{},\"stat\":{}", json_strings(children->names), stat_json(children->stat)));
  }
  return {.output = std::move(out), .watching = command.has('w')};
}

CommandResult run_get(const Command& command, Access& access) {
  const std::string& path = command.arguments[0];
  const auto node = access.get(path, command.has('w'));
  if (!node) return failed(node.error(), path);
  std::string out = node->data + "\n";
  if (command.has('s')) out += stat_text(node->stat);
  if (command.json) {
    out = about_json(path, fmt::format("{},\"stat\":{}", json_data("data", node->data), stat_json(node->stat)));
  }
  return {.output = std::move(out), .watching = command.has('w')};
}

CommandResult run_set(const Command& command, Access& access) {
  const std::string& path = command.arguments[0];
  const auto version = static_cast<int32_t>(command.number('v', client::kAnyVersion));
  const auto stat = access.set(path, command.arguments[1], version);
  if (!stat) return failed(stat.error(), path);
  return printed(changed(command, path, *stat));
}

CommandResult run_create(const Command& command, Access& access) {
  using client::CreateMode;
  const std::string& path = command.arguments[0];
  const bool ephemeral = command.has('e');
  const bool sequential = command.has('s');
  const bool container = command.has('c');
  const bool ttl = command.numbers.contains('t');
  if (int{ephemeral} + int{container} + int{ttl} > 1 || (container && sequential)) {
    return {.error = "create: give only one of -e, -c and -t, and do not combine -c with -s"};
  }
  client::CreateOptions options;
  options.ttl_ms = command.number('t', 0);
  options.mode = container ? CreateMode::container
                 : ttl     ? (sequential ? CreateMode::persistent_sequential_with_ttl : CreateMode::persistent_with_ttl)
                 : ephemeral ? (sequential ? CreateMode::ephemeral_sequential : CreateMode::ephemeral)
                             : (sequential ? CreateMode::persistent_sequential : CreateMode::persistent);
  if (command.arguments.size() > 2) {
    auto acl = parse_acl(command.arguments[2]);
    if (!acl) return {.error = "create: " + acl.error().message};
    options.acl = *std::move(acl);
  }
  const auto created = access.create(path, command.arguments.size() > 1 ? command.arguments[1] : "", options);
  if (!created && created.error() == ErrorCode::no_node) {
    return {.error = printable(path) + ": the parent node does not exist"};
  }
  if (!created) return failed(created.error(), path);
  if (command.json) return printed(fmt::format("{{\"path\":{}}}\n", json_string(created->path)));
  return printed(fmt::format("Created {}\n", created->path));
}

CommandResult run_delete(const Command& command, Access& access) {
  const auto version = static_cast<int32_t>(command.number('v', client::kAnyVersion));
  const auto removed = access.remove(command.arguments[0], version);
  return removed ? CommandResult{} : failed(removed.error(), command.arguments[0]);
}

CommandResult run_deleteall(const Command& command, Access& access) {
  const std::string& root = command.arguments[0];
  auto paths = tree_below(access, root);
  if (!paths) return failed(paths.error(), root);
  std::ranges::reverse(*paths);  // children before parents
  if (root == "/") {
    std::erase_if(*paths, [](const std::string& path) {
      return path == "/" || path == "/zookeeper" || path.starts_with("/zookeeper/");
    });
  }
  size_t count = 0;
  const auto failure = change_each(
      *paths, ErrorCode::no_node, [&](Access::Paths batch) { return access.remove_each(batch); },
      [&](const std::string&, const auto&) { ++count; });
  if (failure) return *failure;
  if (command.json) return printed(about_json(root, fmt::format("\"deleted\":{}", count)));
  return printed(fmt::format("Deleted {} node{}\n", count, count == 1 ? "" : "s"));
}

CommandResult run_stat(const Command& command, Access& access) {
  const std::string& path = command.arguments[0];
  const auto stat = access.exists(path, command.has('w'));
  if (stat) {
    return {.output = command.json ? changed(command, path, *stat) : stat_text(*stat), .watching = command.has('w')};
  }
  if (stat.error() == ErrorCode::no_node && command.has('w')) {
    if (command.json) return {.output = about_json(path, "\"stat\":null"), .watching = true};
    return {.output = error_text(stat.error(), path) + "\n", .watching = true};
  }
  return failed(stat.error(), path);
}

CommandResult run_watch(const Command& command, Access& access) {
  const auto mode = command.has('r') ? client::AddWatchMode::persistent_recursive : client::AddWatchMode::persistent;
  const auto set = access.add_watch(command.arguments[0], mode);
  if (!set) return failed(set.error(), command.arguments[0]);
  return {.watching = true};
}

CommandResult run_set_acl(const Command& command, Access& access) {
  const std::string& root = command.arguments[0];
  const auto acl = parse_acl(command.arguments[1]);
  if (!acl) return {.error = "setAcl: " + acl.error().message};
  std::vector<std::string> paths = {root};
  if (command.has('R')) {
    auto below = tree_below(access, root);
    if (!below) return failed(below.error(), root);
    paths = *std::move(below);
  }
  std::string out;
  const auto version = static_cast<int32_t>(command.number('v', client::kAnyVersion));
  const auto failure = change_each(
      paths, std::nullopt, [&](Access::Paths batch) { return access.set_acl_of_each(batch, *acl, version); },
      [&](const std::string& path, const auto& stat) { out += changed(command, path, *stat); });
  if (failure) return *failure;
  return printed(std::move(out));
}

CommandResult run_get_acl(const Command& command, Access& access) {
  const auto node = access.get_acl(command.arguments[0]);
  if (!node) return failed(node.error(), command.arguments[0]);
  if (command.json) {
    const std::string members = fmt::format("\"acl\":{},\"stat\":{}", acl_json(node->acl), stat_json(node->stat));
    return printed(about_json(command.arguments[0], members));
  }
  return printed(acl_text(node->acl) + (command.has('s') ? stat_text(node->stat) : ""));
}

CommandResult run_help(const Command& command) {
  if (!command.arguments.empty()) {
    const CommandSpec* spec = find_command(command.arguments[0]);
    if (spec == nullptr) return {.error = "help: " + no_such_command(command.arguments[0])};
    return printed(fmt::format("{}\n    {}\n", usage_of(*spec), spec->help));
  }
  return printed(wrapped(commands_help(), kScreenWidth));
}

CommandResult run_without_path(const Command& command, Access& access) {
  const std::string_view name = command.spec->name;
  if (name == "addauth") {
    const auto added = access.add_auth(command.arguments[0], command.arguments[1]);
    return added ? CommandResult{} : failed(added.error(), "");
  }
  if (name == "whoami") {
    const auto identities = access.who_am_i();
    if (!identities) return failed(identities.error(), "");
    std::vector<std::string> names;
    for (const client::Identity& identity : *identities) names.push_back(identity.scheme + ":" + identity.id);
    if (command.json) return printed(fmt::format("{{\"identities\":{}}}\n", json_strings(names)));
    for (std::string& one : names) one = printable(one);
    return printed(lines_text(names));
  }
  if (name == "ephemerals") {
    const std::string path = command.arguments.empty() ? "/" : command.arguments[0];
    const auto paths = access.ephemerals(path);
    if (!paths) return failed(paths.error(), "");
    if (command.json) return printed(about_json(path, "\"paths\":" + json_strings(*paths)));
    return printed(lines_text(*paths));
  }
  if (name == "session") {
    const SessionFacts session = access.describe();
    return printed(command.json ? session_json(session) : session_text(session));
  }
  if (name == "help") return run_help(command);
  return {.quit = true};
}

}  // namespace

CommandResult run_command(const Command& command, Access& access) {
  const std::string_view name = command.spec->name;
  if (name == "ls") return run_ls(command, access);
  if (name == "get") return run_get(command, access);
  if (name == "set") return run_set(command, access);
  if (name == "create") return run_create(command, access);
  if (name == "delete") return run_delete(command, access);
  if (name == "deleteall") return run_deleteall(command, access);
  if (name == "stat") return run_stat(command, access);
  if (name == "watch") return run_watch(command, access);
  if (name == "getAcl") return run_get_acl(command, access);
  if (name == "setAcl") return run_set_acl(command, access);
  if (name == "unwatch") {
    const auto removed = access.remove_watches(command.arguments[0]);
    return removed ? CommandResult{} : failed(removed.error(), command.arguments[0]);
  }
  if (name == "sync") {
    const auto synced = access.sync(command.arguments.empty() ? "/" : command.arguments[0]);
    return synced ? CommandResult{} : failed(synced.error(), "");
  }
  if (name == "config") return run_config(command, access);
  if (name == "reconfig") return run_reconfig(command, access);
  if (name == "count") {
    const auto count = access.count_descendants(command.arguments[0]);
    if (!count) return failed(count.error(), command.arguments[0]);
    if (command.json) return printed(about_json(command.arguments[0], fmt::format("\"count\":{}", *count)));
    return printed(fmt::format("{}\n", *count));
  }
  return run_without_path(command, access);
}

}  // namespace conclave::cli
