// Over loopback, with who speaks TLS as the Java servers do.
#include "services/ensemble/ensemble_network.h"

#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include "os/testing/world.h"
#include "os/world.h"
#include "security/tls/network.h"
#include "security/tls/testing/authority.h"
#include "wire/apache/election.h"

namespace conclave::cli::ensemble_network_test {
namespace {

constexpr const char* kWord = "a word of some length";

struct End final : env::StreamHandler {
  void on_data(BytesView bytes) override { text += bytes; }
  void on_closed(const Error& reason) override { closed = reason.message; }
  std::string text, closed;
};

class EnsembleNetworkTest : public testing::Test {
 protected:
  tls::Made certificate(const std::string& hosts) const {
    const int64_t now = world_->env().clock.wall_ms() / 1'000;
    return tls::make_certificate({.subject = "server", .hosts = hosts, .from_s = now - 60, .until_s = now + 3'600},
                                 &authority_);
  }
  std::string write(const std::string& name, const tls::StoreFile& file) const {
    const std::string path = directory_.path() + "/" + name;
    std::ofstream(path, std::ios::binary) << file.content;
    ::chmod(path.c_str(), 0600);
    return path;
  }
  // Ours, in an ensemble of servers at zoo1.example.
  std::unique_ptr<EnsembleNetwork> ours(bool connects_within_tls = true, bool plain_too = false,
                                        std::shared_ptr<const ServerLogins> logins = nullptr) {
    server::Configuration configuration;
    configuration.replica.id = 1;
    settings::MemberSetting& self = configuration.cell.members.emplace_back();
    self.id = 1;
    self.peer_addresses = {{.host = "zoo1.example", .port = 2888}};
    configuration.peer_tls.connect = connects_within_tls;
    configuration.peer_tls.plain_too = plain_too;
    configuration.peer_tls.certificate = write("own.pem", tls::file_of(certificate("IP:127.0.0.1")));
    configuration.peer_tls.authorities = write("authority.pem", tls::authorities_of(authority_));
    auto network = std::make_unique<EnsembleNetwork>(configuration, std::move(logins), world_->env(),
                                                     [] { return std::vector<std::string>{"zoo1.example"}; });
    const auto loaded = network->load();
    EXPECT_TRUE(loaded) << loaded.error().message;
    return network;
  }
  // ZooKeeper's, whose certificate is for `hosts`.
  tls::Network theirs(const std::string& hosts = "IP:127.0.0.1") {
    const env::World env = world_->env();
    const tls::Credentials credentials{.certificate = tls::file_of(certificate(hosts)),
                                       .authorities = tls::authorities_of(authority_),
                                       .versions = {"TLSv1.2"}};
    return {env.clock, env.executor, env.network, tls::Context::make(credentials).value(), {}};
  }
  // What arrives of a greeting and a word, behind which the connection closes, or why nothing does.
  std::string say(env::Network& from, env::Network& to, const Bytes& greeting = {}) {
    End client, server;
    std::unique_ptr<env::Stream> connected, accepted;
    const auto listener = to.listen({.host = "127.0.0.1", .port = 0}, [&](auto stream) {
      accepted = std::move(stream);
      accepted->set_handler(&server);
    });
    from.connect((*listener)->local(), os::kHangTimeout, [&](auto stream) {
      connected = std::move(*stream);
      if (!greeting.empty()) connected->write(greeting);
      connected->set_handler(&client);
      connected->write(kWord);
      connected->close_after_writes();
    });
    os::run_until(world_->loop(), [&] { return !server.closed.empty(); });
    return server.text.empty() ? server.closed : server.text;
  }

  os::TemporaryDirectory directory_;
  std::unique_ptr<os::World> world_ = os::World::create({}).value();
  tls::Made authority_ = tls::make_authority();
};

TEST_F(EnsembleNetworkTest, SpeaksTheTlsOfJavaBothWays) {
  const auto network = ours();
  auto java = theirs();
  EXPECT_EQ(say(java, *network), kWord);
  EXPECT_EQ(say(*network, java), kWord);
}

TEST_F(EnsembleNetworkTest, AServerIsForWhereTheListHasItOrWhereItComesFrom) {
  const auto network = ours();
  auto listed = theirs("DNS:zoo1.example"), client = theirs("DNS:web.example");
  EXPECT_EQ(say(listed, *network), kWord);
  EXPECT_THAT(say(client, *network), testing::HasSubstr("the certificate is for web.example"));
}

TEST_F(EnsembleNetworkTest, AnEnsembleMovesToTlsStepByStep) {
  env::Network& plain = world_->network();
  const auto first = ours(false, true), second = ours(true, true), third = ours(true, false);
  EXPECT_EQ(say(plain, *first), kWord);
  EXPECT_EQ(say(*first, plain), kWord);
  EXPECT_EQ(say(*first, *second), kWord);
  EXPECT_EQ(say(*second, *first), kWord);
  EXPECT_EQ(say(*second, *third), kWord);
  EXPECT_THAT(say(*first, *third), testing::HasSubstr("does not speak TLS"));
}

TEST_F(EnsembleNetworkTest, ServersLogInBehindTheGreeting) {
  const auto with = [this](const std::string& password) {
    const std::string self = "QuorumLearner { M required username=\"zk\" password=\"" + password + "\"; };";
    return ours(false, false,
                std::make_shared<const ServerLogins>(ServerLogins{
                    .self = *sasl::Users::read(self, sasl::kAsServer),
                    .others = *sasl::Users::read("QuorumServer { M required user_zk=secret; };", sasl::kForServers)}));
  };
  const auto knows = with("secret"), guesses = with("guess");
  Bytes greeting;
  encode(wire::apache::Hello{.server = 2, .addresses = {{"10.0.0.2", 3888}}}, &greeting);
  for (const Bytes& first : {Bytes(), greeting}) {
    EXPECT_EQ(say(*knows, *knows, first), first + kWord);
    EXPECT_THAT(say(*guesses, *knows, first), testing::HasSubstr("the password of user zk is wrong"));
    EXPECT_THAT(say(world_->network(), *knows, first), testing::HasSubstr("did not try to authenticate"));
  }
  using namespace std::string_view_literals;
  const Bytes odd("\x5F\x24\x35\x01\x35\x01\xED\xCC\0\0\0\0\xFF\xFF\xFF\xFE"sv);
  EXPECT_THAT(say(world_->network(), *knows, odd), testing::HasSubstr("invalid size"));
}

}  // namespace
}  // namespace conclave::cli::ensemble_network_test
