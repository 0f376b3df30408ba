#include "state/keys/packing/secrecy.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "base/checksum.h"

namespace conclave::keys {
namespace {

uint64_t hash_of_permissions(const Users& users, const Users::User& user) {
  uint64_t hash = 1;
  for (const std::string& role : user.roles) {
    if (!users.roles().contains(role)) continue;
    for (const Permission& one : users.roles().at(role)) {
      hash = xxh3_64(one.key, xxh3_64(one.range_end, hash + static_cast<uint64_t>(one.access)));
    }
  }
  return hash;
}

}  // namespace

bool Secrecy::follow(const Users& users, Budget& budget) {
  if (std::exchange(revision_, users.revision()) == users.revision()) return false;
  writers_.clear();
  allows_deltas_ = true;
  const uint64_t former_hash = std::exchange(permissions_hash_, 0);
  if (!users.enabled()) return false;
  budget.spend(users.cost_of_change());
  std::set<std::string_view> writing_roles;
  for (const auto& [name, permissions] : users.roles()) {
    for (const Permission& permission : permissions) {
      if (permission.access != Access::read) writing_roles.insert(name);
      if (permission.access == Access::write) allows_deltas_ = false;
    }
  }
  for (const auto& [name, user] : users.users()) {
    const auto can_write = [&](const std::string& role) { return writing_roles.contains(role); };
    const auto has_same_roles = [&](const Caller& writer) { return users.find(writer.user)->roles == user.roles; };
    if (user.roles.contains(kRoot) || std::ranges::none_of(user.roles, can_write)) continue;
    if (std::ranges::any_of(writers_, has_same_roles)) continue;
    writers_.push_back({.user = name});
    permissions_hash_ += hash_of_permissions(users, user);
    if (writers_.size() > kWritersMax) break;
  }
  return !writers_.empty() && permissions_hash_ != former_hash;
}

bool Secrecy::is_shared(const Users& users, BytesView key, Budget& budget) const {
  if (!users.enabled()) return true;
  if (revision_ != users.revision() || writers_.size() > kWritersMax) return false;
  return std::ranges::all_of(writers_, [&](const Caller& writer) {
    budget.spend(users.find(writer.user)->roles.size() * cost::kItem);
    return users.permits(writer, Access::read, {key, {}});
  });
}

}  // namespace conclave::keys
