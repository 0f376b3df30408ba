// Files that are replaced while a server runs, each in its turn, on every port that goes by them: what clients and
// replicas are shown, whose certificates are good, and who was revoked. In virtual time, over the simulator's network.
#include <fstream>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include "os/testing/world.h"
#include "security/tls/testing/ends.h"
#include "server/tls/certificates.h"
#include "server/tls/peer_tls.h"

namespace conclave::server::renewal_test {
namespace {

using tls::Made;

class RenewalTest : public tls::EndsTest {
 protected:
  void SetUp() override {
    own_ = certificate("first", authority_);
    write("own.pem", tls::file_of(own_).content);
    write("authorities.pem", tls::authorities_of(authority_).content);
    write("revoked.pem", tls::revocation_list_of(authority_, {}).content);
    TlsSettings tls;
    const PeerTlsSettings peers{.connect = true, .check_hosts = false};
    tls.certificate = directory_.path() + "/own.pem";
    tls.authorities = directory_.path() + "/authorities.pem";
    tls.revocation = directory_.path() + "/revoked.pem";
    const env::World env = server_world();
    clients_ = make_certificates(tls, std::vector<std::string>(), Duration::seconds(5), env);
    replicas_ = std::make_unique<PeerTls>(peers, peer_files(peers, tls), PeerHosts(), env);
    ASSERT_TRUE(clients_->load());
    ASSERT_TRUE(replicas_->load());
  }

  static Made certificate(const std::string& subject, const Made& issuer) {
    return tls::make_certificate({.subject = subject, .hosts = "DNS:host-1"}, &issuer);
  }
  void write(const std::string& name, const Bytes& content) {
    const std::string path = directory_.path() + "/" + name;
    std::ofstream(path, std::ios::binary) << content;
    ::chmod(path.c_str(), 0600);
  }
  // Until the server has looked again.
  void replace(const std::string& name, const Bytes& content) {
    write(name, content);
    run(process::kLookEvery + Duration::seconds(1));
  }

  void listen_at(const std::string& port) {
    const env::World env = server_world();
    const auto take = [this](std::unique_ptr<env::Stream> stream) { server_.take(std::move(stream)); };
    const env::Address address{.host = "", .port = kPort};
    if (port == "replicas") {
      listener_ = *env.network.listen(address, [this, take](std::unique_ptr<env::Stream> stream) {
        take(replicas_->accepted(std::move(stream), {}, nullptr));
      });
    } else {
      listener_ = *(port == "TLS" ? clients_->encrypted() : clients_->either()).listen(address, take);
    }
  }

  // Whom the client sees, if the server hears it; empty: it is not let in.
  std::string meet(const std::string& port, const Made& client) {
    server_ = {};
    client_ = {};
    listen_at(port);
    const auto everybody = tls::StoreFile{
        .name = "all.pem", .content = tls::authorities_of(authority_).content + tls::authorities_of(other_).content};
    connect({.certificate = tls::file_of(client), .authorities = everybody});
    client_.write("hello");
    run();
    const std::string seen = server_.text == "hello" ? client_.stream->certified_subject() : "";
    listener_.reset();
    return seen;
  }
  // On each port.
  void expect(const Made& client, const std::string& seen, const char* when) {
    for (const char* port : {"TLS", "TLS and plain", "replicas"}) {
      EXPECT_EQ(meet(port, client), seen) << when << ", on the port for " << port;
    }
  }

  os::TemporaryDirectory directory_;
  Made other_ = tls::make_authority("another authority");
  Made own_;
  std::unique_ptr<process::Certificates> clients_;
  std::unique_ptr<PeerTls> replicas_;
};

TEST_F(RenewalTest, EachFileCountsOnEachPortWhenItHasChanged) {
  const Made one = certificate("one", authority_), bad = certificate("bad", authority_);
  const Made two = certificate("two", other_), worse = certificate("worse", other_);
  expect(one, "CN=first", "at the start");
  expect(two, "", "at the start");

  replace("own.pem", tls::file_of(certificate("second", authority_)).content);
  expect(one, "CN=second", "after a new certificate");

  const Bytes lists = tls::revocation_list_of(authority_, {}).content + tls::revocation_list_of(other_, {}).content;
  replace("revoked.pem", lists);
  replace("authorities.pem", tls::authorities_of(authority_).content + tls::authorities_of(other_).content);
  for (const Made* each : {&one, &bad, &two, &worse}) expect(*each, "CN=second", "after another authority");

  replace("revoked.pem",
          tls::revocation_list_of(authority_, {&bad}).content + tls::revocation_list_of(other_, {&worse}).content);
  for (const Made* each : {&one, &two}) expect(*each, "CN=second", "after others were revoked");
  for (const Made* each : {&bad, &worse}) expect(*each, "", "after it was revoked");

  replace("own.pem", "half a file");
  expect(one, "CN=second", "while a file is of no use");
}

}  // namespace
}  // namespace conclave::server::renewal_test
