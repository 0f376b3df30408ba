// Connects the parts of this folder: it samples the replica's progress, judges it, and reports the result to the peers.
// The replica acts on the result. Loop thread only.
#pragma once

#include <algorithm>
#include <optional>

#include "replica/log/driver.h"
#include "replica/replica_port.h"
#include "replica/vitals/catch_up.h"
#include "replica/vitals/disk_watch.h"
#include "replica/vitals/file_check.h"
#include "replica/vitals/fitness.h"
#include "replica/vitals/peer_vitals.h"

namespace conclave::replica {

class ProgressWatch {
 public:
  ProgressWatch(const env::World& world, const Options& options, const state::Service& service, const Roster& roster,
                Driver& driver, SnapshotKeeper& keeper, const FileCheck& files)
      : clock_(world.clock),
        options_(options),
        service_(service),
        roster_(roster),
        driver_(driver),
        keeper_(keeper),
        files_(files),
        disk_(world, options, service, driver.journal(), keeper),
        peers_(world, options, roster),
        fitness_(std::max(options.stall_timeout > Duration{0} ? options.stall_timeout
                                                              : options.consensus.election_timeout_min * 5,
                          Duration::seconds(1)),
                 std::max(options.serving_grace, kLagMax)),
        sampled_at_(world.clock.now()) {}

  env::PeerReceiver* receiver() { return &peers_; }
  bool is_due() const { return clock_.now() - sampled_at_ >= kInterval; }
  // `may_lead`: the replica serves, and its state and log are intact. `is_current`: it serves and has caught up.
  void sample(bool has_work_to_apply, bool has_master, bool may_lead, bool is_current);

  void restart_catching_up() { catch_up_.restart(); }
  bool is_behind() const { return catch_up_.is_behind(driver_.applied(), driver_.status().cell_committed); }

  const Fitness& fitness() const { return fitness_; }
  const PeerVitals& peers() const { return peers_; }
  // At the master: the follower has synced what was committed two to four seconds ago.
  bool keeps_up(const consensus::EngineStatus::Peer& follower) const { return follower.match >= goal_; }
  // At the master: the follower could take over now.
  bool is_successor(const consensus::EngineStatus::Peer& follower) const {
    return keeps_up(follower) && peers_.could_lead(follower.id);
  }

  // The master refuses writes that would make the state larger than this. If it is 0, it accepts only deletions.
  uint64_t state_bytes_max() const { return state_bytes_max_; }
  // As PeerVitals::keyspace_excess(), at the last sample.
  uint64_t keyspace_excess() const { return keyspace_excess_; }
  void note_refused_write();
  DiskStatus disk_status() const;

 private:
  static constexpr Duration kInterval = Duration::millis(50);
  static constexpr Duration kLagMax = Duration::seconds(10);  // as ZooKeeper's usual syncLimit

  void move_goal(const consensus::EngineStatus& engine);
  void log_change(Ailment before) const;

  const env::Clock& clock_;
  const Options& options_;
  const state::Service& service_;
  const Roster& roster_;
  const Driver& driver_;
  const SnapshotKeeper& keeper_;
  const FileCheck& files_;
  DiskWatch disk_;
  PeerVitals peers_;
  Fitness fitness_;
  CatchUp catch_up_;
  Instant sampled_at_;
  std::optional<Instant> resumed_at_;
  uint64_t state_bytes_max_ = UINT64_MAX;
  uint64_t keyspace_excess_ = 0;
  Index goal_, next_goal_;
  Instant goal_moves_at_{0};
  std::optional<Instant> refused_at_;
  Instant quiet_until_{0};  // Refusals are not logged before this time.
};

}  // namespace conclave::replica
