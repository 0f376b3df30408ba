// The file of the lock service's users: read at the start, and again when it changes, for logins made from then on. It
// is refused when others may read it. Loop thread only; reads on a worker once the loop runs.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "env/executor.h"
#include "process/watched_files.h"
#include "security/login/accounts.h"

namespace conclave::server {

using AccountsPtr = std::shared_ptr<const login::Accounts>;

class AccountsFile {
 public:
  AccountsFile(std::string path, env::Executor& executor, env::Worker& worker);

  // The first time, before any login.
  Result<> load();
  // Null before load().
  AccountsPtr accounts() const { return accounts_; }
  const std::string& problem() const { return files_.problem(); }

 private:
  void renew(Result<AccountsPtr> read);
  void warn() const;

  const std::string path_;
  AccountsPtr accounts_;
  process::WatchedFiles<AccountsPtr> files_;
};

// What is in such a file. Errors name it.
// Why some of them cannot log in; empty: all can.
std::string fault_of_names(const login::Accounts& accounts);
Result<AccountsPtr> read_accounts(const std::string& path);
Result<std::string> read_accounts_text(const std::string& path);

}  // namespace conclave::server
