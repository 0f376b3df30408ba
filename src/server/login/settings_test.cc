// Keys of zoo.cfg that say who clients must be, as ZooKeeper 3.8 takes them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/testing/zoo_cfg.h"

namespace conclave::server::zoo_login_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

const std::string kUsers = "dataDir=/d\nconclave.login.users=/etc/jaas.conf\n";

TEST(ZooLogin, WhatServedZooKeeperServesHere) {
  const Loaded loaded = load_text(kUsers +
                                  "enforce.auth.enabled=true\nenforce.auth.schemes=sasl, digest\nsuperUser=root\n"
                                  "zookeeper.superUser.1=admin\n"
                                  "X509AuthenticationProvider.superUser=CN=admin,O=Example\n");
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_THAT(loaded.warnings, IsEmpty());
  const LoginSettings& login = loaded.configuration.login;
  EXPECT_EQ(login.users, "/etc/jaas.conf");
  EXPECT_TRUE(login.required);
  EXPECT_THAT(login.schemes, ElementsAre("sasl", "digest"));
  EXPECT_THAT(login.super_users, ElementsAre("root", "admin"));
  EXPECT_EQ(login.super_subject, "CN=admin,O=Example");
}

TEST(ZooLogin, SaslRequiredIsShortForBothKeysAndGoesBeforeThem) {
  const Loaded loaded =
      load_text(kUsers + "sessionRequireClientSASLAuth=true\nenforce.auth.enabled=false\nenforce.auth.schemes=ip\n");
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_TRUE(loaded.configuration.login.required);
  EXPECT_THAT(loaded.configuration.login.schemes, ElementsAre("sasl"));
  EXPECT_FALSE(load_text(kUsers + "sessionRequireClientSASLAuth=false\n").configuration.login.required);
}

TEST(ZooLogin, NamesOfKerberos) {
  const Loaded loaded = load_text(
      "dataDir=/d\nconclave.login.keytab=/etc/a.keytab\nsessionRequireClientSASLAuth=true\n"
      "kerberos.removeHostFromPrincipal=true\nzookeeper.kerberos.removeRealmFromPrincipal=true\n");
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_THAT(loaded.warnings, IsEmpty());
  EXPECT_EQ(loaded.configuration.login.keytab, "/etc/a.keytab");
  EXPECT_TRUE(loaded.configuration.login.principal_names.without_host);
  EXPECT_TRUE(loaded.configuration.login.principal_names.without_realm);

  const Loaded other = load_text(
      "dataDir=/d\nconclave.login.principal=zookeeper/a@B\nkerberos.removeHostFromPrincipal=yes\n"
      "security.auth_to_local=RULE:[1:$1]\n");
  EXPECT_THAT(other.errors, IsEmpty());
  EXPECT_THAT(other.warnings,
              ElementsAre(HasSubstr("principal: this setting has no effect without"),
                          HasSubstr("removeHostFromPrincipal"), HasSubstr("Kerberos names cannot be rewritten")));
  EXPECT_FALSE(other.configuration.login.principal_names.without_host);
}

TEST(ZooLogin, WhatWouldKeepEverybodyOutIsRefused) {
  const std::pair<const char*, const char*> cases[] = {
      {"sessionRequireClientSASLAuth=maybe",
       "zoo.cfg:2: error: sessionRequireClientSASLAuth: \"maybe\" is neither true nor false"},
      {"enforce.auth.enabled=true", "zoo.cfg:2: error: enforce.auth.enabled: enforce.auth.schemes must also be set"},
      {"enforce.auth.schemes=x509\nenforce.auth.enabled=true",
       "zoo.cfg:2: error: enforce.auth.schemes: x509 authentication requires TLS with client certificates"},
      {"enforce.auth.schemes=kerberos\nenforce.auth.enabled=true",
       "zoo.cfg:2: error: enforce.auth.schemes: unknown authentication scheme \"kerberos\": use sasl, x509, digest or "
       "ip"},
  };
  for (const auto& [lines, error] : cases) {
    EXPECT_THAT(load_text(std::string("dataDir=/d\n") + lines + "\n").errors, ElementsAre(HasSubstr(error)));
  }
}

// As ZooKeeper, which serves and refuses each client.
TEST(ZooLogin, SaslIsRequiredWithoutUsers) {
  for (const std::string key : {"sessionRequireClientSASLAuth", "enforce.auth.schemes"}) {
    const std::string lines = key == "enforce.auth.schemes" ? "enforce.auth.schemes=sasl\nenforce.auth.enabled=true\n"
                                                            : "sessionRequireClientSASLAuth=true\n";
    const Loaded loaded = load_text("dataDir=/d\n" + lines);
    EXPECT_THAT(loaded.errors, IsEmpty());
    EXPECT_THAT(
        loaded.warnings,
        ElementsAre(HasSubstr("zoo.cfg:2: warning: " + key +
                              ": no SASL users are configured: set conclave.login.users to the JAAS file (ZooKeeper's "
                              "-Djava.security.auth.login.config). Without SASL users every client is refused")));
    EXPECT_TRUE(loaded.configuration.login.required);
    EXPECT_THAT(loaded.configuration.login.schemes, ElementsAre("sasl"));
  }
}

}  // namespace
}  // namespace conclave::server::zoo_login_test
