#include "security/login/accounts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::login::accounts_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

// By Python's hashlib.scrypt, of "secret" and "other", cheaper than anybody should have it.
constexpr char kSecret[] = "$scrypt$ln=10,r=8,p=1$MDEyMzQ1Njc4OWFiY2RlZg$S7FwBvpu+z8K0PUVUagFRTUAB2dAxIZpzVHvLZir+98";
constexpr char kOther[] = "$scrypt$ln=10,r=8,p=1$MDEyMzQ1Njc4OWFiY2RlZg$EZQ5eXUyJa63Sl8Bh+JrhpGDBL+7W4iIyQjeS7XJK8E";

std::string refusal(std::string_view text) {
  const auto accounts = Accounts::read(text);
  return accounts ? "none" : accounts.error().message;
}

// RFC 7914, section 12, the third vector.
TEST(PasswordHashTest, IsScryptAsOthersWriteIt) {
  const auto hash = PasswordHash::parse(
      "$scrypt$ln=14,r=8,p=1$U29kaXVtQ2hsb3JpZGU$"
      "cCO9yzr9c0hGHAbNgf046/2o+7qQT44+qbVD9lRdofLVQylVYT8Pz2LUlwUkKpr55h6F3A1lHkDfzwF7RVdYhw");
  ASSERT_TRUE(hash) << hash.error().message;
  EXPECT_TRUE(hash->fits("pleaseletmein"));
  EXPECT_FALSE(hash->fits("pleaseletmeIn"));
  EXPECT_FALSE(hash->fits(""));
}

TEST(PasswordHashTest, GoesToTextAndBack) {
  const auto made = PasswordHash::make("long: \xC3\xA4", Bytes(PasswordHash::kSaltBytes, 's'), {.log_n = 4, .p = 2});
  ASSERT_TRUE(made);
  EXPECT_THAT(made->text(), testing::StartsWith("$scrypt$ln=4,r=8,p=2$c3Nzc3Nzc3Nzc3Nzc3Nzcw$"));
  const auto again = PasswordHash::parse(made->text());
  ASSERT_TRUE(again);
  EXPECT_EQ(again->text(), made->text());
  EXPECT_TRUE(again->fits("long: \xC3\xA4"));
  const auto other = PasswordHash::make("long: \xC3\xA4", Bytes(PasswordHash::kSaltBytes, 't'), {.log_n = 4, .p = 2});
  EXPECT_NE(other->text(), made->text()) << "one password, two salts";
}

TEST(PasswordHashTest, WhatIsNoneIsSaidAndNotRepeated) {
  for (const auto& [text, why] : {
           std::pair{"secret", "expected a password hash"},
           std::pair{"$2y$10$abc", "expected a password hash"},
           std::pair{"$scrypt$ln=14,r=8$c2FsdA$aGFzaA", "has no valid cost parameters"},
           std::pair{"$scrypt$ln=0,r=8,p=1$c2FsdA$aGFzaA", "has no valid cost parameters"},
           std::pair{"$scrypt$ln=14,r=8,p=-1$c2FsdA$aGFzaA", "has no valid cost parameters"},
           std::pair{"$scrypt$ln=20,r=8,p=1$c2FsdA$aGFzaA", "too long to check"},
           std::pair{"$scrypt$ln=99999999999999999999,r=8,p=1$c2FsdA$aGFzaA", "has no valid cost parameters"},
           std::pair{"$scrypt$ln=14,r=8,p=5$c2FsdA$aGFzaA", "is incomplete"},
           std::pair{"$scrypt$ln=14,r=8,p=5$c2FsdA", "is incomplete"},
           std::pair{"$scrypt$ln=14,r=8,p=5$c2F!dA$S7FwBvpu+z8K0PUVUagFRTUAB2dAxIZpzVHvLZir+98", "is incomplete"},
       }) {
    const auto hash = PasswordHash::parse(text);
    ASSERT_FALSE(hash) << text;
    EXPECT_THAT(hash.error().message, HasSubstr(why)) << text;
  }
}

TEST(AccountsTest, KnowTheirPasswords) {
  const std::string text = "# ours\n\n  alice : " + std::string(kSecret) + " \r\nbob:" + kOther;
  const auto accounts = Accounts::read(text);
  ASSERT_TRUE(accounts) << accounts.error().message;
  EXPECT_THAT(accounts->names(), ElementsAre("alice", "bob"));
  EXPECT_TRUE(accounts->know("alice", "secret"));
  EXPECT_FALSE(accounts->know("alice", "other"));
  EXPECT_TRUE(accounts->know("bob", "other"));
  for (const char* nobody : {"", "a", "alicia", "zoe"}) EXPECT_FALSE(accounts->know(nobody, "secret")) << nobody;
  EXPECT_FALSE(Accounts::read("")->know("alice", "secret"));
  EXPECT_NE(accounts->mark_of("alice"), accounts->mark_of("bob"));
  EXPECT_EQ(accounts->mark_of("zoe"), "");
}

TEST(AccountsTest, ErrorsNameTheLineAndNoPassword) {
  EXPECT_EQ(refusal("\nalice"), "line 2: expected NAME:HASH, as written by `conclave user add`");
  EXPECT_THAT(refusal("alice:hunter2"), HasSubstr("line 1: expected a password hash"));
  EXPECT_THAT(refusal("alice:hunter2"), Not(HasSubstr("hunter2")));
  EXPECT_EQ(refusal(":" + std::string(kSecret)), "line 1: the user name is empty");
  const std::string twice = "alice:" + std::string(kSecret) + "\nalice:" + kOther;
  EXPECT_EQ(refusal(twice), "line 2: user alice is listed twice");
}

TEST(AccountsTest, ALineIsReplacedAndTheRestStays) {
  const auto hash = PasswordHash::parse(kOther);
  const std::string before = "# ours\nalice: " + std::string(kSecret) + "\n\nbob:" + kSecret;
  EXPECT_EQ(with_account(before, "alice", &*hash),
            "# ours\nalice:" + std::string(kOther) + "\n\nbob:" + kSecret + "\n");
  EXPECT_EQ(with_account(before, "carol", &*hash), before + "\ncarol:" + kOther + "\n");
  EXPECT_EQ(with_account(before, "alice", nullptr), "# ours\n\nbob:" + std::string(kSecret) + "\n");
  EXPECT_EQ(with_account("", "carol", &*hash), "carol:" + std::string(kOther) + "\n");
  const std::string two = "bobby:" + std::string(kSecret) + "\nbo:" + kSecret + "\n";
  EXPECT_EQ(with_account("bob:" + std::string(kSecret) + "\n" + two, "bob", nullptr), two) << "who is called likewise";
}

TEST(AccountsTest, UsersWhoseNamesBeginAlikeAreOthers) {
  const auto line = [](const char* user, std::string_view hash) { return user + (":" + std::string(hash)) + "\n"; };
  const std::string bo = line("bo", kSecret), bob = line("bob", kOther), bobby = line("bobby", kSecret);
  EXPECT_EQ(with_account(bobby + bob + bo, "bob", nullptr), bobby + bo);
  const auto hash = PasswordHash::parse(kSecret);
  EXPECT_EQ(with_account(bobby + bob + bo, "bob", &*hash), bobby + line("bob", kSecret) + bo);
  EXPECT_EQ(with_account(bobby + bo, "bob", &*hash), bobby + bo + line("bob", kSecret));
  const auto accounts = Accounts::read(bobby);
  EXPECT_TRUE(accounts->know("bobby", "secret"));
  for (const char* user : {"bob", "bo", "bobby2"}) EXPECT_FALSE(accounts->know(user, "secret")) << user;
}

TEST(AccountsTest, NamesThatALineCanHold) {
  for (const char* good : {"alice", "web server", "j\xC3\xB6rg", "svc/host@REALM"}) {
    EXPECT_TRUE(check_user_name(good)) << good;
  }
  for (const char* bad : {"", "a:b", "#a", " a", "a ", "a\nb"}) EXPECT_FALSE(check_user_name(bad)) << bad;
}

}  // namespace
}  // namespace conclave::login::accounts_test
