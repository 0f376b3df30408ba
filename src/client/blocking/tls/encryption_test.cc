// Clients of the lock service within TLS, by files as programs name them, at a replica of the virtual world.
#include "client/blocking/tls/encryption.h"

#include <filesystem>
#include <fstream>
#include <stdlib.h>
#include <sys/stat.h>

#include "client/chubby/testing/client.h"
#include "security/tls/network.h"
#include "security/tls/testing/authority.h"

namespace conclave::blocking::encryption_test {
namespace {

using testing::EndsWith;
using testing::HasSubstr;

class EncryptionTest : public chubby::ClientTest {
 protected:
  static constexpr uint32_t kSecureHost = 2;

  void SetUp() override {
    std::string name = testing::TempDir() + "encryption-XXXXXX";
    ASSERT_NE(::mkdtemp(name.data()), nullptr);
    directory_ = name;
    ::chmod(name.c_str(), 0755);  // in a private directory a secret may have any mode
    tls_.authorities = write("authority.pem", tls::pem_of(authority_.certificate.get()), 0644);
    show(tls::make_certificate({.subject = "program", .hosts = ""}, &authority_));
  }
  void TearDown() override {
    client.reset();
    std::filesystem::remove_all(directory_);
  }

  std::string write(const std::string& name, const std::string& content, mode_t mode) {
    const std::string path = directory_ + "/" + name;
    std::ofstream(path, std::ios::binary) << content;
    ::chmod(path.c_str(), mode);
    return path;
  }
  void show(const tls::Made& own) {
    tls_.certificate = write("own.pem", tls::pem_of(own.certificate.get()), 0644);
    tls_.key = write("own.key", tls::pem_of(own.key.get()), 0600);
  }
  // The replica to talk to, and what its certificate is for.
  void serve(const std::string& hosts) {
    const env::World env = world.host(kSecureHost).env();
    const auto context = tls::Context::make(
        {.certificate = tls::file_of(tls::make_certificate({.subject = "replica", .hosts = hosts}, &authority_)),
         .authorities = tls::authorities_of(authority_)});
    ASSERT_TRUE(context) << context.error().message;
    network_ = std::make_unique<tls::Network>(env.clock, env.executor, env.network, *context, tls::NetworkSettings());
    secure_ = std::make_unique<chubby::ScriptedReplica>(world, kSecureHost, *network_);
    options.replicas = {secure_->address()};
  }
  void begin() {
    auto encryption = make_encryption(tls_);
    ASSERT_TRUE(encryption) << encryption.error().message;
    options.encryption = *encryption;
    start();
    client->open("/f", {}, record<chubby::Opened>("open"));
  }
  bool welcomed() {
    return until([&] { return client->session_state() == chubby::SessionState::safe; }, Duration::seconds(20));
  }
  // Why nobody is reached.
  std::string failure() {
    begin();
    until([&] { return !log.empty(); }, Duration::seconds(60));
    return client->last_failure();
  }
  std::string refusal() const {
    const auto made = make_encryption(tls_);
    return made ? "none" : made.error().message;
  }

  const tls::Made authority_ = tls::make_authority();
  std::string directory_;
  TlsOptions tls_;
  std::unique_ptr<tls::Network> network_;
  std::unique_ptr<chubby::ScriptedReplica> secure_;
};

TEST_F(EncryptionTest, ASessionWithinTls) {
  serve("DNS:host-2");
  begin();
  ASSERT_TRUE(welcomed()) << client->last_failure();
  const conclave::wire::chubby::Call call = next_call(*secure_);
  EXPECT_TRUE(call.has_open());
  secure_->reply(call.number(), conclave::wire::chubby::OK, opened(call));
  settle();
  EXPECT_THAT(log, testing::ElementsAre("open: opened"));
}

// They are sealed with a password that came within TLS, so nobody else can keep the session, or end it.
TEST_F(EncryptionTest, CH_98_DatagramsKeepItWhileTheStreamIsLost) {
  serve("DNS:host-2");
  secure_->answers_datagrams = true;
  begin();
  ASSERT_TRUE(welcomed()) << client->last_failure();
  settle();
  secure_->grant();
  secure_->answers_hello = false;
  settle(Duration::seconds(60));
  EXPECT_EQ(client->session_state(), chubby::SessionState::safe);
  EXPECT_GT(client->figures().datagram_leases, 3u);
}

TEST_F(EncryptionTest, ACertificateMustBeForTheNameThatTheReplicaIsLookedForBy) {
  serve("DNS:other.example");
  EXPECT_THAT(failure(), EndsWith("the certificate is for other.example, not for host-2"));
  EXPECT_EQ(secure_->hellos.size(), 0u) << "nothing was told to whoever it is";
}

TEST_F(EncryptionTest, UnlessTheProgramDoesNotMind) {
  serve("DNS:other.example");
  tls_.check_host = false;
  begin();
  EXPECT_TRUE(welcomed()) << client->last_failure();
}

// Whoever takes the connection.
class Ear final : public env::StreamHandler {
 public:
  void on_data(BytesView bytes) override { heard += bytes; }
  void on_closed(const Error&) override {}
  std::string heard;
  std::vector<std::unique_ptr<env::Stream>> streams;
};

TEST_F(EncryptionTest, WhoDoesNotSpeakTlsHearsNoSecret) {
  Ear ear;
  const auto listener = world.host(3).env().network.listen({.host = "0.0.0.0", .port = 7000}, [&](auto stream) {
    stream->set_handler(&ear);
    ear.streams.push_back(std::move(stream));
  });
  options.replicas = {sim::World::address(3, 7000)};
  options.credentials = {{.scheme = "digest", .secret = "me:secret"}};
  begin();
  settle(Duration::seconds(5));
  EXPECT_THAT(ear.heard, testing::StartsWith("\x16"));
  EXPECT_THAT(ear.heard, testing::Not(HasSubstr("secret")));
  client.reset();
}

TEST_F(EncryptionTest, NewConnectionsGoByTheFilesOfThen) {
  serve("DNS:host-2");
  const tls::Made stranger = tls::make_authority("a stranger");
  const std::string good = tls::pem_of(authority_.certificate.get());
  write("authority.pem", tls::pem_of(stranger.certificate.get()), 0644);
  begin();
  settle(Duration::seconds(3));
  EXPECT_THAT(client->last_failure(), HasSubstr("is not signed by a CA in " + tls_.authorities));
  write("authority.pem", good.substr(0, good.size() / 2), 0644);
  settle(Duration::seconds(2));
  write("authority.pem", good, 0644);
  EXPECT_TRUE(welcomed()) << client->last_failure();
}

TEST_F(EncryptionTest, WhatIsWrongWithAFileIsSaidAtOnce) {
  EXPECT_EQ(refusal(), "none");
  ::chmod(tls_.key.c_str(), 0644);
  EXPECT_THAT(refusal(), HasSubstr("own.key holds a secret, and others may read or change it (mode 0644): chmod 600 "));
  tls_.key = directory_ + "/nowhere.key";
  EXPECT_EQ(refusal(), tls_.key + " cannot be read: No such file or directory");
  tls_.certificate.clear();
  EXPECT_EQ(refusal(), tls_.key + " is a TLS key, but no certificate was given");
  tls_.key.clear();
  EXPECT_EQ(refusal(), "none") << "who shows no certificate";
  tls_.authorities = directory_ + "/nowhere.pem";
  EXPECT_EQ(refusal(), tls_.authorities + " cannot be read: No such file or directory");
  tls_.authorities = directory_;
  EXPECT_THAT(refusal(), HasSubstr(" cannot be read: Is a directory"));
}

TEST_F(EncryptionTest, TextIsReadAsEditorsSaveIt) {
  const std::string pem = tls::pem_of(authority_.certificate.get());
  std::string wide = "\xFF\xFE";
  for (const char c : pem) wide += {c, '\0'};
  for (const std::string& saved : {"\xEF\xBB\xBF" + pem, wide}) {
    write("authority.pem", saved, 0644);
    EXPECT_EQ(refusal(), "none");
  }
}

}  // namespace
}  // namespace conclave::blocking::encryption_test
