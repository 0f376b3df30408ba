// TLS between replicas: their certificates and trusted authorities, read at the start and again when a file changes,
// for connections made from then on. Whether connections are made within TLS, and whether plain ones are taken too, are
// two settings, so that a running cell moves to it one replica at a time. Loop thread only; reads on a worker once the
// loop runs.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "env/world.h"
#include "os/peers/peer_guard.h"
#include "process/expiry.h"
#include "process/watched_files.h"
#include "security/tls/replica_check.h"
#include "security/tls/turnstile.h"
#include "server/tls/settings.h"
#include "wire/admin/status.h"

namespace conclave::server {

// Where replicas find each other, as configured.
struct PeerHosts {
  std::vector<std::string> all;
  std::vector<std::string> own;  // of this replica
};
PeerHosts peer_hosts(const std::vector<settings::MemberSetting>& members, int64_t self);

class PeerTls final : public os::PeerGuard {
 public:
  // `files`: as peer_files gives them, with versions and ciphers.
  PeerTls(const PeerTlsSettings& settings, const TlsSettings& files, PeerHosts hosts, env::World world);

  // The first time, before any connection.
  Result<> load();
  // REQUIRES: load() has succeeded.
  const tls::Context& context() const { return *context_; }
  // These two describe the files, which a restart would use. The previous certificate may still be in effect.
  const wire::admin::PeerTrust& trust() const { return trust_; }
  const std::string& problem() const { return files_.problem(); }

  std::unique_ptr<env::Stream> accepted(std::unique_ptr<env::Stream> stream, std::vector<std::string> hosts,
                                        Refused refused) override;
  std::unique_ptr<env::Stream> connected(std::unique_ptr<env::Stream> stream, const std::string& host,
                                         Refused refused) override;

 private:
  using Context = std::shared_ptr<const tls::Context>;

  void take(Context context, std::string_view what);
  void renew(Result<Context> read);
  void review();
  wire::admin::PeerTrust trust_of(const tls::Context& context) const;

  const PeerTlsSettings settings_;
  const PeerHosts hosts_;
  env::World world_;
  std::shared_ptr<tls::ReplicaCheck> check_;
  std::shared_ptr<tls::Turnstile> turnstile_;
  Context context_;
  Context newest_;  // from the files
  wire::admin::PeerTrust trust_;
  process::Expiry expiry_{"replicas"};
  process::WatchedFiles<Context> files_;
};

// What connections between replicas go by: where they have no file of their own, those for clients count.
TlsSettings peer_files(const PeerTlsSettings& peers, const TlsSettings& clients);

// Whether the others will take the certificate of `context` for that of this replica; what is said if not.
bool is_for_this_replica(const PeerTlsSettings& settings, const PeerHosts& hosts, const tls::Context& context);
inline constexpr std::string_view kNotForUs =
    "other replicas will refuse this certificate: it must be valid for server and client authentication, and for the "
    "host in this replica's peer address";

}  // namespace conclave::server
