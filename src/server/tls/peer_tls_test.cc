// Replicas over loopback that speak within TLS, or are on their way there: who is let in, and what an operator reads.
#include "server/tls/peer_tls.h"

#include <algorithm>
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <map>
#include <sys/stat.h>

#include "base/log.h"
#include "env/testing/frames.h"
#include "os/testing/world.h"
#include "os/world.h"
#include "security/tls/network.h"
#include "security/tls/testing/authority.h"

namespace conclave::server::peer_tls_test {
namespace {

using testing::EndsWith;
using testing::HasSubstr;

class Receiver final : public env::PeerReceiver {
 public:
  void on_peer_frame(ReplicaId /*from*/, BytesView frame) override { frames.emplace_back(env::words_of(frame)); }
  void on_peer_up(ReplicaId /*peer*/) override { ++ups; }
  std::vector<Bytes> frames;
  int ups = 0;
};

struct Replica {
  std::unique_ptr<PeerTls> tls;
  std::unique_ptr<os::Peers> peers;  // ends before what protects it
  Receiver receiver;
};

class PeerTlsTest : public testing::Test {
 protected:
  PeerTlsTest() {
    log::set_sink([this](log::Level, std::string_view, std::string_view message, log::Fields fields) {
      std::string line(message);
      for (const auto& field : fields) line += " " + std::string(field.key) + "=" + field.value;
      lines_.push_back(line);
    });
  }
  ~PeerTlsTest() override { log::set_sink({}); }

  // A certificate that is good today, with its key.
  std::string certificate(const std::string& subject, const std::string& hosts, const tls::Made& issuer,
                          const std::string& usage = "") {
    const int64_t now = world_->env().clock.wall_ms() / 1'000;
    tls::Made made = tls::make_certificate(
        {.subject = subject, .hosts = hosts, .from_s = now - 3'600, .until_s = now + int64_t{30} * 86'400}, &issuer);
    if (!usage.empty()) {
      tls::extend(made.certificate.get(), NID_ext_key_usage, usage);
      X509_sign(made.certificate.get(), issuer.key.get(), EVP_sha256());
    }
    return write(subject + ".pem", tls::pem_of(made.certificate.get()) + tls::pem_of(made.key.get()));
  }
  std::string write(const std::string& name, const std::string& content) {
    const std::string path = directory_.path() + "/" + name;
    std::ofstream(path, std::ios::binary) << content;
    ::chmod(path.c_str(), 0600);
    return path;
  }

  PeerTlsSettings settings(bool connect, bool plain_too) {
    PeerTlsSettings settings;
    settings.connect = connect;
    settings.plain_too = plain_too;
    settings.certificate = replicas_;
    settings.authorities = authorities_;
    return settings;
  }
  std::unique_ptr<Replica> make(uint8_t id, const PeerTlsSettings& settings) {
    auto replica = std::make_unique<Replica>();
    os::PeerOptions options;
    options.self = ReplicaId(id);
    options.cell = CellId(77);
    options.listen = {.host = "127.0.0.1", .port = 0};
    options.connect_timeout = os::kHangTimeout;
    options.dead_after = os::kHangTimeout;
    options.backoff_min = Duration::millis(1);
    options.backoff_max = Duration::millis(5);
    replica->peers = os::Peers::create(world_->loop(), world_->network(), 1, std::move(options)).value();
    addresses_[ReplicaId(id)] = replica->peers->local();
    if (!settings.offered()) return replica;
    const std::vector<std::string> hosts = {replica->peers->local().host};
    replica->tls = std::make_unique<PeerTls>(settings, peer_files(settings, {}), PeerHosts{.all = hosts, .own = hosts},
                                             world_->env());
    const auto loaded = replica->tls->load();
    EXPECT_TRUE(loaded) << loaded.error().message;
    replica->peers->protect(*replica->tls);
    return replica;
  }
  // All that were made know each other.
  void start(Replica& replica) {
    replica.peers->set_peers({.version = 1, .replicas = addresses_});
    replica.peers->open(env::Channel::engine, &replica.receiver);
    replica.peers->start();
  }
  bool meet(const PeerTlsSettings& first, const PeerTlsSettings& second) {
    auto one = make(1, first), two = make(2, second);
    start(*one);
    start(*two);
    return wait_for([&] { return one->receiver.ups == 1 && two->receiver.ups == 1; });
  }
  bool wait_for(const std::function<bool()>& reached) { return os::run_until(world_->loop(), reached); }
  bool wait_line(const std::string& words) {
    const auto said = [&] {
      return std::ranges::any_of(lines_, [&](const std::string& line) { return line.contains(words); });
    };
    return wait_for(said);
  }

  std::vector<std::string> lines_;
  os::TemporaryDirectory directory_;
  std::unique_ptr<os::World> world_ = os::World::create({}).value();
  tls::Made authority_ = tls::make_authority();
  std::string authorities_ = write("authority.pem", tls::pem_of(authority_.certificate.get()));
  std::string replicas_ = certificate("replica", "IP:127.0.0.1", authority_);
  std::map<ReplicaId, env::Address> addresses_;
};

TEST_F(PeerTlsTest, FramesArriveInOrder) {
  auto one = make(1, settings(true, false)), two = make(2, settings(true, false));
  start(*one);
  start(*two);
  ASSERT_TRUE(wait_for([&] { return one->receiver.ups == 1 && two->receiver.ups == 1; }));
  std::vector<Bytes> sent;
  for (size_t i = 0; i < 300; ++i) {
    sent.emplace_back(i % 10 == 0 ? 50'000 + i : i % 100, static_cast<char>('a' + i % 26));
    one->peers->send(ReplicaId(2), env::framed(sent.back()));
    two->peers->send(ReplicaId(1), env::framed(sent.back()));
  }
  ASSERT_TRUE(wait_for([&] { return one->receiver.frames.size() == 300 && two->receiver.frames.size() == 300; }));
  EXPECT_EQ(one->receiver.frames, sent);
  EXPECT_EQ(two->receiver.frames, sent);
}

// One replica at a time: whoever is a step ahead meets whoever is not.
TEST_F(PeerTlsTest, ACellMovesToTlsStepByStep) {
  const PeerTlsSettings steps[] = {{}, settings(false, true), settings(true, true), settings(true, false)};
  for (size_t i = 0; i + 1 < std::size(steps); ++i) {
    EXPECT_TRUE(meet(steps[i], steps[i + 1])) << "the higher one is ahead at step " << i;
    EXPECT_TRUE(meet(steps[i + 1], steps[i])) << "the lower one is ahead at step " << i;
  }
}

TEST_F(PeerTlsTest, AnotherCertificateDoesNotOpenThePort) {
  const tls::Made other = tls::make_authority("another authority");
  const std::pair<std::string, const char*> cases[] = {
      {certificate("stranger", "IP:127.0.0.1", other), "the certificate of CN=stranger is not signed by a CA in"},
      {certificate("web server", "DNS:web.example", authority_),
       "the certificate is for web.example, not for a replica of this cell"},
      {certificate("neighbour", "IP:127.0.0.1", authority_, "clientAuth"),
       "the certificate of CN=neighbour cannot be used for this purpose: its extended key usage lacks clientAuth or "
       "serverAuth"}};
  for (const auto& [file, words] : cases) {
    auto one = make(1, settings(true, false));
    PeerTlsSettings wrong = settings(true, false);
    wrong.certificate = file;
    auto two = make(2, wrong);
    lines_.clear();
    start(*one);
    start(*two);
    EXPECT_TRUE(wait_line(std::string("reason=TLS handshake: ") + words)) << words;
    EXPECT_EQ(one->receiver.ups + two->receiver.ups, 0);
  }
}

TEST_F(PeerTlsTest, WhoeverTheAuthoritySignsForIsAReplicaIfHostsDoNotCount) {
  PeerTlsSettings easy = settings(true, false);
  easy.check_hosts = false;
  easy.certificate = certificate("any", "", authority_);
  EXPECT_TRUE(meet(easy, easy));
}

// What comes to an end without a word.
struct End final : env::StreamHandler {
  void on_data(BytesView bytes) override { text += bytes; }
  void on_closed(const Error& /*reason*/) override { closed = true; }
  std::string text;
  bool closed = false;
};

TEST_F(PeerTlsTest, WithoutACertificateNobodyIsLetIn) {
  auto one = make(1, settings(true, false));
  start(*one);
  const env::World env = world_->env();
  tls::Credentials nobody;
  nobody.authorities = tls::authorities_of(authority_);
  tls::Network within(env.clock, env.executor, env.network, tls::Context::make(nobody).value(), {});
  for (env::Network* const network : {static_cast<env::Network*>(&within), &env.network}) {
    End end;
    std::unique_ptr<env::Stream> stream;
    network->connect(one->peers->local(), os::kHangTimeout, [&](auto connected) {
      stream = std::move(*connected);
      stream->set_handler(&end);
      stream->write("CNCLPEER");
    });
    EXPECT_TRUE(wait_for([&] { return end.closed; }));
    EXPECT_EQ(end.text, "");
  }
  EXPECT_TRUE(wait_line("the client sent no certificate, but one is required"));
}

TEST_F(PeerTlsTest, ACertificateThatOthersWillRefuseIsNamedAtTheStart) {
  PeerTlsSettings wrong = settings(true, false);
  wrong.certificate = certificate("elsewhere", "DNS:zoo9.example", authority_);
  make(1, wrong);
  EXPECT_THAT(lines_.back(), HasSubstr("other replicas will refuse this certificate"));
  EXPECT_THAT(lines_.back(), EndsWith("subject=CN=elsewhere host=127.0.0.1"));
}

TEST(PeerFiles, ThoseForClientsCountWhereThereAreNoOthers) {
  TlsSettings clients;
  PeerTlsSettings peers;
  clients.certificate = "/c.p12";
  clients.password = "c";
  clients.authorities = "/a.pem";
  clients.client_certificates = "none";
  peers.authorities = "/replicas.pem";
  const TlsSettings both = peer_files(peers, clients);
  EXPECT_EQ(both.certificate + " " + both.password + " " + both.authorities, "/c.p12 c /replicas.pem");
  EXPECT_EQ(both.client_certificates, "need");
  peers.certificate = "/r.pem";
  const TlsSettings own = peer_files(peers, clients);
  EXPECT_EQ(own.certificate + " " + own.password, "/r.pem ") << "a password goes with its file";
}

}  // namespace
}  // namespace conclave::server::peer_tls_test
