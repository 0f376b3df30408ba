#include "server/page_client/permissions.h"

#include <algorithm>

#include "state/keys/keyspace.h"
#include "state/service/service.h"

namespace conclave::server {

Permissions::Permissions(const replica::ReplicaPort& replica, const state::Identities& who, bool keys_open)
    : state_(replica.state()),
      who_(who),
      is_super_(std::ranges::any_of(who, [](const state::Identity& one) { return one.scheme == "super"; })),
      is_serving_(replica.serving()),
      keys_open_(keys_open) {}

std::string Permissions::path(std::string_view path) const {
  return std::string(may_see(path) ? path : kHiddenPath);
}

std::string Permissions::write_text(std::string text, const std::optional<Subjects>& subjects) const {
  if (is_super_) return text;
  if (!subjects) return "a write";
  if (subjects->keyspace && (!keys_open_ || !is_serving_ || state_.keyspace().users().enabled())) {
    return "a write to etcd keys, leases or users (hidden: no read permission)";
  }
  if (std::ranges::all_of(subjects->paths, [this](const std::string& one) { return may_see(one); })) return text;
  return "a write to nodes (hidden: no permission to list them)";
}

// The ACL of a deleted directory is not known, so paths below it are hidden. So are very deep ones, since each level
// costs a lookup from the root.
bool Permissions::may_see(std::string_view path) const {
  constexpr int kDepthMax = 64;
  if (is_super_) return true;
  if (!is_serving_ || !path.starts_with('/') || std::ranges::count(path, '/') > kDepthMax) return false;
  for (std::string_view directory = path; directory.size() > 1;) {
    const size_t slash = directory.rfind('/');
    if (last_visible_.starts_with(directory.substr(0, slash + 1))) break;
    directory = directory.substr(0, slash);
    const auto acl = state_.acl(directory.empty() ? "/" : directory, state::super_identities());
    if (!acl || !state_.permitted(*acl, state::kRead, who_)) return false;
  }
  if (path != "/") last_visible_ = path;  // the root is visible without any permission
  return true;
}

}  // namespace conclave::server
