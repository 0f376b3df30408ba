// How clients prove who they are: section login of a configuration.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "security/sasl/gssapi.h"
#include "settings/report.h"
#include "settings/setting.h"

namespace conclave::server {

struct LoginSettings {
  std::string users;      // a file
  std::string keytab;     // a file; empty: as `users` says
  std::string principal;  // empty: as `users` says, or any in the keytab
  sasl::PrincipalNames principal_names;
  std::string lock_users;  // another file; empty: the lock service has no passwords
  std::vector<std::string> super_users;
  std::string super_subject;
  bool required = false;
  std::vector<std::string> schemes;
  bool has_sasl_provider = false;  // zoo.cfg names ZooKeeper's provider, which makes `sasl` ACLs valid there

  bool sasl_offered() const { return !users.empty() || !keytab.empty(); }
};

std::vector<settings::Setting> login_section(LoginSettings& s);

// Keys of zoo.cfg that check() reads by itself.
inline constexpr std::string_view kLoginZooKeys[] = {"sessionRequireClientSASLAuth", "superUser.*"};

// `certificates`: do clients show certificates?
void check(LoginSettings& login, bool certificates, settings::Report& report);

}  // namespace conclave::server
