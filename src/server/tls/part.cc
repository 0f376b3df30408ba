#include "server/tls/part.h"

#include <utility>

namespace conclave::server {
namespace {

uint64_t certificate_expiry(const tls::Context* context) {
  return context == nullptr ? 0 : static_cast<uint64_t>(context->expires_s());
}

uint64_t crl_expiry(const tls::Context* context) {
  return context == nullptr ? 0 : static_cast<uint64_t>(context->revocation_expires_s().value_or(0));
}

wire::admin::Expiry expiry_of(const tls::Context& context) {
  return {context.expires_s(), context.revocation_expires_s().value_or(0)};
}

}  // namespace

Result<> TlsPart::start() {
  if (!settings_.offered()) return {};
  certificates_ = make_certificates(settings_, hosts_, handshake_max_, world_.env());
  return certificates_->load();
}

void TlsPart::describe(wire::admin::ReplicaStatus* status) const {
  if (certificates_ == nullptr) return;
  status->client_tls = expiry_of(certificates_->context());
  status->note_unusable_file(certificates_->problem());
}

std::vector<PartFigures> TlsPart::figures() const {
  const tls::Context* const context = certificates_ == nullptr ? nullptr : &certificates_->context();
  return {{.help = "Unix time at which the certificate presented to clients expires, or 0 without one",
           .figures = {{"certificate_expiry_seconds", certificate_expiry(context)}}},
          {.help = "Unix time at which the first revocation list for clients expires, or 0 without one",
           .figures = {{"crl_expiry_seconds", crl_expiry(context)}}}};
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

void PeerTlsPart::describe(wire::admin::ReplicaStatus* status) const {
  if (tls_ == nullptr) return;
  status->peer_tls = expiry_of(tls_->context());
  status->note_unusable_file(tls_->problem());
  if (settings_.connect) status->peer_trust = tls_->trust();
}

std::vector<PartFigures> PeerTlsPart::figures() const {
  const tls::Context* const context = tls_ == nullptr ? nullptr : &tls_->context();
  return {{.help = "Unix time at which the certificate presented to other replicas expires, or 0 without one",
           .figures = {{"peer_certificate_expiry_seconds", certificate_expiry(context)}}},
          {.help = "Unix time at which the first revocation list for replicas expires, or 0 without one",
           .figures = {{"peer_crl_expiry_seconds", crl_expiry(context)}}}};
}

}  // namespace conclave::server
