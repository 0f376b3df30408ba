#include "admin/etcd/users.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/codec/base64.h"
#include "base/printing/printable.h"
#include "security/login/password_hash.h"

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

std::string password_not_copied(const std::string& user, std::string_view why) {
  return fmt::format("the password of user {} is not copied: {}", printable(user), why);
}

void read_password_hashes(const SnapshotFile& file, UsersAndRoles* all) {
  for (const auto& [user, hash] : file.password_hashes()) {
    if (const auto parsed = login::PasswordHash::parse(hash)) {
      all->password_hashes[user] = hash;
    } else {
      all->warnings.push_back(password_not_copied(user, parsed.error().message));
    }
  }
}

Outcome<> add_with_password(Store& cell, const std::string& user, const std::string& hash, AddedUsers* result) {
  const auto added = cell.ask<api::HeaderResponse>(
      Method::user_add, api::UserAddRequest{.name = user, .hashed_password = base64_encode(hash)});
  if (added) {
    ++result->passwords;
  } else if (added.error().status == api::status_of(Code::user_exists)) {
    result->warnings.push_back(password_not_copied(user, "the user already exists in the cell"));
  } else {
    return std::unexpected(added.error());
  }
  return {};
}

// Creates the user without a password, unless it exists, and grants the roles.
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
  if (store.is_file()) read_password_hashes(store.file(), &all);
  return all;
}

bool refuses_password_hashes(Store& cell) {
  // No cell can add this user, who has no name.
  const auto tried = cell.ask<api::HeaderResponse>(Method::user_add, api::UserAddRequest{.hashed_password = "-"});
  return !tried && tried.error().status.code == api::StatusCode::unimplemented;
}

Outcome<AddedUsers> add_users(Store& cell, const UsersAndRoles& wanted) {
  AddedUsers result;
  for (const auto& [user, hash] : wanted.password_hashes) {
    if (auto added = add_with_password(cell, user, hash, &result); !added) return std::unexpected(added.error());
  }
  for (const auto& [role, permissions] : wanted.roles) {
    if (auto added = add_role(cell, role, permissions); !added) return std::unexpected(added.error());
  }
  for (const auto& [user, roles] : wanted.users) {
    if (auto added = add_user(cell, user, roles); !added) return std::unexpected(added.error());
  }
  const auto found = read_users(cell);
  if (!found) return std::unexpected(found.error());
  compare(wanted.roles, found->roles, "role", "permissions", &result.warnings);
  compare(wanted.users, found->users, "user", "roles", &result.warnings);
  return result;
}

}  // namespace conclave::cli::etcd_import
