#include "admin/subtree/plan.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>
#include <utility>

#include "admin/subtree/nodes/json_objects.h"
#include "admin/subtree/transaction_state.h"
#include "base/printing/printable.h"
#include "state/tree/path.h"

namespace conclave::cli {
namespace {

// Bytes of a request (wire/zookeeper/multi.h): a number, a length, the header of each operation and of their end.
constexpr size_t kNumber = 4;
constexpr size_t kHeader = 2 * kNumber + 1;
constexpr size_t kRequestBytes = 2 * kNumber + kHeader;

// A node that is there while a number is passed over, which nobody sees.
constexpr std::string_view kPassing = ".passes-a-number";
// In a transaction, so that others are served soon.
constexpr int64_t kNumbersTogether = 2000;

std::string below(std::string_view path, std::string_view name) {
  return fmt::format("{}/{}", path == state::kRootPath ? "" : path, name);
}

size_t acl_bytes(const client::Acl& acl) {
  size_t bytes = kNumber;
  for (const client::AclEntry& entry : acl) bytes += 3 * kNumber + entry.scheme.size() + entry.id.size();
  return bytes;
}

// In a request; of one number, if it passes over some.
size_t request_bytes(const ImportStep& step) {
  const size_t path = kHeader + kNumber + step.path.size();
  switch (step.kind) {
    case ImportStep::Kind::create:
      return path + 2 * kNumber + step.node->data.size() + acl_bytes(step.node->acl) +
             (step.node->ttl_ms > 0 ? 2 * kNumber : 0);
    case ImportStep::Kind::pass_numbers:
      return 2 * (path + 1 + kPassing.size()) + 3 * kNumber + acl_bytes(FileNode().acl);
    case ImportStep::Kind::set:
      return path + 2 * kNumber + step.node->data.size();
    case ImportStep::Kind::remove:
      break;
  }
  return path + kNumber;
}

client::CreateOperation create(std::string_view path, const FileNode& node) {
  client::CreateOptions options{.acl = node.acl};
  if (node.container) options.mode = client::CreateMode::container;
  if (node.ttl_ms > 0) options.mode = client::CreateMode::persistent_with_ttl;
  options.ttl_ms = node.ttl_ms;
  return {.path = std::string(path), .data = node.data, .options = std::move(options)};
}

// Children before their parents, so backwards.
void plan_removals(const FileNodes& wanted, const TreeNodes& there, ImportPlan* plan) {
  std::set<std::string, std::less<>> stay;  // for what is below them
  const auto keep_above = [&](std::string_view path) {
    while (path != state::kRootPath && stay.emplace(state::parent_path(path)).second) path = state::parent_path(path);
  };
  for (const auto& [path, node] : wanted) keep_above(path);
  const TransactionState transactions(there);
  for (auto at = there.rbegin(); at != there.rend(); ++at) {
    const auto& [path, node] = *at;
    if (wanted.contains(path)) continue;
    if (node.ephemeral || stay.contains(path) || state::is_special_path(path) || transactions.contains(path)) {
      plan->counts.ephemerals_kept += node.ephemeral ? 1 : 0;
      keep_above(path);
      continue;
    }
    plan->steps.push_back({.kind = ImportStep::Kind::remove, .path = path, .version = node.version});
    ++plan->counts.removed;
  }
}

}  // namespace

std::vector<std::string> nodes_above(const FileNodes& wanted) {
  std::set<std::string, std::less<>> above;
  for (const auto& [path, node] : wanted) {
    std::string_view at = path;
    while (at != state::kRootPath) {
      at = state::parent_path(at);
      if (wanted.contains(at) || !above.emplace(at).second) break;
    }
  }
  return {above.begin(), above.end()};
}

std::vector<std::string> topmost_nodes(const FileNodes& wanted) {
  std::vector<std::string> out;
  for (const auto& [path, node] : wanted) {
    std::string_view at = path;
    do {
      at = state::parent_path(at);
    } while (at != state::kRootPath && !wanted.contains(at));
    if (path == state::kRootPath || !wanted.contains(at)) out.push_back(path);
  }
  return out;
}

Result<ImportPlan> plan_import(const FileNodes& wanted, const TreeNodes& there, bool remove) {
  static const FileNode nothing;
  using Kind = ImportStep::Kind;
  ImportPlan plan{.above = nodes_above(wanted), .acls = {}, .steps = {}, .counts = {}};
  std::map<std::string_view, int64_t> made;  // below a node
  const auto make = [&](std::string_view path, const FileNode& node) {
    plan.steps.push_back({.kind = Kind::create, .path = path, .node = &node});
    ++made[state::parent_path(path)];
    ++plan.counts.created;
  };
  for (const std::string& path : plan.above) {
    if (!there.contains(path)) make(path, nothing);
  }
  for (const auto& [path, node] : wanted) {
    if (!there.contains(path)) make(path, node);
  }
  for (const auto& [path, node] : wanted) {
    const auto old = there.find(path);
    int64_t numbers = node.next_number;  // that are missing
    if (numbers > 0 && old != there.end()) numbers -= old->second.next_number;
    if (const auto more = made.find(path); numbers > 0 && more != made.end()) numbers -= more->second;
    if (numbers > 0) plan.steps.push_back({.kind = Kind::pass_numbers, .path = path, .numbers = numbers});
    if (old == there.end()) continue;
    if (old->second.hidden) {
      return wrong_line(
          node.line, printable(path) + ": no permission to read the existing node; give other credentials with --auth");
    }
    if (old->second.ephemeral) {
      return wrong_line(
          node.line,
          printable(path) + ": this path already exists in the cell as an ephemeral node of an active session");
    }
    const bool other_data = !old->second.same_data;
    const bool other_acl = !old->second.same_acl;
    if (other_data) {
      plan.steps.push_back({.kind = Kind::set, .path = path, .node = &node, .version = old->second.version});
    }
    if (other_acl) plan.acls.push_back({.path = path, .acl = &node.acl});
    ++(other_data || other_acl || numbers > 0 ? plan.counts.changed : plan.counts.equal);
  }
  std::ranges::sort(plan.steps, {}, [](const ImportStep& step) { return std::pair(step.path, step.kind); });
  if (remove) plan_removals(wanted, there, &plan);
  return plan;
}

Result<std::vector<ImportSteps>> cut_in_transactions(const ImportSteps& steps, size_t request_bytes_max) {
  std::vector<ImportSteps> out;
  size_t bytes = request_bytes_max;  // of the last one
  const auto add = [&](const ImportStep& step, size_t more) {
    if (bytes + more > request_bytes_max) {
      out.emplace_back();
      bytes = kRequestBytes;
    }
    out.back().push_back(step);
    bytes += more;
  };
  for (const ImportStep& step : steps) {
    const size_t more = request_bytes(step);
    if (kRequestBytes + more > request_bytes_max) {
      return fail(ErrorKind::limit,
                  fmt::format("{} needs a request of {} bytes, but the limit is {}. If the servers accept larger "
                              "requests (jute.maxbuffer, clients.frame_bytes_max), raise --request-bytes",
                              printable(step.path), kRequestBytes + more, request_bytes_max));
    }
    if (step.kind != ImportStep::Kind::pass_numbers) {
      add(step, more);
      continue;
    }
    const auto fit = static_cast<int64_t>((request_bytes_max - kRequestBytes) / more);
    for (ImportStep rest = step; rest.numbers > 0;) {
      ImportStep part = rest;
      part.numbers = std::min({rest.numbers, fit, kNumbersTogether});
      rest.numbers -= part.numbers;
      add(part, static_cast<size_t>(part.numbers) * more);
      if (part.numbers == kNumbersTogether) bytes = request_bytes_max;
    }
  }
  return out;
}

std::vector<client::Operation> operations_of(const ImportSteps& transaction) {
  std::vector<client::Operation> out;
  for (const ImportStep& step : transaction) {
    std::string path(step.path);
    switch (step.kind) {
      case ImportStep::Kind::create:
        out.emplace_back(create(path, *step.node));
        break;
      case ImportStep::Kind::pass_numbers:
        for (int64_t i = 0; i < step.numbers; ++i) {
          out.emplace_back(client::CreateOperation{.path = below(path, kPassing), .data = {}, .options = {}});
          out.emplace_back(client::RemoveOperation{.path = below(path, kPassing)});
        }
        break;
      case ImportStep::Kind::set:
        out.emplace_back(client::SetOperation{std::move(path), step.node->data, step.version});
        break;
      case ImportStep::Kind::remove:
        out.emplace_back(client::RemoveOperation{std::move(path), step.version});
        break;
    }
  }
  return out;
}

std::string_view node_of(std::string_view operation_path) {
  return state::name_of(operation_path) == kPassing ? state::parent_path(operation_path) : operation_path;
}

}  // namespace conclave::cli
