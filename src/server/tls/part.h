// TLS of a server: towards clients, and between replicas.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "os/world.h"
#include "server/part.h"
#include "server/tls/certificates.h"
#include "server/tls/peer_tls.h"
#include "server/tls/settings.h"

namespace conclave::server {

class TlsPart final : public Part {
 public:
  // `hosts`: names and addresses that clients connect to. `handshake_max`: for their handshakes. References outlive
  // *this.
  TlsPart(const TlsSettings& settings, std::vector<std::string> hosts, Duration handshake_max, os::World& world)
      : settings_(settings), hosts_(std::move(hosts)), handshake_max_(handshake_max), world_(world) {}

  Result<> start() override;
  void describe(wire::admin::ReplicaStatus* status) const override;
  std::vector<PartFigures> figures() const override;

  // Where to listen, once it has started: for connections of clients as clients.port takes them, for those within TLS
  // alone (null: there are none), and for the lock service's.
  env::Network& clients();
  env::Network* encrypted();
  env::Network& lock_service();
  bool lock_service_requires_tls() const { return settings_.lock_service == "only"; }
  // REQUIRES: TLS is offered.
  const tls::Context& context() const { return certificates_->context(); }

 private:
  const TlsSettings& settings_;
  const std::vector<std::string> hosts_;
  const Duration handshake_max_;
  os::World& world_;
  std::unique_ptr<process::Certificates> certificates_;  // null: clients connect without TLS
};

class PeerTlsPart final : public Part {
 public:
  PeerTlsPart(const PeerTlsSettings& settings, const TlsSettings& clients, PeerHosts hosts, os::World& world)
      : settings_(settings), clients_(clients), hosts_(std::move(hosts)), world_(world) {}

  Result<> start() override;
  void describe(wire::admin::ReplicaStatus* status) const override;
  std::vector<PartFigures> figures() const override;

 private:
  const PeerTlsSettings& settings_;
  const TlsSettings& clients_;
  PeerHosts hosts_;
  os::World& world_;
  std::unique_ptr<PeerTls> tls_;  // null: replicas connect without TLS
};

}  // namespace conclave::server
