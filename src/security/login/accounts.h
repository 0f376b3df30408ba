// Users and the hashes of their passwords, from a file with lines `name:hash`; lines that begin with # are comments.
// `conclave user` writes it. Immutable once read; may be used on another thread.
//
//   alice:$scrypt$ln=14,r=8,p=5$...
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "security/login/password_hash.h"

namespace conclave::login {

class Accounts {
 public:
  // Errors name the line, and never what may be a password.
  static Result<Accounts> read(std::string_view text);

  // Slow, and as slow for somebody who is not there.
  bool know(std::string_view user, BytesView password) const;
  // Another one when the user has another password; empty: there is no such user.
  std::string mark_of(std::string_view user) const;
  std::vector<std::string> names() const;
  size_t size() const { return hashes_.size(); }

 private:
  std::map<std::string, PasswordHash, std::less<>> hashes_;
};

// May somebody be called so? A name ends at the colon and stands in access control lists, `sasl:NAME`.
Result<> check_user_name(std::string_view name);

// The text of such a file with this line for the user, in the place of the one that there is, or without any where
// `hash` is null. Everything else stays as it is.
std::string with_account(std::string_view text, std::string_view user, const PasswordHash* hash);

}  // namespace conclave::login
