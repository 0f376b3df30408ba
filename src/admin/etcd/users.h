// Copies users and roles. Only a snapshot has password hashes; the API does not give them out.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "admin/etcd/store.h"

namespace conclave::cli::etcd_import {

struct UsersAndRoles {
  std::map<std::string, std::vector<keys::Permission>> roles;
  std::map<std::string, std::vector<std::string>> users;  // with their roles
  std::map<std::string, std::string> password_hashes;
  std::vector<std::string> warnings;  // one for each hash that a cell would refuse
};

struct AddedUsers {
  size_t passwords = 0;
  std::vector<std::string> warnings;
};

Outcome<UsersAndRoles> read_users(Store& store);

// A cell refuses them until its upgrade from release 0.2.0 is finalized.
bool refuses_password_hashes(Store& cell);

// Only adds: a user or role that the cell has keeps its password, roles and permissions. Warns of each that
// differs from the source afterwards.
Outcome<AddedUsers> add_users(Store& cell, const UsersAndRoles& wanted);

}  // namespace conclave::cli::etcd_import
