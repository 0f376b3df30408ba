#include "services/mirror/core/changes.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "state/tree/path.h"

namespace conclave::mirror {
namespace {

// What wire/zookeeper/multi.h has around the texts of a create, which is the longest operation, and of an ACL's entry.
constexpr size_t kOperationBytes = 25;
constexpr size_t kEntryBytes = 12;

const subtree::TreeNode* lasting(const subtree::TreeNodes& nodes, std::string_view path) {
  return subtree::is_lasting(nodes, path) ? &nodes.find(path)->second : nullptr;
}

}  // namespace

size_t cost_of(const subtree::Shared<Bytes>& data, const subtree::Shared<client::Acl>& acl) {
  return data->size() / 4 + acl->size() * cost::kItem;
}

std::string moved(std::string_view path, std::string_view from, std::string_view to) {
  return std::string(to).append(path.substr(from.size()));
}

size_t request_bytes(std::string_view path, const std::optional<Copy>& copy) {
  size_t bytes = kOperationBytes + path.size();
  if (!copy) return bytes;
  for (const client::AclEntry& entry : *copy->acl) bytes += kEntryBytes + entry.scheme.size() + entry.id.size();
  return bytes + copy->data->size();
}

Result<Copy> Copier::copy(std::string_view path, const subtree::TreeNode& original) {
  if (original.is_marker) {
    return fail(
        ErrorKind::unsupported,
        fmt::format(
            "cannot mirror {}: it is a spread directory, sharded across several cells; exclude it with --except",
            path));
  }
  Copy copy{.data = original.data, .acl = acl_of(original), .written = original.written};
  if (options.target.auth.empty() && !lets_read(*copy.acl, client::AclEntry())) {
    return fail(
        ErrorKind::invalid_argument,
        fmt::format("{} has a restricted ACL, but its copy would be readable with the well-known default mirror "
                    "credentials: set your own credentials with --auth, or exclude the node with --except",
                    path));
  }
  if (const size_t bytes = request_bytes(moved(path, options.path, options.into), copy); bytes > room) {
    return fail(
        ErrorKind::limit,
        fmt::format("{} is too large to mirror (a request of {} bytes): raise both the target cell's "
                    "clients.frame_bytes_max and the mirror's --request-bytes, or exclude the node with --except",
                    path, options.request_bytes_max - room + bytes));
  }
  return copy;
}

subtree::Shared<client::Acl> Copier::acl_of(const subtree::TreeNode& original) {
  static const GroupMembers none;
  client::Acl acl = readers_of(*original.acl, groups != nullptr ? *groups : none);
  acl.insert(acl.end(), writers.begin(), writers.end());
  return acls.share(std::move(acl));
}

Scan::Scan(Copier& copier, const subtree::TreeNodes& source, const subtree::TreeNodes& target)
    : copier_(copier), source_(source), target_(&target), next_source_(source.begin()), next_target_(target.begin()) {}

Scan::Scan(Copier& copier, const subtree::TreeNodes& source, Changed changed)
    : copier_(copier),
      source_(source),
      changed_(std::move(changed)),
      next_source_(changed_.groups.empty() ? source.end() : source.begin()) {}

bool Scan::run(Budget& budget) {
  const auto has_changed = [this](const std::string& group) { return changed_.groups.contains(group); };
  for (; result_; budget.spend(cost::kUpdate)) {
    const bool has_copies_left = target_ != nullptr && next_target_ != target_->end();
    if (!has_copies_left && changed_.paths.empty() && next_source_ == source_.end()) break;
    if (budget.is_spent()) return false;
    if (has_copies_left) {
      const auto& [path, node] = *next_target_++;
      check_copy(path, node);
    } else if (!changed_.paths.empty()) {
      add_with_parents(changed_.paths.extract(changed_.paths.begin()).value(), budget);
    } else if (const auto& [path, node] = *next_source_++; target_ != nullptr) {
      compare(path, node, budget);
    } else if (std::ranges::any_of(reading_groups(*node.acl), has_changed)) {
      add_with_parents(path, budget);
    }
  }
  return true;
}

void Scan::check_copy(const std::string& path, const subtree::TreeNode& node) {
  const Options& options = copier_.options;
  if (!state::within(path, options.into)) return;
  if (node.hidden || node.ephemeral) {
    result_ =
        fail(ErrorKind::unavailable,
             node.hidden
                 ? fmt::format("no permission to read {} in the target cell", path)
                 : fmt::format("the mirror cannot overwrite {}, which is an ephemeral node in the target cell", path));
  } else if (!subtree::is_lasting(source_, moved(path, options.into, options.path))) {
    result_->emplace(path, std::nullopt);
  }
}

void Scan::compare(const std::string& path, const subtree::TreeNode& node, Budget& budget) {
  if (hidden_reader_.empty() && has_hidden_reader(*node.acl)) hidden_reader_ = path;
  if (node.ephemeral && !subtree::is_lasting(source_, path)) return;
  if (const auto* const copy = lasting(*target_, moved(path, copier_.options.path, copier_.options.into))) {
    budget.spend(cost_of(node.data, copy->acl));
    if (copy->data == node.data && copy->acl == copier_.acl_of(node) && !node.is_marker) return;
  }
  add(path, budget);
}

// An ephemeral directory is copied while it has a permanent node below it.
void Scan::add_with_parents(std::string_view path, Budget& budget) {
  add(path, budget);
  while (result_ && path != copier_.options.path && path != state::kRootPath) {
    path = state::parent_path(path);
    const auto above = source_.find(path);
    if (above == source_.end() || !above->second.ephemeral) break;
    add(path, budget);
  }
}

void Scan::add(std::string_view path, Budget& budget) {
  const auto [change, is_new] = result_->try_emplace(moved(path, copier_.options.path, copier_.options.into));
  const subtree::TreeNode* const node = is_new ? lasting(source_, path) : nullptr;
  if (node == nullptr) return;
  if (auto copy = copier_.copy(path, *node)) {
    budget.spend(cost::kUpdate + cost_of({}, copy->acl));
    change->second = *std::move(copy);
  } else {
    result_ = std::unexpected(std::move(copy).error());
  }
}

}  // namespace conclave::mirror
