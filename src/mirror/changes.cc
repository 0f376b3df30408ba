#include "mirror/changes.h"

#include <fmt/format.h>

#include "state/tree/path.h"

namespace conclave::mirror {
namespace {

// What wire/zookeeper/multi.h has around the texts of a create, which is the longest operation, and of an ACL's entry.
constexpr size_t kOperationBytes = 25;
constexpr size_t kEntryBytes = 12;

client::Acl acl_of_copy(const Copier& copier, const client::Acl& original) {
  static const GroupMembers none;
  client::Acl acl = readers_of(original, copier.groups != nullptr ? *copier.groups : none);
  acl.insert(acl.end(), copier.writers.begin(), copier.writers.end());
  return acl;
}

const subtree::TreeNode* lasting(const subtree::TreeNodes& nodes, std::string_view path) {
  return subtree::is_lasting(nodes, path) ? &nodes.find(path)->second : nullptr;
}

Result<> add_copy(const Copier& copier, std::string_view original, const subtree::TreeNode& node, Changes* changes) {
  const Options& options = copier.options;
  if (node.is_marker) {
    return fail(ErrorKind::unsupported,
                fmt::format("{} is a spread directory, whose children are in several cells and cannot be mirrored: "
                            "leave it out with --except",
                            original));
  }
  std::optional copy = Copy{.data = node.data, .acl = acl_of_copy(copier, node.acl), .written = node.written};
  if (options.target.auth.empty() && !lets_read(copy->acl, client::AclEntry())) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("not everybody may read {} at the source, and its copy would be open to the mirrors' "
                            "common identity: give the mirror its own with --auth, or leave the node out with --except",
                            original));
  }
  std::string path = moved(original, options.path, options.into);
  if (const size_t bytes = request_bytes(path, copy); bytes > copier.room) {
    return fail(ErrorKind::limit,
                fmt::format("{} needs a request of {} bytes: raise clients.frame_bytes_max at the target and "
                            "--request-bytes, or leave the node out with --except",
                            original, options.request_bytes_max - copier.room + bytes));
  }
  changes->emplace(std::move(path), std::move(copy));
  return {};
}

}  // namespace

std::string moved(std::string_view path, std::string_view from, std::string_view to) {
  return std::string(to).append(path.substr(from.size()));
}

size_t request_bytes(std::string_view path, const std::optional<Copy>& copy) {
  size_t bytes = kOperationBytes + path.size();
  if (!copy) return bytes;
  for (const client::AclEntry& entry : copy->acl) bytes += kEntryBytes + entry.scheme.size() + entry.id.size();
  return bytes + copy->data.size();
}

Result<Changes> Copier::differences(const subtree::TreeNodes& source, const subtree::TreeNodes& target) const {
  Changes out;
  for (const auto& [path, node] : target) {
    if (!state::within(path, options.into)) continue;
    if (node.hidden || node.ephemeral) {
      return fail(ErrorKind::unavailable, node.hidden ? fmt::format("the mirror may not read {} at the target", path)
                                                      : fmt::format("{} at the target is an ephemeral node", path));
    }
    if (lasting(source, moved(path, options.into, options.path)) == nullptr) out.emplace(path, std::nullopt);
  }
  for (const auto& [path, node] : source) {
    if (node.ephemeral && !subtree::is_lasting(source, path)) continue;
    const subtree::TreeNode* const copy = lasting(target, moved(path, options.path, options.into));
    const bool is_equal = copy != nullptr && copy->data == node.data && copy->acl == acl_of_copy(*this, node.acl);
    if (is_equal && !node.is_marker) continue;
    if (auto added = add_copy(*this, path, node, &out); !added) return std::unexpected(added.error());
  }
  return out;
}

Result<Changes> Copier::changes(const subtree::TreeNodes& source, const std::set<std::string>& paths) const {
  Changes out;
  // An ephemeral directory is copied while it has a permanent node below it.
  std::set<std::string> affected = paths;
  for (std::string_view path : paths) {
    while (path != options.path && path != state::kRootPath) {
      path = state::parent_path(path);
      const auto above = source.find(path);
      if (above == source.end() || !above->second.ephemeral) break;
      affected.emplace(path);
    }
  }
  for (const std::string& path : affected) {
    const subtree::TreeNode* const node = lasting(source, path);
    if (node == nullptr) {
      out.emplace(moved(path, options.path, options.into), std::nullopt);
    } else if (auto added = add_copy(*this, path, *node, &out); !added) {
      return std::unexpected(added.error());
    }
  }
  return out;
}

}  // namespace conclave::mirror
