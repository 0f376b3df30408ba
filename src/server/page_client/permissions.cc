#include "server/page_client/permissions.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/codec/text.h"
#include "state/keys/keyspace.h"
#include "state/service/service.h"

namespace conclave::server {
namespace {

constexpr char kEtcdScheme[] = "etcd";

}  // namespace

keys::Caller etcd_caller(const state::Identities& who) {
  const auto found = std::ranges::find(who, kEtcdScheme, &state::Identity::scheme);
  if (found == who.end()) return {};
  const size_t at = found->id.rfind('@');
  return {.user = found->id.substr(0, at), .mark = parse_hex<uint64_t>(found->id.substr(at + 1)).value_or(0)};
}

state::Identity etcd_identity(const keys::Caller& caller) {
  return {.scheme = kEtcdScheme, .id = fmt::format("{}@{:x}", caller.user, caller.mark)};
}

Permissions::Permissions(const replica::ReplicaPort& replica, const state::Identities& who, bool keys_open)
    : state_(replica.state()),
      who_(who),
      is_super_(std::ranges::any_of(who, [](const state::Identity& one) { return one.scheme == "super"; })),
      is_serving_(replica.serving()),
      keys_open_(keys_open),
      caller_(etcd_caller(who)) {}

std::string Permissions::path(std::string_view path) const {
  return std::string(may_see(path) ? path : kHiddenPath);
}

std::string Permissions::write_text(std::string text, const std::optional<Subjects>& subjects) const {
  if (is_super_) return text;
  if (!subjects) return "a write";
  if (subjects->keyspace && !(may_use_keys() && state_.keyspace().users().is_root(caller_))) {
    return "a write to etcd keys, leases or users (hidden: no read permission)";
  }
  if (std::ranges::all_of(subjects->paths, [this](const std::string& one) { return may_see(one); })) return text;
  return "a write to nodes (hidden: no permission to list them)";
}

std::optional<BytesView> Permissions::data_since(std::string_view path, Zxid since) const {
  if (!may_see(path)) return std::nullopt;
  const auto node = state_.get(path, who_);
  return node && node->stat.mzxid > since ? std::optional<BytesView>(node->data) : std::nullopt;
}

bool Permissions::may_use_keys() const {
  return is_super_ || (keys_open_ && is_serving_ && state_.keyspace().users().admit(caller_) == keys::Code::ok);
}

bool Permissions::may_read(keys::Span keys) const {
  return is_super_ || (may_use_keys() && state_.keyspace().users().permits(caller_, keys::Access::read, keys));
}

bool Permissions::may_see_etcd_clients(bool are_addresses_public) const {
  const keys::Users& users = state_.keyspace().users();
  return is_super_ || (may_use_keys() && (users.enabled() ? users.is_root(caller_) : are_addresses_public));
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
