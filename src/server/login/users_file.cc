#include "server/login/users_file.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <string.h>
#include <utility>

#include "base/codec/text.h"
#include "base/codec/utf8.h"
#include "base/log.h"
#include "os/files/secret_file.h"
#include "os/read_file.h"
#include "settings/load.h"
#include "settings/spelling/text_encoding.h"

namespace conclave::server {
namespace {

// Overwritten when it is no longer needed, so that no core file has it.
class Wiped {
 public:
  explicit Wiped(std::string* text) : text_(*text) {}
  ~Wiped() { ::explicit_bzero(text_.data(), text_.size()); }
  Wiped(const Wiped&) = delete;
  Wiped& operator=(const Wiped&) = delete;

 private:
  std::string& text_;
};

// Clients send their names in UTF-8, and editors save other things.
std::string fault_of_encoding(const std::string& path) {
  const auto bytes = os::read_whole_file(path);
  auto text = bytes ? settings::decode_text(*bytes) : bytes;
  if (!text) return {};
  const Wiped wiped(&*text);
  size_t number = 1;
  for (std::string_view rest = *text; !rest.empty(); ++number) {
    const std::string_view line = take_line(&rest);
    if (line.contains("user_") && !is_utf8(line)) {
      return fmt::format("{}: line {} is not in UTF-8: the user on that line cannot log in. Save the file as UTF-8",
                         path, number);
    }
  }
  return {};
}

}  // namespace

Result<sasl::Users> read_users(const std::string& path, const sasl::Service& service, bool may_be_empty) {
  if (auto safe = os::check_secret(path); !safe) return std::unexpected(safe.error());
  const auto refuse = [&](const Error& error) { return fail(error.kind, path + ": " + error.message); };
  auto content = os::read_whole_file(path);
  if (!content) return refuse(content.error());
  const Wiped wiped_content(&*content);
  auto text = settings::decode_text(*content);
  if (!text) return refuse(text.error());
  const Wiped wiped_text(&*text);
  auto users = sasl::Users::read(*text, service, may_be_empty);
  if (!users) return refuse(users.error());
  return users;
}

std::string replays_file(const std::string& data_directory) {
  return data_directory + "/kerberos.replays";
}

Result<Logins> read_logins(const LoginSettings& settings, const std::string& replays, bool may_be_empty) {
  sasl::Users users;
  if (!settings.users.empty()) {
    auto read = read_users(settings.users, sasl::kForClients, may_be_empty);
    if (!read) return std::unexpected(read.error());
    users = *std::move(read);
  }
  Logins logins;
  if (!settings.users.empty()) logins.fault = fault_of_encoding(settings.users);
  if (users.service_keys() || !settings.keytab.empty()) {
    sasl::ServiceKeys keys = users.service_keys().value_or(sasl::ServiceKeys());
    if (!settings.keytab.empty()) keys.keytab = settings.keytab;
    if (!settings.principal.empty()) keys.principal = settings.principal;
    if (keys.keytab.empty()) {
      return fail(ErrorKind::invalid_argument,
                  settings.users + ": the JAAS Kerberos login module has no keytab: add keyTab=\"PATH\"");
    }
    auto kerberos = Kerberos::open(keys, replays);
    if (!kerberos) return std::unexpected(kerberos.error());
    logins.kerberos = *std::move(kerberos);
  }
  logins.users = std::make_shared<const sasl::Users>(std::move(users));
  return logins;
}

UsersFile::UsersFile(const LoginSettings& settings, std::string replays, env::World world)
    : path_(settings.users),
      files_(world.executor, world.snapshot_worker, {settings.users}, [settings, replays = std::move(replays)] {
        return read_logins(settings, replays, /*may_be_empty=*/true);
      }) {}

Result<> UsersFile::load() {
  auto logins = files_.read();
  if (!logins) return std::unexpected(logins.error());
  // A file without users is a mistake at start-up. Later, it means that the last user was removed.
  if (!path_.empty() && logins->users->size() == 0) {
    if (const auto strict = read_users(path_); !strict) return std::unexpected(strict.error());
  }
  logins_ = *std::move(logins);
  log::info(
      "server", "SASL authentication is enabled for clients",
      {{"file", path_}, {"users", logins_.users->size()}, {"kerberos", logins_.kerberos == nullptr ? "no" : "yes"}});
  warn();
  files_.watch([this](std::optional<Result<Logins>> read) {
    if (read) renew(*std::move(read));
  });
  return {};
}

void UsersFile::renew(Result<Logins> read) {
  if (!read) {
    log::error("server", "cannot load the changed users file; keeping the previous users",
               {{"reason", read.error().message}});
    return;
  }
  logins_ = *std::move(read);
  log::info("server", "reloaded the users file: the change applies to new logins",
            {{"file", path_}, {"users", logins_.users->size()}});
  warn();
}

void UsersFile::warn() const {
  if (!logins_.fault.empty()) log::warning("server", "invalid user in the users file", {{"reason", logins_.fault}});
}

}  // namespace conclave::server
