#include "security/login/identities.h"

#include <gtest/gtest.h>

namespace conclave::login::identities_test {
namespace {

using state::Identities;

TEST(IdentitiesTest, AUserIsOneToEveryProtocol) {
  Identities who;
  add_user("alice", {"root"}, &who);
  add_user("alice", {"root"}, &who);
  EXPECT_EQ(who, (Identities{{"sasl", "alice"}}));
  add_user("root", {"admin", "root"}, &who);
  EXPECT_EQ(who, (Identities{{"sasl", "alice"}, {"super", ""}, {"sasl", "root"}}));
  Identities other;
  add_user("admin", {"admin", "root"}, &other);
  EXPECT_EQ(other, (Identities{{"super", ""}, {"sasl", "admin"}}));
}

TEST(IdentitiesTest, ACertificateOfNobodyIsNotThatOfTheSuperUser) {
  Identities who;
  add_certified("", "", &who);
  EXPECT_TRUE(who.empty());
  add_certified("CN=a", "", &who);
  EXPECT_EQ(who, (Identities{{"x509", "CN=a"}}));
}

TEST(IdentitiesTest, WhoseNameBeginsAsTheSuperUsersIsAnother) {
  for (const char* user : {"roo", "root2", "root@REALM", "Root"}) {
    Identities who;
    add_user(user, {"root"}, &who);
    EXPECT_EQ(who, (Identities{{"sasl", user}}));
  }
  for (const char* subject : {"CN=admi", "CN=admin2", "CN=admin,O=Other"}) {
    Identities who;
    add_certified(subject, "CN=admin", &who);
    EXPECT_EQ(who, (Identities{{"x509", subject}}));
  }
}

TEST(IdentitiesTest, OneOfTheSchemesIsEnough) {
  EXPECT_TRUE(is_let_in({{"ip", "10.0.0.1"}}, {}));
  EXPECT_FALSE(is_let_in({{"ip", "10.0.0.1"}}, {"sasl", "x509"}));
  EXPECT_TRUE(is_let_in({{"ip", "10.0.0.1"}, {"x509", "CN=a"}}, {"sasl", "x509"}));
  EXPECT_TRUE(is_let_in({{"sasl", "alice"}}, {"sasl", "x509"}));
  EXPECT_TRUE(is_let_in({{"super", ""}}, {"sasl"}));
}

}  // namespace
}  // namespace conclave::login::identities_test
