#include "server/login/settings.h"

#include <fmt/format.h>

#include "settings/spelling/scalars.h"

namespace conclave::server {

std::vector<settings::Setting> login_section(LoginSettings& s) {
  using namespace settings;
  return {
      {"login.users", "", &s.users, "path",
       "ZooKeeper JAAS file whose `Server` section lists SASL users with their passwords, a Kerberos keytab, or both; "
       "SASL is disabled if `users` and `keytab` are empty."},
      {"login.keytab", "", &s.keytab, "path",
       "Kerberos keytab of the server; if set, it overrides the keytab in the `users` file."},
      {"login.principal", "", &s.principal, "principal",
       "Kerberos service principal, such as `zookeeper/HOST@REALM` (empty means the principal in the `users` file, or "
       "else any principal in the keytab)."},
      {"login.remove_host", "kerberos.removeHostFromPrincipal", &s.principal_names.without_host, "",
       "Drop the host from Kerberos names, so that `app/host@REALM` becomes `app@REALM`."},
      {"login.remove_realm", "kerberos.removeRealmFromPrincipal", &s.principal_names.without_realm, "",
       "Drop the realm from Kerberos names, so that `alice@REALM` becomes `alice`. Users outside the server's realm "
       "are refused."},
      {"login.lock_users", "", &s.lock_users, "path",
       "Password file of the lock service, as written by `conclave user` (empty means none)."},
      {"login.super_users", "superUser", &s.super_users, "users",
       "SASL and lock service users who have all permissions (empty means none). In zoo.cfg, each `superUser.N` key "
       "adds one super user."},
      {"login.super_subject", "X509AuthenticationProvider.superUser", &s.super_subject, "subject",
       "Subject of the client certificate that has all permissions, as shown by `whoami` (empty means none)."},
      {"login.required", "enforce.auth.enabled", &s.required, "",
       "Refuse ZooKeeper and lock service clients not authenticated by one of `schemes` or as the super user."},
      {"login.schemes", "enforce.auth.schemes", &s.schemes, "schemes",
       "Authentication schemes (`sasl`, `x509`, `digest`, `ip`, or `super` to admit nobody else) that satisfy "
       "`login.required`, which needs at least "
       "one. The `digest` scheme accepts any password, and `ip` accepts any address. In zoo.cfg, "
       "`sessionRequireClientSASLAuth=true` requires `sasl`."},
  };
}

namespace {

void settle_zoo_keys(LoginSettings& login, settings::Report& report) {
  constexpr std::string_view kFurtherSuperUser = "superUser.", kSaslRequired = "sessionRequireClientSASLAuth";
  for (const settings::Property& property : report.properties()) {
    const std::string_view key = settings::without_prefix(property.key);
    const settings::SourceLine where = report.line_of(property);
    if (key.starts_with(kFurtherSuperUser)) login.super_users.emplace_back(settings::trim(property.value));
    login.has_sasl_provider |=
        key.starts_with("authProvider.") && property.value.contains("SASLAuthenticationProvider");
    if (key != kSaslRequired) continue;
    const auto on = settings::parse_boolean(property.value);
    if (!on) report.error(where, fmt::format("{}: {}", property.key, on.error().message));
    if (!on.value_or(false)) continue;
    login.required = true;
    login.schemes = {"sasl"};
    for (const char* setting : {"login.required", "login.schemes"}) report.note(setting, where, property.key);
  }
}

}  // namespace

void check(LoginSettings& login, bool certificates, settings::Report& report) {
  settle_zoo_keys(login, report);
  if (!login.principal.empty() && !login.sasl_offered()) {
    report.warn("login.principal", "this setting has no effect without " + report.name("login.keytab"));
  }
  if (!login.required) return;
  if (login.schemes.empty()) report.error("login.required", report.name("login.schemes") + " must also be set");
  for (const std::string& scheme : login.schemes) {
    if (scheme == "sasl" && !login.sasl_offered() && login.lock_users.empty()) {
      const std::string reason = fmt::format(
          "no SASL users are configured: set {} to the JAAS file (ZooKeeper's -Djava.security.auth.login.config)",
          report.name("login.users"));
      if (!report.name("login.schemes").ends_with("login.schemes")) {  // ZooKeeper's keys, with which it serves
        report.warn("login.schemes", reason + ". Without SASL users every client is refused");
      } else {
        report.error("login.schemes", reason);
      }
    } else if (scheme == "x509" && !certificates) {
      report.error("login.schemes", "x509 authentication requires TLS with client certificates");
    } else if (scheme != "sasl" && scheme != "x509" && scheme != "digest" && scheme != "ip" && scheme != "super") {
      report.error("login.schemes",
                   fmt::format("unknown authentication scheme \"{}\": use sasl, x509, digest or ip", scheme));
    }
  }
}

}  // namespace conclave::server
