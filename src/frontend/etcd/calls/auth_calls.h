// Users, roles and logins. Passwords are hashed and checked on another thread; the log gets only the hashes. Loop
// thread only.
#pragma once

#include <string>

#include "frontend/etcd/core/cell.h"
#include "security/login/password_checks.h"

namespace conclave::frontend::etcd {

class AuthCalls {
 public:
  explicit AuthCalls(Cell& cell);

  void authenticate(const CallPtr& call, api::PasswordRequest request);
  void enable(const CallPtr& call) { change(call, {.kind = Kind::enable}); }
  void disable(const CallPtr& call) { change(call, {.kind = Kind::disable}); }
  void status(const CallPtr& call);

  void add_user(const CallPtr& call, api::UserAddRequest request);
  void delete_user(const CallPtr& call, const api::NameRequest& request);
  void change_password(const CallPtr& call, api::PasswordRequest request);
  void grant_role(const CallPtr& call, const api::GrantRoleRequest& request);
  void revoke_role(const CallPtr& call, const api::RevokeRoleRequest& request);
  void get_user(const CallPtr& call, const api::NameRequest& request);
  void list_users(const CallPtr& call);

  void add_role(const CallPtr& call, const api::NameRequest& request);
  void delete_role(const CallPtr& call, const api::RoleRequest& request);
  void grant_permission(const CallPtr& call, const api::GrantPermissionRequest& request);
  void revoke_permission(const CallPtr& call, const api::RevokePermissionRequest& request);
  void get_role(const CallPtr& call, const api::RoleRequest& request);
  void list_roles(const CallPtr& call);

 private:
  using Kind = keys::UsersChange::Kind;

  // For one without a password.
  void change(const CallPtr& call, keys::UsersChange change);
  void check_password(const CallPtr& call, const api::PasswordRequest& request);
  void lock_root_password_and_enable(const CallPtr& call);
  void change_with_password(const CallPtr& call, keys::UsersChange change, std::string password);
  void hash_and_change(const CallPtr& call, keys::UsersChange change, std::string password);
  void change_with_hash(const CallPtr& call, keys::UsersChange change, std::string_view base64);
  void send_user(Call& call, const std::string& name) const;
  void send_role(Call& call, const std::string& name) const;
  template <class Response, class Named>
  void send_names(Call& call, const Named& named) const;

  Cell& cell_;
  login::PasswordChecks passwords_;
  uint64_t logins_ = 0;
  size_t hashing_ = 0;
  Alive alive_;
};

}  // namespace conclave::frontend::etcd
