// The replica itself: its share of the cell's log and tree.
#pragma once

#include <array>
#include <functional>
#include <memory>

#include "base/metrics/histogram.h"
#include "os/world.h"
#include "replica/replica.h"
#include "server/audit/part.h"
#include "server/audit/recording_replica.h"
#include "server/part.h"
#include "server/process/service_manager.h"
#include "server/replica/engine_observers.h"
#include "server/replica/recent_log.h"
#include "server/replica/settings.h"
#include "server/replica/write_watch.h"

namespace conclave::server {

class ReplicaPart final : public Part {
 public:
  using Failed = std::function<void(const Error&)>;

  // `options`: complete. `failed`: the disk does, and the server has to stop. References outlive *this.
  ReplicaPart(const CellSettings& cell, const ReplicaSettings& settings, replica::Options options,
              replica::FirstState first, os::World& world, ServiceManager& manager, AuditPart& audit, Failed failed);
  ~ReplicaPart() override;

  Result<> start() override;
  void begin() override;
  // Hands the lead to another replica.
  void leave(const std::function<void()>& done) override;
  void describe(wire::admin::ReplicaStatus* status) const override;

  // REQUIRES of both: started.
  replica::Replica& replica() { return *replica_; }
  // Its writes, for the page.
  WriteWatch& watch() { return watch_; }
  // As front ends have it: their changes are recorded if there is an audit log.
  replica::ReplicaPort& port();

  const RecentLog& recent_log() const { return recent_log_; }
  const metrics::Histogram& sync_times() const { return sync_times_; }

 private:
  // These are the buckets of the same histogram in etcd.
  static constexpr auto kSyncBounds =
      std::to_array<int64_t>({1'000, 2'000, 4'000, 8'000, 16'000, 32'000, 64'000, 128'000, 256'000, 512'000, 1'024'000,
                              2'048'000, 4'096'000, 8'192'000});

  void watch_joining();

  const CellSettings& cell_;
  const ReplicaSettings& settings_;
  replica::Options options_;
  replica::FirstState first_;
  os::World& world_;
  ServiceManager& manager_;
  AuditPart& audit_;
  Failed failed_;
  WriteWatch watch_;
  RecentLog recent_log_;
  metrics::Histogram sync_times_{kSyncBounds};
  EngineObservers observers_{{&watch_, &recent_log_}};
  std::unique_ptr<replica::Replica> replica_;
  std::unique_ptr<RecordingReplica> recording_;  // null: nothing is recorded
  env::TimerId join_timer_ = 0;
};

}  // namespace conclave::server
