// Carries the heartbeats of clients from the replica that they are connected to (LifeSigns) to the master (Deadlines),
// on the channel `signs`. The master reports its own clients to itself in the same way. Loop thread only.
//
// The master acknowledges a report only after a read barrier. A deposed master therefore acknowledges nothing, and any
// successor starts its session timers later than the heartbeats that were acknowledged.
//
// An acknowledgement overtakes log entries. So if a report names a session that has expired or moved, the master holds
// the acknowledgement back until that replica has the entries which say so.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "env/world.h"
#include "replica/leases/deadlines.h"
#include "replica/leases/life_signs.h"
#include "replica/log/driver.h"
#include "replica/options.h"
#include "replica/turns.h"

namespace conclave::replica {

class Signs final : public env::PeerReceiver {
 public:
  // `on_confirmed` gets the numbers of acknowledged reports, in rising order.
  Signs(env::World& world, const Options& options, Deadlines& deadlines, Driver& driver, Turns& turns,
        std::function<void(uint64_t)> on_confirmed)
      : world_(world),
        self_(options.consensus.self),
        deadlines_(deadlines),
        driver_(driver),
        turns_(turns),
        on_confirmed_(std::move(on_confirmed)),
        unheard_(world.entropy.u64() >> 1) {}

  // Records a heartbeat of one of this replica's clients, and returns the number of the report that will carry it.
  uint64_t touch(SessionId session);
  // Sends that report at the end of the turn. Only one such early report is in flight at a time.
  void expedite(uint64_t number);
  // This replica has become the master, or has stopped being it.
  void on_mastership_changed();
  void follow(consensus::Ballot master) { unheard_.on_master(master); }
  // Tells the master, 0 if nobody knows it, what it has not heard. Call it a few times a second.
  void report(ReplicaId master);
  // Call it at the end of each turn.
  void flush(ReplicaId master);
  // Both ignore the tokens of other read barriers.
  void on_read_granted(uint64_t token);
  void on_read_refused(uint64_t token);

  // Returns since when a heartbeat has been waiting for another replica to acknowledge it.
  std::optional<Instant> unheard_since() const;
  size_t size() const { return unheard_.size(); }

 private:
  struct Report {
    uint64_t number = 0;
    Index needs = {};  // Its sender must have the log up to here.
  };
  using Reports = std::map<ReplicaId, Report>;

  // env::PeerReceiver
  void on_peer_frame(ReplicaId from, BytesView frame) override;

  void take(ReplicaId from, const wire::peer::Touches& touches);
  void acknowledge(ReplicaId to, uint64_t number);
  void release_held();
  void on_acknowledged(uint64_t number);

  env::World& world_;
  const ReplicaId self_;
  Deadlines& deadlines_;
  Driver& driver_;
  Turns& turns_;
  const std::function<void(uint64_t)> on_confirmed_;
  LifeSigns unheard_;
  uint64_t confirmed_ = 0;
  uint64_t last_early_report_ = 0;
  bool is_urgent_ = false;
  Instant mastership_changed_at_{INT64_MIN};
  // At the master, these reports wait for the next read barrier, for the one in flight, and for their sender's log.
  Reports received_, confirming_, held_;
  uint64_t token_ = uint64_t{1} << 63;  // the proposer's tokens count from 1
};

}  // namespace conclave::replica
