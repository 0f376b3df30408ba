// The metrics that etcd's standard alerts and dashboard use, under etcd's names. docs/operate/monitoring.md lists those
// that a cell does not have. Loop thread only.
#pragma once

#include <cstdint>
#include <vector>

#include "frontend/etcd/server.h"
#include "os/world.h"
#include "process/metrics.h"
#include "server/replica/part.h"

namespace conclave::server {

class StandardEtcdMetrics final : replica::ReplicaObserver {
 public:
  // The arguments outlive *this. REQUIRES: `replica` has started.
  StandardEtcdMetrics(os::World& world, ReplicaPart& replica, const frontend::etcd::Server& server);
  ~StandardEtcdMetrics() override { replica_.replica().remove_observer(this); }
  StandardEtcdMetrics(const StandardEtcdMetrics&) = delete;
  StandardEtcdMetrics& operator=(const StandardEtcdMetrics&) = delete;

  std::vector<process::Metric> collect() const;

 private:
  void on_applied(const state::Applied& /*applied*/) override {}
  void on_state_replaced() override {}
  void on_serving_changed(bool /*serving*/) override {}
  void on_role(const replica::RoleReport& report) override { note_master(report.master); }
  void note_master(ReplicaId master);

  os::World& world_;
  ReplicaPart& replica_;
  const frontend::etcd::Server& server_;
  ReplicaId master_;
  uint64_t master_changes_ = 0;
};

}  // namespace conclave::server
