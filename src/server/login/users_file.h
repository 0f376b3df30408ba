// Logins by SASL: the file of the users, and the server's keys for Kerberos. Read at the start, and again when
// the file changes, for logins made from then on. Files that others may read are refused. Loop thread only; reads on a
// worker once the loop runs.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "env/world.h"
#include "process/watched_files.h"
#include "security/sasl/users.h"
#include "server/login/kerberos.h"
#include "server/login/settings.h"

namespace conclave::server {

struct Logins {
  std::shared_ptr<const sasl::Users> users;  // none, if there is no file
  std::shared_ptr<const Kerberos> kerberos;  // null: it is not offered
  std::string fault;                         // why some of the users cannot log in; empty: all can
};

class UsersFile {
 public:
  // `replays`: the file for Kerberos to note tickets in.
  UsersFile(const LoginSettings& settings, std::string replays, env::World world);

  // The first time, before any login.
  Result<> load();
  // Empty before load().
  const Logins& logins() const { return logins_; }
  const std::string& problem() const { return files_.problem(); }

 private:
  void renew(Result<Logins> read);
  void warn() const;

  const std::string path_;
  Logins logins_;
  process::WatchedFiles<Logins> files_;
};

// Where Kerberos notes the tickets that it was shown.
std::string replays_file(const std::string& data_directory);

// Errors of both name the file, and never a password. `may_be_empty`: a section without users is accepted.
Result<sasl::Users> read_users(const std::string& path, const sasl::Service& service = sasl::kForClients,
                               bool may_be_empty = false);
Result<Logins> read_logins(const LoginSettings& settings, const std::string& replays, bool may_be_empty = false);

}  // namespace conclave::server
