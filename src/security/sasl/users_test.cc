#include "security/sasl/users.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::sasl::users_test {
namespace {

using testing::HasSubstr;
using testing::Not;

std::string error_of(std::string_view file) {
  const auto users = Users::read(file);
  return users ? "none" : users.error().message;
}

bool knows(const Users& users, std::string_view name, std::string_view password) {
  const Secret* secret = users.find(name);
  return secret != nullptr && secret->plain == secret_of(name, password).plain;
}

TEST(Users, AFileOfZooKeeperAsItIs) {
  const auto users = Users::read(R"(
/* The ensemble's. */
QuorumServer {
       org.apache.zookeeper.server.auth.DigestLoginModule required
       user_peer="not for clients";
};
Server {  // clients
       org.apache.zookeeper.server.auth.DigestLoginModule required
       user_super="adminsecret"
       user_bob="say \"bob\", \101\\"
       debug=true
       "user_mary ann"="x // no comment";
       com.example.Other optional user_eve=plain-word_1;
};
Client { M required username="bob" password="bobsecret"; };
)");
  ASSERT_TRUE(users) << users.error().message;
  EXPECT_EQ(users->size(), 4u);
  EXPECT_TRUE(knows(*users, "super", "adminsecret"));
  EXPECT_TRUE(knows(*users, "bob", "say \"bob\", A\\"));
  EXPECT_TRUE(knows(*users, "mary ann", "x // no comment"));
  EXPECT_TRUE(knows(*users, "eve", "plain-word_1"));
  EXPECT_FALSE(knows(*users, "bob", "bob"));
  EXPECT_EQ(users->find("peer"), nullptr);
}

TEST(Users, TheServersKeysForKerberos) {
  const auto users = Users::read(R"(
Server {
       com.sun.security.auth.module.Krb5LoginModule required
       useKeyTab=true
       keyTab="/etc/zookeeper/conf/zookeeper.keytab"
       storeKey=true
       useTicketCache=false
       principal="zookeeper/zoo1.example@EXAMPLE";
};
Client {
       com.sun.security.auth.module.Krb5LoginModule required
       keyTab="/etc/client.keytab"
       principal="app@EXAMPLE";
};
)");
  ASSERT_TRUE(users) << users.error().message;
  EXPECT_EQ(users->size(), 0u);
  ASSERT_TRUE(users->service_keys());
  EXPECT_EQ(users->service_keys()->keytab, "/etc/zookeeper/conf/zookeeper.keytab");
  EXPECT_EQ(users->service_keys()->principal, "zookeeper/zoo1.example@EXAMPLE");

  const auto both = Users::read("Server { M required user_a=\"b\" keyTab=\"/x\"; Krb5LoginModule required; };");
  ASSERT_TRUE(both) << both.error().message;
  EXPECT_EQ(both->size(), 1u);
  EXPECT_EQ(both->service_keys()->keytab, "");
  EXPECT_FALSE(Users::read("Server { M required user_a=b; };")->service_keys());
}

TEST(Users, ErrorsNameTheLine) {
  EXPECT_EQ(error_of(""), "the JAAS file has no section Server");
  EXPECT_EQ(error_of("server { M required user_a=\"b\"; };\nClient { };"),
            "the JAAS file has no section Server, only server, Client");
  EXPECT_THAT(error_of("Server { M required debug=true; };"),
              HasSubstr("defines no user (user_NAME=\"PASSWORD\") and has no Krb5LoginModule for Kerberos"));
  EXPECT_THAT(error_of("Server {\nKrb5LoginModule required\nkeyTab=\"${etc}/a\";\n};"), HasSubstr("line 3: keyTab"));
  EXPECT_EQ(error_of("Server {\nM required\nuser_a=\"\";\n};"),
            "line 3: user_a has an empty password: anybody could log in");
  EXPECT_THAT(error_of("Server { M required user_a=\"${a.b}\"; };"), HasSubstr("write the value itself"));
  EXPECT_THAT(error_of("Server { M required user_a=\u201Cb\u201D; };"), HasSubstr("typographic quotes"));
  EXPECT_EQ(error_of("Server {\nM required\nuser_a=\"b;\n};"), "line 3: a quote is opened and not closed on this line");
  EXPECT_EQ(error_of("Server {\n/* M"), "line 2: the comment that begins here is not closed");
  EXPECT_EQ(error_of("Server { M required user_a=\"b\"; }"), "line 1: `;` after a section's closing brace is expected");
}

TEST(Users, ErrorsRepeatNoPassword) {
  const std::string good = "Server { M required user_a = \"hushhush\" user_b = \"hushhush\" ; } ;";
  for (size_t i = 0; i < good.size(); ++i) {  // one character is missing, or the end
    std::string shorter = good;
    shorter.erase(i, 1);
    EXPECT_THAT(error_of(shorter), Not(HasSubstr("hush"))) << shorter;
    EXPECT_THAT(error_of(good.substr(0, i)), Not(HasSubstr("hush"))) << good.substr(0, i);
  }
  EXPECT_EQ(error_of(good), "none");
}

}  // namespace
}  // namespace conclave::sasl::users_test
