#include "server/clients/part.h"

#include <utility>

#include "process/call_metrics.h"

namespace conclave::server {

ClientsPart::ClientsPart(frontend::zookeeper::Settings settings, std::vector<env::Address> secure, os::World& world,
                         ReplicaPart& replica, PastPart& past, AuditPart& audit, TlsPart& tls, LoginPart& login,
                         std::function<std::vector<PartFigures>()> figures, InheritedClients inherited)
    : settings_(std::move(settings)),
      secure_(std::move(secure)),
      world_(world),
      replica_(replica),
      past_(past),
      audit_(audit),
      tls_(tls),
      login_(login),
      figures_(std::move(figures)),
      handover_(std::move(inherited.port)),
      server_(std::move(inherited.server)) {}

Result<> ClientsPart::start() {
  frontend::zookeeper::Settings settings = settings_;
  for (std::vector<env::Address>* const listen : {&settings.listen, &secure_}) {
    auto addresses = world_.network().local_addresses(*listen);
    if (!addresses) return std::unexpected(addresses.error());
    *listen = *std::move(addresses);
  }
  login_.offer(&settings.login);
  settings.audit_log = audit_.log();
  settings.connection_ended = past_.note_connections();
  settings.past = [this](std::string_view question) { return past_.past().answer(question); };
  if (!settings.hand_over) settings.hand_over = [this](ReplicaId to) { return replica_.replica().hand_over(to); };
  settings.other_figures = [this] {
    NamedFigures all;
    for (const PartFigures& part : figures_()) {
      if (part.in_mntr) all.insert(all.end(), part.figures.begin(), part.figures.end());
    }
    return all;
  };
  if (handover_ != nullptr) {
    handover_->attach(replica_.port());
    server_->continue_in_cell(std::move(settings));
  } else {
    const env::World env = world_.env();
    server_ = std::make_unique<frontend::zookeeper::Server>(env.clock, env.executor, env.entropy, replica_.port(),
                                                            std::move(settings));
  }
  if (auto listening = server_->listen(tls_.clients()); !listening) return listening;
  return tls_.encrypted() == nullptr ? Result<>() : server_->listen(*tls_.encrypted(), secure_);
}

bool ClientsPart::refuses_connections() const {
  return server_ != nullptr && server_->is_full();
}

void ClientsPart::describe(wire::admin::ReplicaStatus* status) const {
  const frontend::zookeeper::Login& login = settings_.login;
  status->services.has_super_user =
      !settings_.super_digest.empty() || !login.super_users.empty() || !login.super_subject.empty();
  if (!server_->read_only_mode()) return;
  status->role = wire::admin::Role::read_only;
  status->serves = true;
}

std::vector<PartFigures> ClientsPart::figures() const {
  const os::NewcomerFigures newcomers = world_.newcomers();
  return {{.kind = PartFigures::Kind::gauge,
           .help = "Connections that have not made their first request yet",
           .figures = {{"newcomers", newcomers.present}}},
          {.kind = PartFigures::Kind::counter,
           .help = "Connections closed before their first request because too many new connections were waiting",
           .figures = {{"newcomers_closed", newcomers.sent_away}}}};
}

std::vector<env::Address> ClientsPart::plain_addresses() const {
  std::vector<env::Address> addresses = server_->addresses();
  addresses.resize(addresses.size() - secure_.size());  // these were added last
  return addresses;
}

std::vector<process::Metric> ClientsPart::exported_metrics() const {
  if (server_ == nullptr) return {};
  return process::call_metrics("zookeeper", server_->calls());
}

}  // namespace conclave::server
