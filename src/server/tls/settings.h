// TLS for clients and between replicas: section tls of a configuration.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "settings/member.h"
#include "settings/report.h"
#include "settings/setting.h"

namespace conclave::server {

struct TlsSettings {
  std::string address;               // empty: every interface
  bool address_from_member = false;  // where clients are said to come, which need not be an interface of ours
  int64_t port = 0;                  // 0: none
  bool only = false;
  bool on_client_port = false;
  std::string lock_service = "none";
  bool for_etcd = false;     // as etcd.tls says
  bool for_console = false;  // as http.tls_port says
  std::string certificate;
  std::string key;  // empty: in the file of the certificate
  std::string password, password_file;
  std::string authorities;
  std::string authorities_password, authorities_password_file;
  std::string revocation;  // empty: revocation is not checked
  std::string client_certificates = "need";
  bool client_hosts = false;
  std::vector<std::string> versions = {"TLSv1.2", "TLSv1.3"};
  std::vector<std::string> ciphers;  // empty: OpenSSL's default

  bool offered() const { return port != 0 || on_client_port || lock_service != "none" || for_etcd || for_console; }
};

// Between replicas. What connects and what is taken are two questions while a cell moves to TLS.
struct PeerTlsSettings {
  bool connect = false;    // within TLS; and take nothing else
  bool plain_too = false;  // take both
  bool check_hosts = true;
  std::string certificate;  // empty: that of TlsSettings, with its key and password
  std::string key;          // empty: in the file of the certificate
  std::string password, password_file;
  std::string authorities;  // empty: those of TlsSettings, with their password and revocation lists
  std::string authorities_password, authorities_password_file;
  std::string revocation;

  bool offered() const { return connect || plain_too; }
};

std::vector<settings::Setting> tls_section(TlsSettings& s);
std::vector<settings::Setting> peer_tls_section(PeerTlsSettings& s);

// Keys of zoo.cfg that check() reads by itself.
inline constexpr std::string_view kTlsZooKeys[] = {"ssl.protocol"};

// `self`: this replica among the members; null: there is none.
void check(TlsSettings& tls, const PeerTlsSettings& peers, const settings::MemberSetting* self,
           settings::Report& report);
// REQUIRES: there are other replicas, or none is asked for.
void check(const PeerTlsSettings& peers, const TlsSettings& tls, bool has_peers, settings::Report& report);

// The revocation lists of the authorities that sign for replicas. Empty: there are none.
const std::string& revocation_of(const PeerTlsSettings& peers, const TlsSettings& tls);

}  // namespace conclave::server
