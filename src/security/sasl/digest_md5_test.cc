#include "security/sasl/digest_md5.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace conclave::sasl::digest_md5_test {
namespace {

using testing::HasSubstr;

constexpr std::string_view kNonce = "OA6MG9tEQGm2hh";

Users users() {
  return *Users::read("Server { M required user_alice=\"secret\" user_jos\u00E9=\"\u00E9t\u00E9\"; };");
}

// What a client says, of which a test may change parts.
struct Client {
  std::string user = "alice", password = "secret", realm = std::string(kRealm), nonce = std::string(kNonce);
  std::string uri = "zookeeper/zk-sasl-md5", more;
  std::string acts_as;
  bool in_latin_1 = false;

  std::string says() const {
    const Secret secret = secret_of(user, password, realm);
    const Exchange exchange{.nonce = nonce, .cnonce = "abc", .uri = uri, .acts_as = acts_as};
    return fmt::format(
        "username=\"{}\",realm=\"{}\",nonce=\"{}\",cnonce=\"abc\",nc=00000001,digest-uri=\"{}\",response={}{}{}", user,
        realm, nonce, uri, digest_md5_proof(in_latin_1 ? secret.latin_1 : secret.plain, exchange, Speaker::client),
        acts_as.empty() ? "" : ",authzid=\"" + acts_as + "\"", more);
  }
  std::string error() const {
    const auto accepted = check_digest_md5(says(), kNonce, users());
    return accepted ? "none" : accepted.error().message;
  }
};

TEST(DigestMd5, TheExampleOfRfc2831) {
  const Md5 secret = secret_of("chris", "secret", "elwood.innosoft.com").plain;
  const Exchange exchange{
      .nonce = kNonce, .cnonce = "OA6MHXh6VqTrRk", .uri = "imap/elwood.innosoft.com", .acts_as = {}};
  EXPECT_EQ(digest_md5_proof(secret, exchange, Speaker::client), "d388dad90d4bbd760a152321f2143af7");
  EXPECT_EQ(digest_md5_proof(secret, exchange, Speaker::server), "ea40f60335c427b5527b84dbabcdfffd");
}

TEST(DigestMd5, TheChallengeIsThatOfZooKeeper) {
  EXPECT_EQ(digest_md5_challenge("abc"), "realm=\"zk-sasl-md5\",nonce=\"abc\",charset=utf-8,algorithm=md5-sess");
}

TEST(DigestMd5, WhoKnowsThePasswordIsTheUser) {
  const auto accepted = check_digest_md5(Client().says(), kNonce, users());
  ASSERT_TRUE(accepted) << accepted.error().message;
  EXPECT_EQ(accepted->user, "alice");
  EXPECT_EQ(accepted->answer.size(), 8 + 32u);
  EXPECT_TRUE(accepted->answer.starts_with("rspauth="));
  EXPECT_EQ(Client{.more = ",qop=auth,charset=utf-8,maxbuf=65536"}.error(), "none");
  EXPECT_EQ(Client{.uri = "ZooKeeper/zk-sasl-md5"}.error(), "none");

  const auto other_name = check_digest_md5(Client{.acts_as = "root"}.says(), kNonce, users());
  ASSERT_TRUE(other_name) << "the Java client gives one";
  EXPECT_EQ(other_name->user, "alice") << "who proved it, whoever he wants to be";
}

TEST(DigestMd5, ServersProveToEachOtherThatTheyKnowThePassword) {
  constexpr std::string_view kFile =
      "QuorumServer { M required user_zk=\"secret\"; }; QuorumLearner { M required password=\"secret\" username=zk; };";
  const Users self = *Users::read(kFile, kAsServer), others = *Users::read(kFile, kForServers);
  const auto proof = answer_digest_md5(digest_md5_challenge(kNonce, kForServers.realm), "abc", self);
  ASSERT_TRUE(proof) << proof.error().message;
  const auto accepted = check_digest_md5(proof->response, kNonce, others);
  ASSERT_TRUE(accepted) << accepted.error().message;
  EXPECT_EQ(accepted->answer, proof->answer);
  EXPECT_FALSE(answer_digest_md5(digest_md5_challenge(kNonce), "abc", self)) << "that is for clients";
}

TEST(DigestMd5, LettersAsEachClientHasThem) {
  EXPECT_EQ((Client{.user = "jos\u00E9", .password = "\u00E9t\u00E9"}.error()), "none");
  EXPECT_EQ((Client{.user = "jos\u00E9", .password = "\u00E9t\u00E9", .in_latin_1 = true}.error()), "none");
  EXPECT_THAT((Client{.user = "jos\u00E9", .password = "ete"}.error()), HasSubstr("is wrong"));
}

TEST(DigestMd5, WhoIsRefusedAndWhy) {
  EXPECT_EQ(Client{.password = "guess"}.error(), "the password of user alice is wrong");
  EXPECT_EQ((Client{.user = "eve", .password = "guess"}.error()), "there is no user eve");
  EXPECT_THAT(Client{.nonce = "old"}.error(), HasSubstr("user alice responded to a different challenge"));
  EXPECT_THAT(Client{.realm = "else"}.error(), HasSubstr("the realm \"else\", but this server's realm is zk-sasl-md5"));
  EXPECT_THAT(Client{.uri = "hdfs/host"}.error(), HasSubstr("the service \"hdfs/host\""));
  EXPECT_THAT(Client{.more = ",qop=auth-conf"}.error(), HasSubstr("use TLS"));
  EXPECT_THAT(Client{.more = ",username=\"bob\""}.error(), HasSubstr("given twice"));
  EXPECT_THAT(Client{.more = ",x=" + std::string(kResponseBytesMax, 'x')}.error(), HasSubstr("too long"));
  EXPECT_THAT(Client{.user = ""}.error(), HasSubstr("user name is missing"));
}

TEST(DigestMd5, WhatIsMalformedIsRefused) {
  for (const char* text : {"username", "=a", "username=\"a", "username=\"a\\", "username=\"a\"b", "a b=c", ",,,"}) {
    const auto accepted = check_digest_md5(text, kNonce, users());
    ASSERT_FALSE(accepted) << text;
    EXPECT_THAT(accepted.error().message, HasSubstr("malformed")) << text;
  }
}

}  // namespace
}  // namespace conclave::sasl::digest_md5_test
