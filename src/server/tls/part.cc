#include "server/tls/part.h"

#include <utility>

namespace conclave::server {

Result<> TlsPart::start() {
  if (!settings_.offered()) return {};
  certificates_ = make_certificates(settings_, hosts_, handshake_max_, world_.env());
  return certificates_->load();
}

env::Network& TlsPart::clients() {
  return settings_.on_client_port ? certificates_->either() : world_.network();
}

env::Network* TlsPart::encrypted() {
  return certificates_ == nullptr ? nullptr : &certificates_->encrypted();
}

env::Network& TlsPart::lock_service() {
  if (settings_.lock_service == "only") return certificates_->encrypted();
  return settings_.lock_service == "both" ? certificates_->either() : world_.network();
}

Result<> PeerTlsPart::start() {
  if (!settings_.offered() || world_.peers() == nullptr) return {};
  tls_ = std::make_unique<PeerTls>(settings_, peer_files(settings_, clients_), std::move(hosts_), world_.env());
  if (auto loaded = tls_->load(); !loaded) return loaded;
  world_.peers()->protect(*tls_);
  return {};
}

}  // namespace conclave::server
