#include "security/sasl/gssapi.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "security/sasl/testing/ticket_reader.h"

namespace conclave::sasl::gssapi_test {
namespace {

using testing::HasSubstr;

constexpr std::string_view kAnyOne{"\1\0\0\0alice@REALM", 15};

GssapiLogin login(PrincipalNames names = {}) {
  return {std::make_unique<FakeTicketReader>(), names};
}

std::string error_of(const Result<Answer>& answer) {
  return answer ? "none" : answer.error().message;
}

TEST(GssapiLogin, AClientThatAsksForNoProof) {
  GssapiLogin java = login();
  const auto offer = java.step(ticket_of("alice@REALM"));
  ASSERT_TRUE(offer) << error_of(offer);
  EXPECT_EQ(offer->token, sealed({"\1\0\0\0", 4}));
  EXPECT_EQ(offer->user, "");
  const auto done = java.step(sealed(kAnyOne));
  ASSERT_TRUE(done) << error_of(done);
  EXPECT_EQ(done->user, "alice@REALM");
  EXPECT_EQ(done->token, std::nullopt);
  EXPECT_EQ(error_of(java.step(sealed(kAnyOne))), "the client sent a SASL token after the login had already finished");
}

TEST(GssapiLogin, AClientThatWantsTheServerToProveItself) {
  GssapiLogin kazoo = login();
  const auto proof = kazoo.step(mutual_ticket_of("alice@REALM"));
  ASSERT_TRUE(proof) << error_of(proof);
  EXPECT_EQ(proof->token, "proof");
  const auto offer = kazoo.step("");
  ASSERT_TRUE(offer) << error_of(offer);
  EXPECT_EQ(offer->token, sealed({"\1\0\0\0", 4}));
  EXPECT_EQ(kazoo.step(sealed(kAnyOne))->user, "alice@REALM");

  GssapiLogin talkative = login();
  EXPECT_TRUE(talkative.step(mutual_ticket_of("alice@REALM")));
  EXPECT_THAT(error_of(talkative.step("x")), HasSubstr("unexpected data"));
  EXPECT_EQ(error_of(talkative.step("")), "the client sent a SASL token after the login had already finished");
}

TEST(GssapiLogin, ATicketInTwoParts) {
  GssapiLogin slow = login();
  const auto more = slow.step("`more");
  ASSERT_TRUE(more) << error_of(more);
  EXPECT_EQ(more->token, "go on");
  EXPECT_EQ(slow.step(ticket_of("alice@REALM"))->token, sealed({"\1\0\0\0", 4}));
}

TEST(GssapiLogin, WhoIsRefusedAndWhy) {
  EXPECT_EQ(error_of(login().step("guess")), "no ticket");
  EXPECT_THAT(error_of(login().step(std::string(kTokenBytesMax + 1, 'x'))), HasSubstr("too long"));
  const std::pair<std::string, const char*> choices[] = {
      {"guess", "not sealed"},
      {sealed({"\1\0\0", 3}), "truncated"},
      {sealed(""), "truncated"},
      {sealed({"\2\0\0\0", 4}), "alice@REALM requested SASL encryption, which is not supported: use TLS"},
      {sealed({"\0\0\0\0", 4}), "use TLS"},
  };
  for (const auto& [choice, reason] : choices) {
    GssapiLogin client = login();
    ASSERT_TRUE(client.step(ticket_of("alice@REALM")));
    EXPECT_THAT(error_of(client.step(choice)), HasSubstr(reason));
    EXPECT_EQ(error_of(client.step(sealed(kAnyOne))),
              "the client sent a SASL token after the login had already finished")
        << reason;
  }
}

TEST(GssapiLogin, TheTicketSaysWhoItIs) {
  GssapiLogin eve = login();
  ASSERT_TRUE(eve.step(ticket_of("eve@REALM")));
  EXPECT_EQ(eve.step(sealed(kAnyOne))->user, "eve@REALM");
}

std::string user(const std::string& client, PrincipalNames names = {}) {
  const auto found = user_of({.client = client, .service = "zookeeper/host@REALM"}, names);
  return found ? *found : "refused: " + found.error().message;
}

TEST(UserOf, IsThePrincipalOrLess) {
  EXPECT_EQ(user("alice@REALM"), "alice@REALM");
  EXPECT_EQ(user("app/host@REALM"), "app/host@REALM");
  EXPECT_EQ(user("alice@OTHER"), "alice@OTHER") << "a realm that ours trusts";
  EXPECT_EQ(user("app/host@REALM", {.without_host = true}), "app@REALM");
  EXPECT_EQ(user("app/host@REALM", {.without_realm = true}), "app/host");
  EXPECT_EQ(user("app/host@REALM", {.without_host = true, .without_realm = true}), "app");
}

TEST(UserOf, NobodyIsTakenForSomebodyElse) {
  EXPECT_THAT(user("alice@OTHER", {.without_realm = true}),
              HasSubstr("refused: the Kerberos principal alice@OTHER belongs to another realm"));
  EXPECT_THAT(user("WELLKNOWN/ANONYMOUS@WELLKNOWN:ANONYMOUS"), HasSubstr("anonymous Kerberos tickets"));
  for (const char* principal :
       {"", "alice", "@REALM", "/host@REALM", "alice@", "a/b/c@REALM", "a\\/b@REALM", "a\\@b@REALM", "a@b@REALM"}) {
    EXPECT_THAT(user(principal), HasSubstr("is not supported: expected NAME@REALM")) << principal;
    EXPECT_THAT(user(principal, {.without_host = true, .without_realm = true}), HasSubstr("refused")) << principal;
  }
}

}  // namespace
}  // namespace conclave::sasl::gssapi_test
