#include "server/parts.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <string>
#include <unistd.h>

#include "base/log.h"
#include "base/printing/printable.h"
#include "base/version/version.h"
#include "health/readiness.h"
#include "os/open_files.h"
#include "os/read_file.h"
#include "replica/vitals/report.h"
#include "server/audit/part.h"
#include "server/backup/part.h"
#include "server/clients/local_credentials.h"
#include "server/clients/part.h"
#include "server/etcd/part.h"
#include "server/http/part.h"
#include "server/locks/part.h"
#include "server/login/part.h"
#include "server/memory/part.h"
#include "server/network/part.h"
#include "server/options.h"
#include "server/page/cell_part.h"
#include "server/page/part.h"
#include "server/page_keys/keys.h"
#include "server/past/part.h"
#include "server/registry/part.h"
#include "server/replica/part.h"
#include "server/replica/record_facts.h"
#include "server/shared_settings.h"
#include "server/site/part.h"
#include "server/stalls/part.h"
#include "server/tenants/part.h"
#include "server/tls/part.h"

namespace conclave::server {
namespace {

std::string joined(const std::vector<env::Address>& addresses) {
  std::string out;
  for (const env::Address& address : addresses) out += (out.empty() ? "" : " ") + env::to_string(address);
  return out;
}

ReplicaOnShow replica_on_show(const Configuration& configuration) {
  const settings::MemberSetting& self = configuration.self();
  const TlsSettings& tls = configuration.tls;
  ReplicaOnShow shown{.cell = configuration.cell.name,
                      .cell_id = configuration.cell.id(),
                      .number = self.id,
                      .host = self.peer_addresses.empty() ? "127.0.0.1" : self.peer_addresses.front().host,
                      .services = {{"zookeeper",
                                    {.host = configuration.clients.address,
                                     .port = static_cast<uint16_t>(tls.only ? tls.port : configuration.clients.port)}}},
                      .replicas_are_proved = configuration.peer_tls.connect && configuration.peer_tls.check_hosts};
  if (const auto locks = configuration.locks_listen()) shown.services.emplace_back("locks", *locks);
  if (self.witness) shown.services.clear();
  return shown;
}

template <class FrontEndSettings>
FrontEndSettings with(std::shared_ptr<const tenants::Tenants> tenants, FrontEndSettings settings) {
  settings.tenants = std::move(tenants);
  return settings;
}

PageHead page_head(const Configuration& c) {
  return {.cell = c.cell.name,
          .engine = std::string(consensus::to_string(c.replica.options.engine)),
          .self = std::to_string(c.replica.id)};
}

bool has_local_credentials(const Configuration& c) {
  return c.clients.local_administration && c.clients.options.super_digest.empty();
}

// For `conclave doctor`.
std::vector<std::pair<std::string, std::string>> configured_facts(const Configuration& c) {
  auto facts = changed_shared_settings(c);
  for (auto& [name, value] : facts) name.insert(0, "setting.");
  if (!c.replica.zone.empty()) facts.emplace_back("zone", c.replica.zone);
  if (c.clients.local_administration) facts.emplace_back(wire::admin::kRelaysFact, "1");
  if (has_local_credentials(c)) {
    std::error_code ignored;
    facts.emplace_back(
        wire::admin::kCredentialsFact,
        printable(
            (std::filesystem::absolute(c.replica.data_directory, ignored) / wire::admin::kCredentialsFile).string()));
  }
  return facts;
}

void log_start(const Configuration& c, const ClientsPart& clients, const LocksPart& locks, const HttpPart& http) {
  const std::string lock_service = joined(locks.addresses());
  log::info("server", "started",
            {{"build", build_name()},
             {"replica", c.replica.id},
             {"cell", c.cell.name},
             {"members", c.cell.members.size()},
             {"engine", consensus::to_string(c.replica.options.engine)},
             {"clients", joined(clients.server().addresses())},
             {"chubby", lock_service.empty() ? "off" : lock_service},
             {"http", http.addresses()},
             {"data", c.replica.data_directory},
             {"memory_mib", c.memory.bytes >> 20},
             {"tree_mib_max", c.memory.tree_bytes_max >> 20},
             {"network_threads", c.network.threads},
             {"pid", static_cast<int64_t>(::getpid())}});
}

// A replica refuses the client that takes its last descriptor, and needs some for a moment itself, so a few stay free.
bool has_few_descriptors() {
  return os::lacks_descriptors(4);
}

void log_exposure(const Configuration& c, const OpenPorts& open) {
  log::info("server", "accepting connections without TLS",
            {{"without_tls", to_string(open)}, {"anybody_may", rights_of_anybody(c)}});
  for (const std::string& directory : {c.replica.data_directory, c.replica.journal_directory}) {
    const std::string file = directory.empty() ? "" : file_for_others(directory);
    if (file.empty()) continue;
    log::warning("server", "file permissions allow other users of this machine to read client data",
                 {{"file", file}, {"help", "chmod -R go= " + directory}});
  }
}

}  // namespace

Parts::Parts(const Configuration& c, os::World& world, ServiceManager& manager, Inheritance inheritance,
             std::function<void(const Error&)> failed, std::function<void(const std::string& why)> superseded) {
  const auto all_figures = [this] { return figures(); };
  auto& audit = add<AuditPart>(c.audit, c.replica.id);
  add<SitePart>(c.replica.data_directory, world, std::move(superseded));
  add<PeerTlsPart>(c.peer_tls, c.tls, peer_hosts(c.cell.members, c.replica.id), world);
  const auto refusals = std::make_shared<WriteRefusals>(world.env().clock);
  replica::Options options = replica_options(c, world.env().entropy.u64());
  options.evaluator.on_limit = [refusals](std::string_view tenant) { refusals->note(tenant); };
  const auto limit = std::make_shared<MemoryLimit>(c.memory, os::read_whole_file);
  const auto tree_bytes_max = [limit] {
    return limit->tree_bytes_max() == 0 ? state::EvaluatorSettings::kNoLimit : limit->tree_bytes_max_now();
  };
  options.evaluator.state_bytes_max_now = tree_bytes_max;
  options.serves_locks = [this] { return serves_locks_(); };
  const auto refuses_connections = [this] {
    return has_few_descriptors() || std::ranges::any_of(parts_, &Part::refuses_connections);
  };
  options.refuses_connections = [this, refuses_connections] {
    return refuses_connections() || memory_->has_never_fitted();
  };
  const bool lacks_snapshot = inheritance.state.service != nullptr;
  auto& replica = add<ReplicaPart>(c.cell, c.replica, std::move(options), std::move(inheritance.state), world, manager,
                                   audit, std::move(failed));
  const auto status = [this, &world, &replica, refuses_connections, settings = changed_shared_settings(c)] {
    wire::admin::ReplicaStatus whole = report_of(replica.replica());
    whole.build = build_name();
    // The connection that asks may have taken the last free place, so the replica must have been full before, too.
    whole.services.refuses_connections =
        refuses_connections() && whole.progress() != nullptr && whole.progress()->refuses_clients;
    whole.clock_ms = world.env().clock.wall_ms();
    whole.settings.insert(settings.begin(), settings.end());
    if (const OpenPorts ports = remote_ports(open_ports_()); ports != remote_ports({}))
      whole.services.without_tls = to_string(ports);
    for (const auto& part : parts_) part->describe(&whole);
    return whole;
  };
  auto& network = add<NetworkPart>(c.network, world);
  memory_ = &add<MemoryPart>(c.memory, limit, c.self().witness, world, replica, network, refusals);
  auto& tenants_part = add<TenantsPart>(c.tenants, world, replica, refusals);
  const auto tenants = tenants_part.tenants();
  auto& past = add<PastPart>(world, replica);
  add<StallsPart>(world, past);
  auto& tls = add<TlsPart>(c.tls, client_hosts(c.tls, c.self()), c.clients.options.limits.connect_timeout, world);
  auto& login = add<LoginPart>(c.login, replays_file(c.replica.data_directory), world);
  frontend::zookeeper::Settings client_settings = with(tenants, front_end_settings(c));
  auto& backup = add<BackupPart>(c.backup, c.replica, world, replica);
  client_settings.other_facts = [this, &c, &world, &replica, &backup, configured = configured_facts(c)] {
    auto facts = configured;
    if (replica.replica().serving()) {
      std::ranges::move(
          record_facts(replica.replica().state().cell_record(), world.env().clock.wall_ms(), c.cell.reconfig),
          std::back_inserter(facts));
    }
    if (!backup.problem().empty()) facts.emplace_back("backup_problem", backup.problem());
    facts.emplace_back("data_format_max", std::to_string(static_cast<int>(kNewestDataFormat)));
    facts.emplace_back("without_tls", to_string(remote_ports(open_ports_())));
    return facts;
  };
  client_settings.status = [status] { return encode(status()); };
  if (c.clients.local_administration) {
    client_settings.peer_reports = [this] { return cell_->peer_reports().relay(); };
    client_settings.hand_over = [this](ReplicaId to) { return cell_->peer_reports().hand_over(to); };
  }
  if (has_local_credentials(c)) {
    client_settings.super_digest = add<LocalCredentialsPart>(world.env(), c.clients.port).super_digest();
  }
  if (lacks_snapshot && !inheritance.more) {
    client_settings.finish_migration = [&replica](wire::zookeeper::FinishAction) {
      using enum wire::zookeeper::FinishStage;
      return wire::zookeeper::FinishStatus{.stage = replica.replica().status().snapshot == Index() ? new_cell : cell};
    };
  }
  // The probes of one API ignore the connection limits of the others.
  const auto why_not_ready = [this, status](const Part& api) {
    wire::admin::ReplicaStatus own = status();
    own.services.refuses_connections =
        api.refuses_connections() || memory_->refuses_connections() || has_few_descriptors();
    const health::Readiness readiness = health::readiness_of(own);
    return readiness.is_ready ? std::string() : readiness.text;
  };
  why_not_ready_ = [this, why_not_ready] { return why_not_ready(*zookeeper_api_); };
  client_settings.is_ready = [this] { return why_not_ready_().empty(); };
  auto& clients = add<ClientsPart>(std::move(client_settings), secure_addresses(c), world, replica, past, audit, tls,
                                   login, all_figures, std::move(inheritance.clients));
  zookeeper_api_ = &clients;
  auto& locks = add<LocksPart>(with(tenants, chubby_settings(c)), world, replica, past, audit, tls, login);
  auto& registry = add<RegistryPart>(c.registry, replica_on_show(c), world, replica);
  registry_ = &registry;
  const bool keys_open = c.etcd.port != 0 && !(c.etcd.tls && c.tls.client_certificates == "need");
  auto& page = add<PagePart>(c.http, page_head(c), keys_open, world, replica, clients, locks, login, registry);
  add<KeysPagePart>(page);
  const auto complete = [this, status](Figures* taken) {
    taken->parts = figures();
    taken->status = status();
  };
  cell_ = &add<CellPart>(c.cell, world, replica, complete, clients, past, page);
  const auto complete_with_tenants = [complete, &tenants_part](Figures* taken) {
    complete(taken);
    taken->tenant_metrics = tenants_part.metrics_text();
  };
  auto& http = add<HttpPart>(
      c.http, c.tls, world, replica, clients, tls, complete_with_tenants, [this] { return exported_metrics(); },
      [&page](const HttpRequest& request) { return page.answer(request); });
  // The quota is never 0, because alerts divide by it.
  const auto quota = [tree_bytes_max, &replica] {
    return std::min<uint64_t>(tree_bytes_max(), std::max<uint64_t>(replica.replica().state_bytes_max_on_disk(), 32));
  };
  auto& etcd = add<EtcdPart>(
      c.etcd, c.replica.data_directory, quota, [&http] { return http.metrics(); }, why_not_ready, tenants, world,
      replica, audit, tls);
  page.show_keys_of([&etcd] { return etcd.server(); });
  if (inheritance.more) parts_.push_back(inheritance.more(replica));

  serves_locks_ = [&world, &tls, listens = c.locks_listen().has_value(), needs_tls = c.tls.lock_service == "only"] {
    return listens && (!needs_tls || tls.context().expires_s() > world.env().clock.wall_ms() / 1000);
  };
  open_ports_ = [&c, &world, &clients, &locks, &http, &etcd] {
    OpenPorts open{.clients = clients.plain_addresses(), .lock_service = {}, .replicas = {}, .http = http.addresses()};
    if (c.tls.lock_service != "only") open.lock_service = locks.addresses();
    const bool takes_plain_peers = !c.peer_tls.connect || c.peer_tls.plain_too;
    if (world.peers() != nullptr && takes_plain_peers) open.replicas = {world.peers()->local()};
    open.etcd = etcd.plain_addresses();
    return open;
  };
  introduce_ = [this, &c, &clients, &locks, &http] {
    log_start(c, clients, locks, http);
    log_exposure(c, open_ports_());
  };
}

Parts::~Parts() {
  while (!parts_.empty()) parts_.pop_back();
}

void Parts::await_farewell(Task done) {
  registry_->await_farewell(std::move(done));
}

std::vector<PartFigures> Parts::figures() const {
  std::vector<PartFigures> figures;
  for (const auto& part : parts_) {
    for (PartFigures& some : part->figures()) figures.push_back(std::move(some));
  }
  return figures;
}

std::vector<process::Metric> Parts::exported_metrics() const {
  std::vector<process::Metric> all;
  for (const auto& part : parts_) std::ranges::move(part->exported_metrics(), std::back_inserter(all));
  return all;
}

}  // namespace conclave::server
