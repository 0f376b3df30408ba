#include "server/etcd/part.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "state/keys/keyspace.h"

namespace conclave::server {

Result<> EtcdPart::start() {
  frontend::etcd::Settings options = settings_.options;
  auto addresses = world_.network().local_addresses(options.listen);
  if (!addresses) return std::unexpected(addresses.error());
  options.listen = *std::move(addresses);
  if (!options.listen.empty()) password_worker_ = std::make_unique<os::Worker>(world_.loop(), "etcd-passwords");
  const env::World env = world_.env();
  server_ = std::make_unique<frontend::etcd::Server>(
      frontend::etcd::Context{
          .clock = env.clock,
          .executor = env.executor,
          .entropy = env.entropy,
          .replica = replica_.replica(),
          .password_worker = password_worker_.get(),
          .audit_log = audit_.log(),
          .state_bytes_max = state_bytes_max_,
          .hand_over = [this](ReplicaId to) { return replica_.replica().hand_over(to); },
          .metrics = metrics_,
          .why_not_ready = [this] { return why_not_ready_(*this); },
          .tenants = tenants_.get(),
          .is_limited_by_disk = [this] { return replica_.replica().state_bytes_max_on_disk() <= state_bytes_max_(); }},
      std::move(options));
  if (auto listening = server_->listen(settings_.tls && settings_.port != 0 ? *tls_.encrypted() : world_.network());
      !listening)
    return listening;
  for (const wire::etcd::Url& url : metrics_listeners(settings_)) {
    auto listening = http::Server::listen(env.executor, url.tls ? *tls_.encrypted() : world_.network(), url.address,
                                          [this](const http::Request& request) { return server_->page(request); });
    if (!listening) return std::unexpected(listening.error());
    metrics_servers_.push_back(*std::move(listening));
  }
  if (password_worker_ != nullptr) {
    standard_metrics_ = std::make_unique<StandardEtcdMetrics>(world_, replica_, *server_);
    root_reset_ = std::make_unique<RootReset>(data_directory_, env.executor, *password_worker_, *server_);
  }
  for (const env::Address& address : server_->addresses()) {
    log::info("etcd", "serving the etcd v3 API",
              {{"at", env::to_string(address)}, {"url", settings_.options.url}, {"tls", settings_.tls ? "yes" : "no"}});
  }
  return {};
}

void EtcdPart::describe(wire::admin::ReplicaStatus* status) const {
  status->services.has_etcd = settings_.port != 0;
}

bool EtcdPart::refuses_connections() const {
  return server_ != nullptr && server_->figures().connections >= settings_.options.limits.connections_max;
}

std::vector<PartFigures> EtcdPart::figures() const {
  if (server_ == nullptr) return {};
  const keys::Keyspace& keyspace = replica_.replica().state().keyspace();
  if (settings_.port == 0 && !keyspace.is_open()) return {};
  const frontend::etcd::ServerFigures figures = server_->figures();
  const keys::Values::Figures& values = keyspace.values().figures();
  return {{.help = "Keys stored", .figures = {{"etcd_keys", keyspace.key_count()}}},
          {.help = "Active leases", .figures = {{"etcd_leases", keyspace.leases().size()}}},
          {.help = "Current revision", .figures = {{"etcd_revision", static_cast<uint64_t>(keyspace.revision())}}},
          {.help = "Revision of the last compaction",
           .figures = {{"etcd_compacted_revision", static_cast<uint64_t>(std::max<int64_t>(keyspace.compacted(), 0))}}},
          {.help = "Memory used by the keyspace", .figures = {{"etcd_bytes", keyspace.memory_bytes()}}},
          {.help = "Memory used by old versions of keys",
           .figures = {{"etcd_history_bytes", keyspace.sizes(keys::Measure::packed).history}}},
          {.help = "Memory that the keyspace would use without compression",
           .figures = {{"etcd_uncompressed_bytes", keyspace.plain_bytes()}}},
          {.help = "Size of the values that are held compressed",
           .figures = {{"etcd_compressed_value_bytes", values.packed_bytes}},
           .in_mntr = false},
          {.help = "Original size of the values that are held compressed",
           .figures = {{"etcd_compressed_value_original_bytes", values.packed_plain_bytes}},
           .in_mntr = false},
          {.help = "Size of the values that wait for compression",
           .figures = {{"etcd_compression_backlog_bytes", values.backlog_bytes}},
           .in_mntr = false},
          {.help = "Compression dictionaries in memory",
           .figures = {{"etcd_compression_dictionaries", keyspace.values().dictionaries().all().size()}},
           .in_mntr = false},
          {.help = "Open client connections", .figures = {{"etcd_connections", figures.connections}}},
          {.help = "Requests in progress", .figures = {{"etcd_outstanding_requests", figures.under_way}}},
          {.help = "Open watches on this replica", .figures = {{"etcd_watches", figures.watches}}},
          {.help = "Watches that lag behind the current revision",
           .figures = {{"etcd_watches_behind", figures.watches_behind}}},
          {.kind = PartFigures::Kind::counter,
           .help = "etcd v3 API requests received by this replica",
           .figures = {{"etcd_requests", figures.requests}}}};
}

std::vector<process::Metric> EtcdPart::exported_metrics() const {
  if (standard_metrics_ == nullptr) return {};
  return standard_metrics_->collect();
}

}  // namespace conclave::server
