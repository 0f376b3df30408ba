// The etcd v3 API. The keyspace itself is the replica's, and is kept whether this replica offers the API or not.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "frontend/etcd/server.h"
#include "os/world.h"
#include "server/audit/part.h"
#include "server/etcd/root_reset.h"
#include "server/etcd/settings.h"
#include "server/etcd/standard_metrics.h"
#include "server/part.h"
#include "server/replica/part.h"
#include "server/tls/part.h"
#include "wire/http/server.h"

namespace conclave::server {

class EtcdPart final : public Part {
 public:
  // `state_bytes_max`: as the evaluator has it. References outlive *this.
  EtcdPart(const EtcdSettings& settings, std::string data_directory, std::function<uint64_t()> state_bytes_max,
           std::function<std::string()> metrics, std::function<std::string(const Part&)> why_not_ready,
           std::shared_ptr<const tenants::Tenants> tenants, os::World& world, ReplicaPart& replica, AuditPart& audit,
           TlsPart& tls)
      : settings_(settings),
        data_directory_(std::move(data_directory)),
        state_bytes_max_(std::move(state_bytes_max)),
        metrics_(std::move(metrics)),
        why_not_ready_(std::move(why_not_ready)),
        tenants_(std::move(tenants)),
        world_(world),
        replica_(replica),
        audit_(audit),
        tls_(tls) {}

  Result<> start() override;
  void stop() override { server_->stop(); }
  void describe(wire::admin::ReplicaStatus* status) const override;
  bool refuses_connections() const override;
  std::vector<PartFigures> figures() const override;
  std::vector<process::Metric> exported_metrics() const override;

  // Null before the start.
  frontend::etcd::Server* server() const { return server_.get(); }
  // REQUIRES: started.
  std::vector<env::Address> plain_addresses() const {
    return settings_.tls || server_ == nullptr ? std::vector<env::Address>() : server_->addresses();
  }

 private:
  const EtcdSettings& settings_;
  const std::string data_directory_;
  const std::function<uint64_t()> state_bytes_max_;
  const std::function<std::string()> metrics_;
  const std::function<std::string(const Part&)> why_not_ready_;
  const std::shared_ptr<const tenants::Tenants> tenants_;  // null without a tenants file
  os::World& world_;
  ReplicaPart& replica_;
  AuditPart& audit_;
  TlsPart& tls_;
  std::unique_ptr<os::Worker> password_worker_;  // null: the API is off
  std::unique_ptr<frontend::etcd::Server> server_;
  std::unique_ptr<StandardEtcdMetrics> standard_metrics_;  // null: the API is off
  std::vector<std::unique_ptr<http::Server>> metrics_servers_;
  std::unique_ptr<RootReset> root_reset_;  // null: the API is off
};

}  // namespace conclave::server
