#include "server/login/accounts_file.h"

#include <fmt/format.h>
#include <optional>
#include <utility>

#include "base/codec/utf8.h"
#include "base/log.h"
#include "base/printing/printable.h"
#include "os/files/secret_file.h"
#include "os/read_file.h"
#include "settings/load.h"

namespace conclave::server {

Result<std::string> read_accounts_text(const std::string& path) {
  if (auto safe = os::check_secret(path); !safe) return std::unexpected(safe.error());
  auto text = settings::read_text(os::read_whole_file, path);
  if (!text) return fail(text.error().kind, path + " " + text.error().message);
  return text;
}

std::string fault_of_names(const login::Accounts& accounts) {
  for (const std::string& name : accounts.names()) {
    if (!is_utf8(name)) return fmt::format("the name {} is not in UTF-8: save the file as UTF-8", printable(name));
  }
  return {};
}

Result<AccountsPtr> read_accounts(const std::string& path) {
  const auto text = read_accounts_text(path);
  if (!text) return std::unexpected(text.error());
  auto accounts = login::Accounts::read(*text);
  if (!accounts) return fail(accounts.error().kind, path + ": " + accounts.error().message);
  return std::make_shared<const login::Accounts>(*std::move(accounts));
}

AccountsFile::AccountsFile(std::string path, env::Executor& executor, env::Worker& worker)
    : path_(std::move(path)), files_(executor, worker, {path_}, [path = path_] { return read_accounts(path); }) {}

Result<> AccountsFile::load() {
  auto accounts = files_.read();
  if (!accounts) return std::unexpected(accounts.error());
  accounts_ = *std::move(accounts);
  log::info("server", "loaded the users of the lock service", {{"file", path_}, {"users", accounts_->size()}});
  warn();
  files_.watch([this](std::optional<Result<AccountsPtr>> read) {
    if (read) renew(*std::move(read));
  });
  return {};
}

void AccountsFile::renew(Result<AccountsPtr> read) {
  if (!read) {
    log::error("server", "cannot load the lock service's users file; keeping the previous users",
               {{"reason", read.error().message}});
    return;
  }
  accounts_ = *std::move(read);
  log::info("server", "reloaded the users of the lock service: the change applies to new logins",
            {{"file", path_}, {"users", accounts_->size()}});
  warn();
}

void AccountsFile::warn() const {
  const std::string fault = fault_of_names(*accounts_);
  if (!fault.empty()) log::warning("server", "invalid user in the users file", {{"file", path_}, {"reason", fault}});
}

}  // namespace conclave::server
