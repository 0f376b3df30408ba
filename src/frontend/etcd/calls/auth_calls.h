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
  // For one without a password.
  void change(const CallPtr& call, keys::UsersChange change);
  void add_user(const CallPtr& call, api::UserAddRequest request);
  void change_password(const CallPtr& call, api::PasswordRequest request);
  // The status, a list, or the user or role of that name: as the method of the call says.
  void look_up(const CallPtr& call, std::string name);

 private:
  void check_password(const CallPtr& call, const api::PasswordRequest& request);
  void lock_root_password_and_enable(const CallPtr& call);
  void change_with_password(const CallPtr& call, keys::UsersChange change, std::string password);
  void hash_and_change(const CallPtr& call, keys::UsersChange change, std::string password);
  void change_with_hash(const CallPtr& call, keys::UsersChange change, std::string_view base64);
  void send_user(Call& call, const std::string& name) const;
  void send_role(Call& call, const std::string& name) const;
  void send_names(Call& call) const;

  Cell& cell_;
  login::PasswordChecks passwords_;
  uint64_t logins_ = 0;
  size_t hashing_ = 0;
  Alive alive_;
};

}  // namespace conclave::frontend::etcd
