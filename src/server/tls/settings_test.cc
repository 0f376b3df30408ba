// Keys of zoo.cfg for clients that come over TLS, as ZooKeeper 3.8 takes them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/testing/zoo_cfg.h"

namespace conclave::server::zoo_tls_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

const std::string kSecure =
    "dataDir=/d\nsecureClientPort=2281\nssl.keyStore.location=/k.p12\nssl.trustStore.location=/t.pem\n";

TEST(ZooTls, WhatServedZooKeeperServesHere) {
  const Loaded loaded = load_text(kSecure +
                                  "clientPort=2181\nsecureClientPortAddress=10.0.0.1\nssl.keyStore.password=a=b\n"
                                  "ssl.trustStore.passwordPath=/p\nssl.clientAuth=WANT\n"
                                  "zookeeper.ssl.enabledProtocols=TLSv1.3,TLSv1.2\nssl.ciphersuites=A,B\n");
  EXPECT_THAT(loaded.errors, IsEmpty());
  EXPECT_THAT(loaded.warnings, IsEmpty());
  const TlsSettings& tls = loaded.configuration.tls;
  EXPECT_EQ(tls.port, 2281);
  EXPECT_EQ(tls.address, "10.0.0.1");
  EXPECT_FALSE(tls.only);
  EXPECT_EQ(tls.certificate, "/k.p12");
  EXPECT_EQ(tls.password, "a=b");
  EXPECT_EQ(tls.authorities, "/t.pem");
  EXPECT_EQ(tls.authorities_password_file, "/p");
  EXPECT_EQ(tls.client_certificates, "want");
  EXPECT_THAT(tls.versions, ElementsAre("TLSv1.3", "TLSv1.2"));
  EXPECT_THAT(tls.ciphers, ElementsAre("A", "B"));
}

TEST(ZooTls, ClientsMustShowACertificateUnlessToldOtherwise) {
  EXPECT_EQ(load_text(kSecure).configuration.tls.client_certificates, "need");
}

TEST(ZooTls, WithoutAClientPortThereIsNoneThatIsNotEncrypted) {
  EXPECT_TRUE(load_text(kSecure).configuration.tls.only);
  EXPECT_TRUE(load_text(kSecure + "clientPort=0\n").configuration.tls.only);
  EXPECT_FALSE(load_text(kSecure + "clientPort=2181\n").configuration.tls.only);
  EXPECT_FALSE(load_text(kSecure + "server.1=a:1:2;2181\n").configuration.tls.only);
  EXPECT_FALSE(load_text("dataDir=/d\n").configuration.tls.only);
}

TEST(ZooTls, OneProtocolIsThatAlone) {
  EXPECT_THAT(load_text(kSecure + "ssl.protocol=TLSv1.2\n").configuration.tls.versions, ElementsAre("TLSv1.2"));
  EXPECT_THAT(load_text(kSecure + "ssl.protocol=TLS\n").configuration.tls.versions, ElementsAre("TLSv1.2", "TLSv1.3"));
  EXPECT_THAT(load_text(kSecure + "ssl.protocol=TLSv1.2\nssl.enabledProtocols=TLSv1.3\n").configuration.tls.versions,
              ElementsAre("TLSv1.3"));
  const Loaded old = load_text(kSecure + "ssl.enabledProtocols=TLSv1.1,TLSv1.2\n");
  EXPECT_THAT(old.errors, IsEmpty());
  EXPECT_THAT(old.warnings,
              ElementsAre("zoo.cfg:5: warning: ssl.enabledProtocols: the TLS version \"TLSv1.1\" is not supported"));
  EXPECT_THAT(
      load_text(kSecure + "ssl.protocol=TLSv1.1\n").errors,
      ElementsAre("zoo.cfg:5: error: ssl.protocol: no supported TLS version is listed: use TLSv1.2 or TLSv1.3"));
}

TEST(ZooTls, WhatIsMissingIsNamedByZooKeepersKey) {
  EXPECT_THAT(load_text("dataDir=/d\nsecureClientPort=2281\n").errors,
              ElementsAre(HasSubstr("ssl.keyStore.location: a certificate is required for TLS"),
                          HasSubstr("ssl.trustStore.location: a CA certificate file is required to verify client "
                                    "certificates; set ssl.clientAuth=none to accept clients without a certificate")));
  EXPECT_THAT(load_text("dataDir=/d\nsecureClientPortAddress=a\n").errors,
              ElementsAre("zoo.cfg:2: error: secureClientPortAddress: secureClientPort must also be set"));
  EXPECT_THAT(load_text(kSecure + "clientPort=2281\n").errors,
              ElementsAre("zoo.cfg:2: error: secureClientPort: 2281 is already the port for clients without TLS"));
  EXPECT_THAT(load_text("dataDir=/d\nssl.keyStore.location=/k\n").warnings,
              ElementsAre("zoo.cfg:2: warning: ssl.keyStore.location: the certificate has no effect without a TLS "
                          "port: set secureClientPort"));
}

TEST(ZooTls, AProtectionThatIsNotThereIsRefused) {
  EXPECT_THAT(load_text(kSecure + "ssl.crl=true\n").errors,
              ElementsAre(HasSubstr("zoo.cfg:5: error: ssl.crl: certificate revocation is checked only against local "
                                    "CRL files: set conclave.tls.revocation")));
  const std::string listed = kSecure + "conclave.tls.revocation=/revoked.pem\n";
  EXPECT_THAT(load_text(listed + "ssl.crl=true\n").errors, IsEmpty());
  EXPECT_THAT(load_text(listed + "ssl.ocsp=true\n").errors, ElementsAre(HasSubstr("ssl.ocsp: certificate revocation")));
  EXPECT_THAT(load_text("dataDir=/d\nssl.crl=true\n").errors, IsEmpty()) << "nothing is protected there";
}

TEST(ZooTls, HostsOfClientsAreCheckedIfThatIsAskedFor) {
  const std::string checked = kSecure + "ssl.clientHostnameVerification=true\n";
  EXPECT_FALSE(load_text(kSecure).configuration.tls.client_hosts);
  EXPECT_TRUE(load_text(checked).configuration.tls.client_hosts);
  EXPECT_THAT(load_text(checked).warnings, IsEmpty());
  const Loaded off = load_text(checked + "ssl.hostnameVerification=false\n");
  EXPECT_FALSE(off.configuration.tls.client_hosts) << "as ZooKeeper 3.9.4 has it";
  EXPECT_THAT(off.warnings, testing::Contains(HasSubstr("ssl.clientHostnameVerification is ignored, because")));
  EXPECT_THAT(load_text(checked + "ssl.clientAuth=none\n").errors,
              ElementsAre(HasSubstr(
                  "ssl.clientHostnameVerification: client host verification requires client certificates, but")));
}

const std::string kThree = "dataDir=/d\nserver.1=a:1:2\nserver.2=b:1:2\nserver.3=c:1:2\n";

TEST(ZooTls, ReplicasMoveToTlsByTheStepsOfZooKeeper) {
  const std::string files = kThree +
                            "ssl.quorum.keyStore.location=/r.p12\n"
                            "ssl.quorum.keyStore.passwordPath=/p\nssl.quorum.trustStore.location=/t.pem\n"
                            "ssl.quorum.trustStore.password=x\nssl.quorum.hostnameVerification=false\n";
  struct Step {
    const char* keys;
    bool connect, plain_too;
  };
  for (const Step& step : {Step{"sslQuorum=false\nportUnification=true\n", false, true},
                           Step{"sslQuorum=true\nportUnification=true\n", true, true},
                           Step{"sslQuorum=true\nportUnification=false\n", true, false}}) {
    const Loaded loaded = load_text(files + step.keys);
    EXPECT_THAT(loaded.errors, IsEmpty());
    EXPECT_THAT(loaded.warnings, IsEmpty());
    const PeerTlsSettings& peers = loaded.configuration.peer_tls;
    EXPECT_EQ(peers.connect, step.connect) << step.keys;
    EXPECT_EQ(peers.plain_too, step.plain_too) << step.keys;
    EXPECT_FALSE(peers.check_hosts);
    EXPECT_EQ(peers.certificate + peers.password_file, "/r.p12/p");
    EXPECT_EQ(peers.authorities + peers.authorities_password, "/t.pemx");
  }
  EXPECT_THAT(load_text(files).warnings,
              ElementsAre("zoo.cfg:5: warning: ssl.quorum.keyStore.location: the peer certificate has no effect "
                          "without sslQuorum or portUnification: replicas connect to each other without TLS"));
}

TEST(ZooTls, WhatReplicasLackForTlsIsNamed) {
  const std::string three = kThree + "sslQuorum=true\n";
  EXPECT_THAT(load_text(three).errors,
              ElementsAre(HasSubstr("ssl.quorum.keyStore.location: a certificate is required"),
                          HasSubstr("ssl.quorum.trustStore.location: a CA certificate file is required")));
  EXPECT_THAT(load_text("dataDir=/d\nsslQuorum=true\n").errors, IsEmpty()) << "it has no peers";
  const std::string same = three + "ssl.keyStore.location=/k\nssl.trustStore.location=/t\n";
  EXPECT_THAT(load_text(same).errors, IsEmpty()) << "the files for clients count";
  EXPECT_THAT(load_text(same).warnings, IsEmpty());
  EXPECT_THAT(load_text(same + "ssl.quorum.crl=true\n").errors,
              ElementsAre(HasSubstr("zoo.cfg:8: error: ssl.quorum.crl: certificate revocation")));
  EXPECT_THAT(load_text(same + "ssl.quorum.crl=true\nconclave.tls.revocation=/r\n").errors, IsEmpty());
  EXPECT_THAT(load_text(same + "secureClientPort=2281\nssl.quorum.hostnameVerification=false\n").warnings,
              ElementsAre(HasSubstr("any client with a valid certificate can connect as a replica")));
}

TEST(ZooTls, APasswordIsNotRepeated) {
  const Loaded loaded = load_text(kSecure + "ssl.keyStore.password=\"secret\" # mine\n");
  for (const std::string& warning : loaded.warnings) EXPECT_EQ(warning.find("secret"), std::string::npos) << warning;
}

}  // namespace
}  // namespace conclave::server::zoo_tls_test
