#include "server/tls/settings.h"

#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "settings/ranges.h"
#include "settings/spelling/scalars.h"

namespace conclave::server {

std::vector<settings::Setting> tls_section(TlsSettings& s) {
  using namespace settings;
  return {
      {"tls.address", "secureClientPortAddress", &s.address, "host",
       "Listen address for `tls.port` (empty means every interface). In TOML, it defaults to this member's client "
       "address if this machine has that address."},
      {"tls.port", "secureClientPort", &s.port, "port", "Port to listen on for TLS clients (0 disables the port).", 0,
       65'535},
      {"tls.only", "", &s.only, "",
       "Serve ZooKeeper clients only on `tls.port`. In zoo.cfg, `secureClientPort` implies it unless `clientPort` or "
       "this `server.N` line gives a client port."},
      {"tls.on_client_port", "client.portUnification", &s.on_client_port, "",
       "Accept both TLS and unencrypted connections on `clients.port`."},
      {"tls.lock_service",
       "",
       &s.lock_service,
       "",
       "Connections that the lock service accepts on its port: unencrypted (`none`), both kinds (`both`), or TLS only "
       "(`only`).",
       0,
       0,
       {"none", "both", "only"}},
      {"tls.certificate", "ssl.keyStore.location", &s.certificate, "path",
       "Server certificate chain (PEM, DER or PKCS#12), required to serve TLS clients."},
      {"tls.key", "", &s.key, "path",
       "Private key of `certificate`; if empty, the key is read from the certificate file."},
      {"tls.password", "ssl.keyStore.password", &s.password, "password",
       "Password of `certificate` and `key`, if they are encrypted."},
      {"tls.password_file", "ssl.keyStore.passwordPath", &s.password_file, "path",
       "File whose first line is the certificate's password; if set, it overrides `password`."},
      {"tls.authorities", "ssl.trustStore.location", &s.authorities, "path",
       "CA certificate file (PEM, DER or PKCS#12), required to verify client certificates."},
      {"tls.authorities_password", "ssl.trustStore.password", &s.authorities_password, "password",
       "Password of `authorities`, if the file is encrypted."},
      {"tls.authorities_password_file", "ssl.trustStore.passwordPath", &s.authorities_password_file, "path",
       "Optional file whose first line is the password of the CA file."},
      {"tls.revocation", "", &s.revocation, "path",
       "Certificate revocation lists (CRL) for clients, in PEM or DER; if empty, revocation is not checked."},
      {"tls.client_certificates",
       "ssl.clientAuth",
       &s.client_certificates,
       "",
       "Client certificates are required (`need`), checked if presented (`want`), or not requested (`none`). The "
       "console requests none.",
       0,
       0,
       {"none", "want", "need"}},
      {"tls.client_hosts", "ssl.clientHostnameVerification", &s.client_hosts, "",
       "Require that a client certificate is valid for the client's address, which is not looked up in DNS."},
      {"tls.versions", "ssl.enabledProtocols", &s.versions, "versions",
       "TLS versions to offer to clients. In zoo.cfg, `ssl.protocol` is the fallback."},
      {"tls.ciphers", "ssl.ciphersuites", &s.ciphers, "ciphers",
       "Allowed cipher suites, except for peers and the console, by IANA or OpenSSL name. A TLS version with none "
       "listed uses OpenSSL's default."},
  };
}

std::vector<settings::Setting> peer_tls_section(PeerTlsSettings& s) {
  using namespace settings;
  return {
      {"tls.peers", "sslQuorum", &s.connect, "",
       "Connect to other replicas over TLS and, without `peers_plain_too`, accept only TLS."},
      {"tls.peers_plain_too", "portUnification", &s.plain_too, "",
       "Accept both TLS and unencrypted connections from other replicas, regardless of `peers`. Enable this setting "
       "while a running cell moves to TLS."},
      {"tls.peer_hosts", "ssl.quorum.hostnameVerification", &s.check_hosts, "",
       "Require that a replica's certificate is valid for a member's host. If false, any valid certificate from "
       "`peer_authorities` is accepted."},
      {"tls.peer_certificate", "ssl.quorum.keyStore.location", &s.certificate, "path",
       "Certificate presented to other replicas; if empty, `certificate` is used with its key and password."},
      {"tls.peer_key", "", &s.key, "path",
       "Private key of `peer_certificate`; if empty, the key is read from the certificate file."},
      {"tls.peer_password", "ssl.quorum.keyStore.password", &s.password, "password",
       "Password of `peer_certificate` and `peer_key`, if they are encrypted."},
      {"tls.peer_password_file", "ssl.quorum.keyStore.passwordPath", &s.password_file, "path",
       "File whose first line is the peer certificate's password; if set, it overrides `peer_password`."},
      {"tls.peer_authorities", "ssl.quorum.trustStore.location", &s.authorities, "path",
       "CA certificates used to verify other replicas; if empty, `authorities` is used with its password."},
      {"tls.peer_authorities_password", "ssl.quorum.trustStore.password", &s.authorities_password, "password",
       "Password of `peer_authorities`, if the file is encrypted."},
      {"tls.peer_authorities_password_file", "ssl.quorum.trustStore.passwordPath", &s.authorities_password_file, "path",
       "Optional file whose first line is the password of the CA file."},
      {"tls.peer_revocation", "", &s.revocation, "path",
       "Certificate revocation lists for replicas; if this setting and `peer_authorities` are empty, `revocation` is "
       "used."},
  };
}

namespace {

// Java fetches revocation lists from where a certificate says they are, and asks its authority. This server reads
// files.
void check_revocation(std::string_view key, const settings::Property& property, const TlsSettings& tls,
                      const PeerTlsSettings& peers, settings::Report& report) {
  const bool for_clients = tls.offered() && (key == "ssl.crl" || key == "ssl.ocsp");
  const bool for_peers = peers.offered() && (key == "ssl.quorum.crl" || key == "ssl.quorum.ocsp");
  if (!(for_clients || for_peers) || lower_case(settings::trim(property.value)) != "true") return;
  const std::string_view setting = for_clients ? "tls.revocation" : "tls.peer_revocation";
  const std::string& lists = for_clients ? tls.revocation : revocation_of(peers, tls);
  if (key.ends_with(".crl") && !lists.empty()) return;
  report.error(report.line_of(property),
               fmt::format("{}: certificate revocation is checked only against local CRL files: set conclave.{}{}",
                           property.key, setting, key.ends_with(".crl") ? "" : ", and disable OCSP"));
}

// What several keys of zoo.cfg say together, or one by being left out.
void settle_zoo_keys(TlsSettings& tls, const PeerTlsSettings& peers, const settings::MemberSetting* self,
                     settings::Report& report) {
  const bool client_port_given = report.given("clients.port") || (self != nullptr && self->client_listed);
  if (tls.port != 0 && !client_port_given && !report.given("tls.only")) tls.only = true;
  const bool versions_given = report.given("tls.versions");
  for (const settings::Property& property : report.properties()) {
    const std::string_view key = settings::without_prefix(property.key), value = settings::trim(property.value);
    const settings::SourceLine where = report.line_of(property);
    check_revocation(key, property, tls, peers, report);
    if (key == "ssl.hostnameVerification" && tls.client_hosts && lower_case(value) == "false") {
      tls.client_hosts = false;
      report.warn(where, "ssl.clientHostnameVerification is ignored, because ssl.hostnameVerification is false");
    }
    if (key != "ssl.protocol" || value == "TLS" || versions_given) continue;
    tls.versions = {std::string(value)};
    report.note("tls.versions", where, property.key);
  }
}

}  // namespace

const std::string& revocation_of(const PeerTlsSettings& peers, const TlsSettings& tls) {
  return peers.authorities.empty() && peers.revocation.empty() ? tls.revocation : peers.revocation;
}

void check(TlsSettings& tls, const PeerTlsSettings& peers, const settings::MemberSetting* self,
           settings::Report& report) {
  if (report.is_zoo_cfg()) {
    settle_zoo_keys(tls, peers, self, report);
  } else if (tls.port != 0 && !report.given("tls.address") && self != nullptr && self->client_listed) {
    // TLS clients are served at the same address as the others, unless the file says otherwise.
    tls.address = self->client_address->host;
    tls.address_from_member = true;
  }
  const std::string no_port = report.name("tls.port") + " must also be set";
  if (tls.port == 0 && !tls.address.empty()) report.error("tls.address", no_port);
  if (tls.port == 0 && tls.only) report.error("tls.only", no_port);
  if (!tls.offered()) {
    if (!tls.certificate.empty() && !peers.offered()) {
      report.warn("tls.certificate",
                  "the certificate has no effect without a TLS port: set " + report.name("tls.port"));
    }
    return;
  }
  if (tls.certificate.empty()) report.error("tls.certificate", "a certificate is required for TLS");
  if (tls.authorities.empty() && tls.client_certificates != "none") {
    report.error("tls.authorities", fmt::format("a CA certificate file is required to verify client certificates; set "
                                                "{}=none to accept clients without a certificate",
                                                report.name("tls.client_certificates")));
  }
  if (tls.client_certificates == "none" && !tls.revocation.empty()) {
    report.warn("tls.revocation", "the revocation list has no effect, because client certificates are not requested");
  }
  if (tls.client_certificates == "none" && tls.client_hosts) {
    report.error("tls.client_hosts",
                 fmt::format("client host verification requires client certificates, but {} is none",
                             report.name("tls.client_certificates")));
  }
  std::vector<std::string> known;
  for (const std::string& version : tls.versions) {
    if (version == "TLSv1.2" || version == "TLSv1.3") {
      known.push_back(version);
    } else {
      report.warn("tls.versions", fmt::format("the TLS version \"{}\" is not supported", version));
    }
  }
  if (known.empty()) report.error("tls.versions", "no supported TLS version is listed: use TLSv1.2 or TLSv1.3");
  tls.versions = std::move(known);
}

void check(const PeerTlsSettings& peers, const TlsSettings& tls, bool has_peers, settings::Report& report) {
  if (!peers.offered()) {
    if (!peers.certificate.empty()) {
      report.warn(
          "tls.peer_certificate",
          fmt::format("the peer certificate has no effect without {} or {}: replicas connect to each other without TLS",
                      report.name("tls.peers"), report.name("tls.peers_plain_too")));
    }
    return;
  }
  if (!has_peers) return;  // as with ZooKeeper, a server alone does without
  if (peers.certificate.empty() && tls.certificate.empty()) {
    report.error("tls.peer_certificate", "a certificate is required for TLS between replicas");
  }
  const std::string& authorities = peers.authorities.empty() ? tls.authorities : peers.authorities;
  if (authorities.empty()) {
    report.error("tls.peer_authorities",
                 "a CA certificate file is required to verify the certificates of other replicas");
  } else if (!peers.check_hosts && authorities == tls.authorities && tls.offered()) {
    report.warn("tls.peer_hosts",
                "any client with a valid certificate can connect as a replica: use a separate CA for replicas");
  }
}

}  // namespace conclave::server
