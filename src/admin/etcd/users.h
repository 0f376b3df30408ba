// Copies users and roles. The API does not give out passwords.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "admin/etcd/store.h"

namespace conclave::cli::etcd_import {

struct UsersAndRoles {
  std::map<std::string, std::vector<keys::Permission>> roles;
  std::map<std::string, std::vector<std::string>> users;  // with their roles
};

Outcome<UsersAndRoles> read_users(Store& store);

// Only adds: a user or role that the cell has keeps its password, roles and permissions. Returns a line for each that
// differs from the source afterwards.
Outcome<std::vector<std::string>> add_users(Store& cell, const UsersAndRoles& wanted);

}  // namespace conclave::cli::etcd_import
