#include "admin/subtree/export.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "admin/subtree/nodes/file_nodes.h"
#include "admin/subtree/read_tree.h"
#include "admin/subtree/references.h"
#include "admin/subtree/text_file.h"
#include "admin/subtree/transaction_state.h"
#include "base/printing/printable.h"
#include "cli/command/print_text.h"
#include "state/tree/path.h"

namespace conclave::cli {
namespace {

// The cell shows the secrets of an access list only to whom it lets change the list.
bool has_hidden_secret(const TreeNode& node) {
  return std::ranges::any_of(
      *node.acl, [](const client::AclEntry& entry) { return entry.scheme == "digest" && entry.id.ends_with(":x"); });
}

Result<> check_readable(const TreeNodes& nodes) {
  const auto wrong = std::ranges::find_if(
      nodes, [](const auto& entry) { return entry.second.hidden || has_hidden_secret(entry.second); });
  if (wrong == nodes.end()) return {};
  return fail(
      ErrorKind::invalid_argument,
      fmt::format(
          "{}: no permission to read {}; give other credentials with --auth, for example those of the super user",
          printable(wrong->first), wrong->second.hidden ? "it" : "the password hashes in its ACL"));
}

// Importing the text gives a node as many numbers as it has children there. The others were of nodes that are gone, and
// must not be given out again.
void leave_needless_numbers(TreeNodes* nodes) {
  std::map<std::string_view, int64_t> children;
  for (const auto& [path, node] : *nodes) {
    if (path != state::kRootPath) ++children[state::parent_path(path)];
  }
  for (auto& [path, node] : *nodes) {
    const auto own = children.find(path);
    if (node.next_number == (own == children.end() ? 0 : own->second)) node.next_number = 0;
  }
}

// They belong to the tree of quotas, and are easily forgotten. Nothing if there are none, or who asks may not see them.
std::string quotas_of(const ExportOptions& options) {
  constexpr std::string_view kLimits = "/zookeeper_limits";
  if (state::within(options.path, state::kZooKeeperPath)) return "";
  const std::string place = std::string(state::kQuotaPath) + (options.path == state::kRootPath ? "" : options.path);
  const auto tree = read_tree(options.servers, {.nodes = {}, .subtrees = {place}});
  if (!tree) return "";
  const auto limits =
      std::ranges::count_if(tree->nodes, [&](const auto& entry) { return entry.first.ends_with(kLimits); });
  if (limits == 0) return "";
  return fmt::format("not exported: {} quota{}; use `conclave export {}` to export quotas\n", limits,
                     limits == 1 ? "" : "s", place);
}

std::string groups_of(const TreeNodes& nodes) {
  std::set<std::string> paths;
  for (const auto& [path, node] : nodes) add_group_files(*node.acl, &paths);
  std::string notes;
  for (const std::string& path : paths) {
    if (!nodes.contains(path))
      notes += fmt::format("not exported: the group {}, which access lists of the exported nodes refer to\n",
                           printable(path));
  }
  return notes;
}

// A marker is exported only together with this cell's part. Returns what the user has to know about the others.
Result<std::string> check_spread(const ExportOptions& options, TreeNodes* nodes) {
  std::string notes;
  for (auto at = nodes->begin(); at != nodes->end();) {
    const auto node = at++;
    if (!node->second.is_marker) continue;
    const std::string path = printable(node->first);
    const std::string part = part_of(*node->second.data);
    if (options.without_spread && node->first != options.path) {
      notes += fmt::format("not exported: the spread directory {}\n", path);
      nodes->erase(node);
    } else if (nodes->contains(part)) {
      notes += fmt::format("not exported: the children of the spread directory {} that are in other cells\n", path);
    } else {
      return fail(
          ErrorKind::unsupported,
          fmt::format("{} is a spread (sharded) directory: its children are under {} in each cell. Export that path "
                      "from each cell, or leave the directory out of a larger export with --without-spread",
                      path, printable(part)));
    }
  }
  return notes;
}

// The path may be that of a child of a spread directory, which ZooKeeper's protocol cannot find.
Result<> check_not_spread(const ExportOptions& options) {
  ReadOrder order;
  for (std::string_view path = options.path; path != state::kRootPath;) {
    path = state::parent_path(path);
    order.nodes.emplace(order.nodes.begin(), path);
  }
  auto above = read_tree(options.servers, order);
  if (!above) return {};
  const auto notes = check_spread({}, &above->nodes);
  return notes ? Result<>() : std::unexpected(notes.error());
}

std::string moment_of(const TreeState& tree) {
  if (tree.exact) return fmt::format("as of transaction {:#x}", tree.last.value);
  return fmt::format(
      "NOT a consistent snapshot: the tree kept changing, and each node is as it was at some transaction from {:#x} to "
      "{:#x} (use `conclave backup save` for a consistent copy)",
      tree.first.value, tree.last.value);
}

Result<> export_tree(const ExportOptions& options) {
  auto tree =
      read_tree(options.servers, {.nodes = {}, .subtrees = {options.path}, .follow = subtree::Follow::until_exact});
  if (!tree) return std::unexpected(tree.error());
  if (const TransactionState transactions(tree->nodes); !transactions.contains(options.path)) {
    std::erase_if(tree->nodes, [&](const auto& entry) { return transactions.contains(entry.first); });
    for (const std::string& directory : transactions.directories()) {
      if (const auto found = tree->nodes.find(directory); found != tree->nodes.end()) found->second.next_number = 0;
    }
  }
  const size_t ephemerals = std::erase_if(tree->nodes, [](const auto& entry) { return entry.second.ephemeral; });
  if (tree->nodes.empty()) {
    if (auto plain = check_not_spread(options); !plain) return plain;
    return fail(ErrorKind::not_found,
                printable(options.path) + (ephemerals == 0 ? ": there is no such node"
                                                           : ": this is an ephemeral node, which cannot be exported"));
  }
  if (auto readable = check_readable(tree->nodes); !readable) return readable;
  const auto spread_notes = check_spread(options, &tree->nodes);
  if (!spread_notes) return std::unexpected(spread_notes.error());
  leave_needless_numbers(&tree->nodes);
  auto written = write_whole(options.file, [&](FILE* out) {
    for (const auto& [path, node] : tree->nodes) {
      fmt::print(out, "{}\n", line_of(path, *node.data, *node.acl, options.without_numbers ? 0 : node.next_number));
    }
  });
  if (!written) return written;
  const std::string left_out = ephemerals == 0 ? "" : fmt::format(", skipping {} ephemeral nodes", ephemerals);
  print_text(stderr, fmt::format("exported {} nodes of {}{}, {}\n", tree->nodes.size(), options.path, left_out,
                                 moment_of(*tree)) +
                         quotas_of(options) + groups_of(tree->nodes) + *spread_notes);
  return {};
}

}  // namespace

int run_export(const ExportOptions& options) {
  const auto done = export_tree(options);
  if (!done) print_text(stderr, fmt::format("conclave export: {}\n", done.error().message));
  return done ? 0 : 1;
}

}  // namespace conclave::cli
