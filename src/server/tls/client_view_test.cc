// What is said of a server's certificate before a client has seen it.
#include "server/tls/client_view.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "security/tls/testing/authority.h"

namespace conclave::server::client_view_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using tls::authorities_of;
using tls::Context;
using tls::Credentials;
using tls::file_of;
using tls::Made;
using tls::make_authority;
using tls::make_certificate;
using tls::pem_of;

constexpr int64_t kNow = 1'700'000'000;

class ClientViewTest : public testing::Test {
 protected:
  static std::vector<std::string> refused(const Credentials& credentials, const std::vector<std::string>& hosts = {}) {
    const auto context = Context::make(credentials);
    EXPECT_TRUE(context) << context.error().message;
    return what_clients_refuse(**context, hosts, kNow);
  }
  Credentials showing(const Made& certificate) const {
    return {.certificate = file_of(certificate), .authorities = authorities_of(authority_)};
  }

  Made authority_ = make_authority();
};

TEST_F(ClientViewTest, AGoodOneHasNoFault) {
  const Made made = make_certificate({}, &authority_);
  EXPECT_THAT(refused(showing(made), {"replica.example", "10.0.0.1"}), IsEmpty());
  for (const char* version : {"TLSv1.2", "TLSv1.3"}) {
    Credentials one = showing(made);
    one.versions = {version};
    EXPECT_THAT(refused(one), IsEmpty()) << version;
  }
}

TEST_F(ClientViewTest, ItMustBeForTheHostAndInDate) {
  EXPECT_THAT(refused(showing(make_certificate({}, &authority_)), {"10.0.0.1", "zoo1.example"}),
              ElementsAre("the certificate is valid only for replica.example, 10.0.0.1: clients that connect to "
                          "zoo1.example will refuse it"));
  EXPECT_THAT(refused(showing(make_certificate({.from_s = 1'800'000'000}, &authority_))),
              ElementsAre(HasSubstr("CN=replica 1 is not valid before 2027-01-15")));
}

TEST_F(ClientViewTest, ThoseInBetweenMustBeShown) {
  const Made between = make_certificate({.subject = "branch", .hosts = "", .authority = true}, &authority_);
  Credentials credentials = showing(make_certificate({}, &between));
  EXPECT_THAT(refused(credentials),
              ElementsAre(HasSubstr(
                  "the certificate of CN=replica 1 is signed by CN=branch, whose certificate is not in the file")));
  credentials.certificate->content += pem_of(between.certificate.get());
  EXPECT_THAT(refused(credentials), IsEmpty());
  const Made old =
      make_certificate({.subject = "old", .hosts = "", .until_s = kNow - 1, .authority = true}, &authority_);
  credentials = showing(make_certificate({}, &old));
  credentials.certificate->content += pem_of(old.certificate.get());
  EXPECT_THAT(refused(credentials), ElementsAre(HasSubstr("the certificate of CN=old expired on")));
}

TEST_F(ClientViewTest, ACipherMustGoWithTheKey) {
  Credentials credentials = showing(make_certificate({}, &authority_));  // not of RSA
  credentials.ciphers = {"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"};
  EXPECT_THAT(
      refused(credentials),
      ElementsAre(
          "TLS 1.2 clients cannot connect: none of the allowed ciphers is compatible with the certificate's key"));
}

}  // namespace
}  // namespace conclave::server::client_view_test
