#include "server/login/check_files.h"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <ranges>
#include <vector>

#include "server/login/accounts_file.h"
#include "server/login/users_file.h"

namespace conclave::server {

void check_files(const LoginSettings& login, const std::string& replays, const settings::SourceLine& where,
                 settings::Problems* problems) {
  bool kerberos = false;  // its users are not in a file
  std::vector<std::string> known;
  if (login.sasl_offered()) {
    const auto logins = read_logins(login, replays);
    if (!logins) problems->error(where, "login: " + logins.error().message);
    if (logins && !logins->fault.empty()) problems->warn(where, "login.users: " + logins->fault);
    kerberos = !logins || logins->kerberos != nullptr;
    if (logins) std::ranges::copy(std::views::keys(logins->users->all()), std::back_inserter(known));
  }
  if (!login.lock_users.empty()) {
    const auto accounts = read_accounts(login.lock_users);
    if (!accounts) problems->error(where, "login.lock_users: " + accounts.error().message);
    const std::string fault = accounts ? fault_of_names(**accounts) : "";
    if (!fault.empty()) problems->warn(where, fmt::format("login.lock_users: {}: {}", login.lock_users, fault));
    if (accounts) std::ranges::copy((*accounts)->names(), std::back_inserter(known));
  }
  for (const std::string& user : login.super_users) {
    if (kerberos || std::ranges::find(known, user) != known.end()) continue;
    problems->warn(where, fmt::format("login.super_users: the super user {} is not defined in any users file", user));
  }
}

}  // namespace conclave::server
