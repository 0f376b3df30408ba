// Which certificates open the port of replicas, when one authority signs those of clients too.
#include "security/tls/replica_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "security/tls/testing/ends.h"

namespace conclave::tls::replica_check_test {
namespace {

using testing::HasSubstr;

Made with_usage(const std::string& usage, const std::string& hosts = "DNS:zoo1.example") {
  Made made = make_certificate({.hosts = hosts});
  extend(made.certificate.get(), NID_ext_key_usage, usage);
  X509_sign(made.certificate.get(), made.key.get(), EVP_sha256());
  return made;
}

TEST(ReplicaCheck, ACertificateIsForTheHostOfAReplica) {
  const ReplicaCheck check{.hosts = {"zoo1.cell.example", "10.0.0.2", "fd00::3"}};
  const std::pair<const char*, int> cases[] = {
      {"DNS:zoo1.cell.example", X509_V_OK},
      {"DNS:*.cell.example", X509_V_OK},
      {"DNS:other,IP:10.0.0.2", X509_V_OK},
      {"IP:fd00:0:0::3", X509_V_OK},
      {"DNS:zoo4.cell.example", X509_V_ERR_HOSTNAME_MISMATCH},
      {"DNS:10.0.0.2", X509_V_ERR_HOSTNAME_MISMATCH},
      {"IP:10.0.0.4", X509_V_ERR_HOSTNAME_MISMATCH},
      {"", X509_V_ERR_HOSTNAME_MISMATCH},
  };
  for (const auto& [hosts, verdict] : cases) {
    const Made made = make_certificate({.subject = "web server", .hosts = hosts});
    EXPECT_EQ(judge_replica(made.certificate.get(), check), verdict) << hosts;
    EXPECT_EQ(judge_replica(made.certificate.get(), {.hosts_count = false, .hosts = {}}), X509_V_OK) << hosts;
  }
  const Made by_subject = make_certificate({.subject = "10.0.0.2", .hosts = ""});
  EXPECT_EQ(judge_replica(by_subject.certificate.get(), check), X509_V_OK)
      << "the subject counts where there is no more";
  const Made two = make_certificate({.subject = "10.0.0.2", .hosts = "DNS:other"});
  EXPECT_EQ(judge_replica(two.certificate.get(), check), X509_V_ERR_HOSTNAME_MISMATCH);
  const Made anybody = make_certificate({});
  EXPECT_EQ(judge_replica(anybody.certificate.get(), {}), X509_V_ERR_HOSTNAME_MISMATCH) << "no member is known";
}

TEST(ReplicaCheck, ACertificateForClientsAloneIsNoReplicas) {
  for (const bool hosts_count : {true, false}) {
    const ReplicaCheck check{.hosts_count = hosts_count, .hosts = {"zoo1.example"}};
    EXPECT_EQ(judge_replica(with_usage("clientAuth").certificate.get(), check), X509_V_ERR_INVALID_PURPOSE);
    EXPECT_EQ(judge_replica(with_usage("serverAuth").certificate.get(), check), X509_V_ERR_INVALID_PURPOSE);
    EXPECT_EQ(judge_replica(with_usage("serverAuth,clientAuth").certificate.get(), check), X509_V_OK);
  }
}

class ReplicaContextTest : public EndsTest {
 protected:
  // Who connects with `certificate` to a replica that knows `check`.
  void meet(const Made& certificate) {
    server_ = {};
    client_ = {};
    refused_.clear();
    const env::World server = server_world();
    const auto shown = made(server_credentials());
    listener_ = *server.network.listen({.host = "", .port = kPort}, [&](auto stream) {
      server_.take(std::make_unique<TlsStream>(
          server.clock, server.executor, std::move(stream), Side::accept,
          Terms{.context = shown, .host = "a replica", .on_refused = [this](const env::Address&, const Error& reason) {
                  refused_ = reason.message;
                }}));
    });
    Credentials credentials = client_credentials();
    credentials.certificate = file_of(certificate);
    connect(credentials);
    client_.write("hello");
    run();
    listener_.reset();
  }
  std::shared_ptr<const Context> made(const Credentials& credentials) {
    return make_replica_context(credentials, check_).value_or(nullptr);
  }

  std::shared_ptr<ReplicaCheck> check_ = std::make_shared<ReplicaCheck>();
  std::string refused_;
};

TEST_F(ReplicaContextTest, TheCheckIsThatOfTheHandshake) {
  const Made two = make_certificate({.subject = "replica 2", .hosts = "DNS:zoo2.example"}, &authority_);
  meet(two);
  EXPECT_EQ(server_.text, "");
  EXPECT_EQ(refused_, "TLS handshake: the certificate is for zoo2.example, not for a replica");
  EXPECT_THAT(reason(client_), HasSubstr("the other side does not accept our certificate"));
  check_->hosts = {"zoo1.example", "zoo2.example"};
  meet(two);
  EXPECT_EQ(server_.text, "hello");
  EXPECT_EQ(refused_, "");
}

TEST_F(ReplicaContextTest, AnotherAuthorityIsNoneWhateverTheHost) {
  check_->hosts = {"zoo2.example"};
  const Made other = make_authority("another authority");
  meet(make_certificate({.subject = "replica 2", .hosts = "DNS:zoo2.example"}, &other));
  EXPECT_EQ(server_.text, "");
  EXPECT_THAT(refused_, HasSubstr("the certificate of CN=replica 2 is not signed by a CA in clients.pem"));
}

}  // namespace
}  // namespace conclave::tls::replica_check_test
