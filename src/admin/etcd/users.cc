#include "admin/etcd/users.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

namespace conclave::cli::etcd_import {
namespace {

using api::Method;
using keys::Code;

// `harmless`: a refusal that the comparison afterwards covers.
template <class Request>
Outcome<> change(Store& cell, Method method, const Request& request, Code harmless) {
  const auto changed = cell.ask<api::HeaderResponse>(method, request);
  if (changed || changed.error().status == api::status_of(harmless)) return {};
  return std::unexpected(changed.error());
}

// Older releases of etcd take permissions on empty ranges, which a cell refuses.
Outcome<> add_role(Store& cell, const std::string& role, const std::vector<keys::Permission>& permissions) {
  Outcome<> added = change(cell, Method::role_add, api::NameRequest{role}, Code::role_exists);
  for (size_t i = 0; added && i < permissions.size(); ++i) {
    added = change(cell, Method::role_grant_permission, api::GrantPermissionRequest{role, permissions[i]},
                   Code::invalid_user_change);
  }
  return added;
}

Outcome<> add_user(Store& cell, const std::string& user, const std::vector<std::string>& roles) {
  const api::UserAddRequest request{.name = user, .options = api::UserOptions{.no_password = true}};
  Outcome<> added = change(cell, Method::user_add, request, Code::user_exists);
  for (size_t i = 0; added && i < roles.size(); ++i) {
    added = change(cell, Method::user_grant_role, api::GrantRoleRequest{user, roles[i]}, Code::role_not_found);
  }
  return added;
}

template <class Named>
void compare(const Named& wanted, const Named& found, std::string_view kind, std::string_view parts,
             std::vector<std::string>* differences) {
  for (const auto& [name, own] : wanted) {
    const auto other = found.find(name);
    if (other != found.end() && std::ranges::is_permutation(own, other->second)) continue;
    differences->push_back(fmt::format("{} {} has different {} in the cell than in the source", kind, name, parts));
  }
}

}  // namespace

Outcome<UsersAndRoles> read_users(Store& store) {
  UsersAndRoles all;
  const auto roles = store.ask<api::RolesResponse>(Method::role_list, api::Empty());
  if (!roles) return std::unexpected(roles.error());
  for (const std::string& role : roles->roles) {
    auto got = store.ask<api::RoleResponse>(Method::role_get, api::RoleRequest{role});
    if (!got) return std::unexpected(got.error());
    if (role == keys::kRoot) got->perm.clear();  // it may do everything, which only some releases list
    all.roles[role] = std::move(got->perm);
  }
  const auto users = store.ask<api::UsersResponse>(Method::user_list, api::Empty());
  if (!users) return std::unexpected(users.error());
  for (const std::string& user : users->users) {
    auto got = store.ask<api::RolesResponse>(Method::user_get, api::NameRequest{user});
    if (!got) return std::unexpected(got.error());
    all.users[user] = std::move(got->roles);
  }
  return all;
}

Outcome<std::vector<std::string>> add_users(Store& cell, const UsersAndRoles& wanted) {
  for (const auto& [role, permissions] : wanted.roles) {
    if (auto added = add_role(cell, role, permissions); !added) return std::unexpected(added.error());
  }
  for (const auto& [user, roles] : wanted.users) {
    if (auto added = add_user(cell, user, roles); !added) return std::unexpected(added.error());
  }
  const auto found = read_users(cell);
  if (!found) return std::unexpected(found.error());
  std::vector<std::string> differences;
  compare(wanted.roles, found->roles, "role", "permissions", &differences);
  compare(wanted.users, found->users, "user", "roles", &differences);
  return differences;
}

}  // namespace conclave::cli::etcd_import
