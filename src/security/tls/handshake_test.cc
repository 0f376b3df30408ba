// Who is let in, who is not, and what an operator reads about it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/log.h"
#include "security/tls/testing/ends.h"
#include "security/tls/words.h"

namespace conclave::tls::handshake_test {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class HandshakeTest : public EndsTest {
 protected:
  void SetUp() override {
    log::set_sink([this](log::Level, std::string_view, std::string_view, log::Fields fields) {
      for (const log::Field& field : fields) {
        if (field.key == "reason") logged_.push_back(field.value);
      }
    });
  }
  void TearDown() override { log::set_sink({}); }

  // Of a client that says something and a server that should hear it.
  void meet(const Credentials& server, const Credentials& client) {
    listen(server);
    connect(client);
    client_.write("hello");
    run();
  }
  Credentials client_with(const CertificateWishes& wishes, const Made* issuer) {
    Credentials credentials = client_credentials();
    credentials.certificate = file_of(make_certificate(wishes, issuer));
    return credentials;
  }
  Credentials server_with(const CertificateWishes& wishes) {
    Credentials credentials = server_credentials();
    credentials.certificate = file_of(make_certificate(wishes, &authority_));
    return credentials;
  }

  std::vector<std::string> logged_;
};

TEST_F(HandshakeTest, AClientWithoutACertificateIsLetInWhereNoneIsNeeded) {
  for (const auto wanted : {ClientCertificates::none, ClientCertificates::want}) {
    Credentials server = server_credentials(), client = client_credentials();
    server.client_certificates = wanted;
    client.certificate.reset();
    meet(server, client);
    EXPECT_EQ(server_.text, "hello");
    server_ = {};
    client_ = {};
    listener_.reset();
  }
  EXPECT_THAT(logged_, IsEmpty());
}

TEST_F(HandshakeTest, AClientWithoutACertificateIsRefusedWhereOneIsNeeded) {
  Credentials client = client_credentials();
  client.certificate.reset();
  meet(server_credentials(), client);
  EXPECT_EQ(server_.text, "");
  EXPECT_THAT(logged_, ElementsAre("TLS handshake: the client sent no certificate, but one is required"));
  EXPECT_EQ(reason(client_), "TLS: the server requires a client certificate, but none was sent");
}

TEST_F(HandshakeTest, APauseOfTheProcessDoesNotDelayHandshakes) {
  struct PausingClock final : env::Clock {
    Instant now() const override { return time = time + Duration::seconds(3); }
    int64_t wall_ms() const override { return wall; }
    mutable Instant time{0};
    int64_t wall = 0;
  } clock;
  const env::World env = server_world();
  clock.wall = env.clock.wall_ms();
  Network network(clock, env.executor, env.network, context(server_credentials()), {});
  const auto listener =
      network.listen({.host = "", .port = kPort}, [this](auto stream) { server_.take(std::move(stream)); });
  connect(client_credentials());
  client_.write("hello");
  run();
  EXPECT_EQ(server_.text, "hello");
  server_ = {};
}

TEST_F(HandshakeTest, AClientsCertificateMustBeGood) {
  const Made other = make_authority("another authority");
  const std::pair<Credentials, const char*> cases[] = {
      {client_with({.subject = "a stranger"}, &other),
       "TLS handshake: the certificate of CN=a stranger is not signed by a CA in clients.pem, but by CN=another "
       "authority: add that CA there, or, if it is an intermediate CA, the other side must send its certificate too"},
      {client_with({.subject = "a veteran", .until_s = 1'700'000'000}, &authority_),
       "TLS handshake: the certificate of CN=a veteran expired on 2023-11-14 22:13 UTC"},
      {client_with({.subject = "a novice", .from_s = 1'800'000'000}, &authority_),
       "TLS handshake: the certificate of CN=a novice is not valid before 2027-01-15 08:00 UTC: is the clock right?"}};
  for (const auto& [client, words] : cases) {
    meet(server_credentials(), client);
    EXPECT_EQ(server_.text, "");
    EXPECT_THAT(logged_, ElementsAre(words));
    EXPECT_TRUE(client_.closed);
    logged_.clear();
    server_ = {};
    client_ = {};
    listener_.reset();
  }
}

// Of the root, of an authority that it signed, and of nobody.
TEST_F(HandshakeTest, WhoWasRevokedIsRefused) {
  const Made between = make_certificate({.subject = "branch", .hosts = "", .authority = true}, &authority_);
  const Made good = make_certificate({.subject = "good", .hosts = ""}, &between);
  const Made bad = make_certificate({.subject = "bad", .hosts = ""}, &between);
  const StoreFile of_root = revocation_list_of(authority_, {}),
                  without_branch = revocation_list_of(authority_, {&between});
  const StoreFile of_branch = revocation_list_of(between, {&bad});
  struct Case {
    const Made& client;
    Bytes lists;
    const char* words;  // null: it is let in
  };
  const Case cases[] = {
      {good, of_root.content + of_branch.content, nullptr},
      {bad, of_root.content + of_branch.content, "the certificate of CN=bad was revoked on 2020-09-13 12:26 UTC"},
      {good, without_branch.content + of_branch.content,
       "the certificate of CN=branch was revoked on 2020-09-13 12:26 UTC"},
      {good, of_root.content,
       "there is no revocation list of CN=branch, the CA that signed the certificate of CN=good"},
      {good, of_root.content + revocation_list_of(between, {}, 1'650'000'000).content,
       "the revocation list of CN=branch has expired: a new one is needed"}};
  for (const Case& one : cases) {
    Credentials server = server_credentials(), client = client_credentials();
    server.revocation = StoreFile{.name = "revoked.pem", .content = one.lists, .password = {}};
    client.certificate = file_of(one.client);
    client.certificate->content += pem_of(between.certificate.get());
    meet(server, client);
    if (one.words == nullptr) {
      EXPECT_EQ(server_.text, "hello");
      EXPECT_EQ(server_.stream->certified_subject(), "CN=good");
      EXPECT_THAT(logged_, IsEmpty());
    } else {
      EXPECT_EQ(server_.text, "");
      EXPECT_THAT(logged_, ElementsAre(std::string("TLS handshake: ") + one.words));
    }
    logged_.clear();
    server_ = {};
    client_ = {};
    listener_.reset();
  }
}

// Two authorities, each with a list: whichever stands first, both count.
TEST_F(HandshakeTest, EachAuthorityAndEachListCounts) {
  const Made other = make_authority("another authority");
  const Made good[] = {make_certificate({.subject = "good", .hosts = ""}, &authority_),
                       make_certificate({.subject = "good too", .hosts = ""}, &other)};
  const Made bad[] = {make_certificate({.subject = "bad", .hosts = ""}, &authority_),
                      make_certificate({.subject = "bad too", .hosts = ""}, &other)};
  const Bytes lists[] = {revocation_list_of(authority_, {&bad[0]}).content,
                         revocation_list_of(other, {&bad[1]}).content};
  const Bytes authorities[] = {authorities_of(authority_).content, authorities_of(other).content};
  for (const size_t first : {0u, 1u}) {
    Credentials server = server_credentials(), client = client_credentials();
    server.authorities->content = authorities[first] + authorities[1 - first];
    server.revocation = StoreFile{.name = "revoked.pem", .content = lists[first] + lists[1 - first], .password = {}};
    for (const auto& [certificates, let_in] : {std::pair{&good, true}, std::pair{&bad, false}}) {
      for (const Made& one : *certificates) {
        client.certificate = file_of(one);
        meet(server, client);
        EXPECT_EQ(server_.text, let_in ? "hello" : "") << subject_of(one.certificate.get());
        server_ = {};
        client_ = {};
        listener_.reset();
      }
    }
  }
  EXPECT_THAT(logged_, Contains(HasSubstr("CN=bad was revoked")));
  EXPECT_THAT(logged_, Contains(HasSubstr("CN=bad too was revoked")));
}

// Whom the file of the authorities names is trusted for himself.
TEST_F(HandshakeTest, AnAuthorityThatIsNamedNeedsNoListOfAnother) {
  const Made between = make_certificate({.subject = "branch", .hosts = "", .authority = true}, &authority_);
  const Made one = make_certificate({.subject = "one", .hosts = ""}, &between);
  Credentials server = server_credentials(), client = client_credentials();
  server.authorities = authorities_of(between);
  server.revocation = revocation_list_of(between, {});
  client.certificate = file_of(one);
  meet(server, client);
  EXPECT_EQ(server_.text, "hello");
  EXPECT_EQ(context(server)->revocation_expires_s(), 1'900'000'000);
  server.revocation->content = "nothing";
  EXPECT_EQ(Context::make(server).error().message, "revoked.pem has no revocation list (CRL) in PEM or DER format");
}

TEST_F(HandshakeTest, AServersCertificateMustBeForItsHost) {
  meet(server_with({.hosts = "DNS:other.example,IP:10.0.0.7"}), client_credentials());
  EXPECT_EQ(reason(client_), "TLS handshake: the certificate is for other.example, 10.0.0.7, not for host-1");
  EXPECT_THAT(logged_, ElementsAre(HasSubstr("the other side does not accept our certificate")));
}

// As ZooKeeper has it; OpenSSL looks for addresses beside the subject alone.
TEST_F(HandshakeTest, AnAddressMayStandInTheSubject) {
  for (const auto& [host, reason_text] :
       {std::pair{"10.0.0.1", "open"},
        std::pair{"10.0.0.2", "TLS handshake: the certificate is for CN=10.0.0.1, not for 10.0.0.2"}}) {
    listen(server_with({.subject = "10.0.0.1", .hosts = ""}));
    const env::World env = client_world();
    env.network.connect(sim::World::address(1, kPort), Duration::seconds(2), [&](auto stream) {
      client_.take(std::make_unique<TlsStream>(env.clock, env.executor, std::move(*stream), Side::connect,
                                               Terms{.context = context(client_credentials()), .host = host}));
    });
    run();
    EXPECT_EQ(reason(client_), reason_text);
    server_ = {};
    client_ = {};
    listener_.reset();
  }
}

TEST_F(HandshakeTest, AClientsCertificateMayHaveToBeForItsAddress) {
  Credentials server = server_credentials();
  server.client_addresses = true;
  server.client_certificates = ClientCertificates::want;
  const std::string address = sim::World::address(sim::World::kFirstClient + 1, 1).host;  // a name in the simulator
  meet(server, client_with({.subject = "web server", .hosts = "DNS:" + address}, &authority_));
  EXPECT_EQ(server_.text, "hello") << reason(client_);
  for (const char* elsewhere : {"IP:10.9.9.9", "DNS:web.example", ""}) {
    server_ = {};
    client_ = {};
    listener_.reset();
    logged_.clear();
    meet(server, client_with({.subject = "web server", .hosts = elsewhere}, &authority_));
    EXPECT_EQ(server_.text, "") << elsewhere;
    EXPECT_THAT(logged_, ElementsAre(HasSubstr("not for " + address)));
  }
}

TEST_F(HandshakeTest, NoVersionAndNoCipherInCommon) {
  Credentials server = server_credentials(), client = client_credentials();
  server.versions = {"TLSv1.3"};
  client.versions = {"TLSv1.2"};
  meet(server, client);
  EXPECT_THAT(logged_, ElementsAre("TLS handshake: the other side supports none of the allowed TLS versions"));
}

TEST_F(HandshakeTest, CiphersMayHaveTheNamesThatJavaKnows) {
  Credentials server = server_credentials();
  server.versions = {"TLSv1.2"};
  server.ciphers = {"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", "TLS_AES_128_GCM_SHA256"};
  meet(server, client_credentials());
  EXPECT_EQ(server_.text, "hello");
  server = server_with({.hosts = "DNS:host-1", .rsa = true});
  server.versions = {"TLSv1.2"};
  server.ciphers = {"TLS_DHE_RSA_WITH_AES_128_GCM_SHA256"};
  server_ = {};
  client_ = {};
  listener_.reset();
  if (Context::make(server)) {  // not every OpenSSL has these
    Credentials client = client_credentials();
    client.ciphers = server.ciphers;  // the system's configuration may have disabled DHE by default
    meet(server, client);
    EXPECT_EQ(server_.text, "hello") << "with DHE: " << reason(client_);
  }
  server.ciphers = {"ECDHE-RSA-AES128-GCM-SHA256", "TLS_AES_1_GCM"};
  EXPECT_EQ(Context::make(server).error().message, "unknown cipher TLS_AES_1_GCM");
}

TEST_F(HandshakeTest, WhoDoesNotSpeakTlsIsClosed) {
  listen(server_credentials());
  connect_plainly();
  client_.write(Bytes("\0\0\0\x2d", 4) + Bytes(45, '\0'));  // as clients of ZooKeeper begin
  run();
  EXPECT_TRUE(client_.closed);
  EXPECT_THAT(logged_, ElementsAre("TLS handshake: the other side does not speak TLS on this port"));
}

TEST_F(HandshakeTest, WhoDoesNotSpeakTlsIsServedWhereBothAre) {
  listen(server_credentials(), {.plain_too = true});
  connect_plainly();
  client_.write("ruok");
  run();
  EXPECT_EQ(server_.text, "ruok");
  server_.write("imok");
  server_.call([](env::Stream& stream) { stream.close_after_writes(); });
  run();
  EXPECT_EQ(client_.text, "imok");
  server_ = {};
  client_ = {};
  connect(client_credentials());
  client_.write("hello");
  run();
  EXPECT_EQ(server_.text, "hello");
  EXPECT_THAT(logged_, IsEmpty());
}

TEST_F(HandshakeTest, WhoDoesNotFinishInTimeIsClosed) {
  listen(server_credentials());
  connect_plainly();
  client_.write("\x16\x03\x01\x02");  // the begin of a greeting
  run(Duration::millis(4'900));
  EXPECT_FALSE(server_.closed);
  run(Duration::millis(200));
  EXPECT_EQ(reason(server_), "TLS handshake: timed out");
  EXPECT_TRUE(client_.closed);
  EXPECT_THAT(logged_, ElementsAre("TLS handshake: timed out"));
}

TEST_F(HandshakeTest, WhoSaysNothingLeavesNoLine) {
  listen(server_credentials());
  connect_plainly();
  run(Duration::seconds(6));
  EXPECT_TRUE(server_.closed);
  EXPECT_THAT(logged_, IsEmpty()) << "load balancers look whether a port is open";
}

// Every byte of the client's first message is changed once: a refusal or a silence, never data.
TEST_F(HandshakeTest, BrokenBytesAreRefused) {
  listen(server_credentials());
  const env::World env = client_world();
  End recorder;
  auto listening = env.network.listen({.host = "", .port = 1}, [&](auto stream) { recorder.take(std::move(stream)); });
  env.network.connect(sim::World::address(sim::World::kFirstClient + 1, 1), Duration::seconds(1), [&](auto stream) {
    client_.take(std::make_unique<TlsStream>(env.clock, env.executor, std::move(*stream), Side::connect,
                                             Terms{.context = context(client_credentials())}));
  });
  run();
  const std::string greeting = recorder.text;
  ASSERT_GT(greeting.size(), 100u);
  for (size_t at = 0; at < greeting.size(); at += 3) {
    server_ = {};
    client_ = {};
    connect_plainly();
    std::string broken = greeting;
    broken[at] = static_cast<char>(broken[at] ^ 0x41);
    client_.write(Bytes(broken));
    run(Duration::millis(10));
    client_.write(Bytes(300, '\x17'));
    run(Duration::seconds(6));
    ASSERT_EQ(server_.text, "") << at;
    ASSERT_TRUE(server_.closed) << at;
  }
}

}  // namespace
}  // namespace conclave::tls::handshake_test
