#include "state/keys/packing/secrecy.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

namespace conclave::keys {

bool Secrecy::follow(const Users& users, Budget& budget) {
  if (std::exchange(revision_, users.revision()) == users.revision()) return false;
  writers_.clear();
  allows_deltas_ = true;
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
    if (std::ranges::none_of(writers_, has_same_roles)) writers_.push_back({.user = name});
    if (writers_.size() > kWritersMax) break;
  }
  return true;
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
