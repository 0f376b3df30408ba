#include "mirror/changes.h"

#include <algorithm>
#include <fmt/format.h>

#include "state/tree/path.h"

namespace conclave::mirror {
namespace {

using wire::zookeeper::kPermissionRead;

// What wire/zookeeper/multi.h has around the texts of a create, which is the longest operation, and of an ACL's entry.
constexpr size_t kOperationBytes = 25;
constexpr size_t kEntryBytes = 12;

client::Acl acl_of_copy(const client::Acl& original, const client::Acl& writers) {
  client::Acl acl;
  for (client::AclEntry entry : original) {
    if ((entry.permissions & kPermissionRead) == 0) continue;
    entry.permissions = kPermissionRead;
    if (std::ranges::find(acl, entry) == acl.end()) acl.push_back(std::move(entry));
  }
  acl.insert(acl.end(), writers.begin(), writers.end());
  return acl;
}

const subtree::TreeNode* lasting(const subtree::TreeNodes& nodes, std::string_view path) {
  const auto found = nodes.find(path);
  return found == nodes.end() || found->second.ephemeral ? nullptr : &found->second;
}

Result<> add_copy(const Copier& copier, std::string_view original, const subtree::TreeNode& node, Changes* changes) {
  const Options& options = copier.options;
  if (options.target.auth.empty() && !lets_read(node.acl, client::AclEntry())) {
    return fail(ErrorKind::invalid_argument,
                fmt::format("not everybody may read {} at the source, and its copy would be open to the mirrors' "
                            "common identity: give the mirror its own with --auth, or leave the node out with --except",
                            original));
  }
  std::string path = moved(original, options.path, options.into);
  std::optional copy = Copy{.data = node.data, .acl = acl_of_copy(node.acl, copier.writers), .written = node.written};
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

bool lets_read(const client::Acl& acl, const client::AclEntry& reader) {
  return std::ranges::any_of(acl, [&](const client::AclEntry& entry) {
    const bool is_meant = entry.scheme == "world" || (entry.scheme == reader.scheme && entry.id == reader.id);
    return is_meant && (entry.permissions & kPermissionRead) != 0;
  });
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
    if (node.ephemeral) continue;
    const subtree::TreeNode* const copy = lasting(target, moved(path, options.path, options.into));
    if (copy != nullptr && copy->data == node.data && copy->acl == acl_of_copy(node.acl, writers)) continue;
    if (auto added = add_copy(*this, path, node, &out); !added) return std::unexpected(added.error());
  }
  return out;
}

Result<Changes> Copier::changes(const subtree::TreeNodes& source, const std::set<std::string>& paths) const {
  Changes out;
  for (const std::string& path : paths) {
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
