// Carries the heartbeats of clients from the replica that they are connected to (LifeSigns) to the master (Deadlines),
// on the channel `signs`. The master reports its own clients to itself in the same way. Loop thread only.
//
// The master acknowledges a report only after a read barrier. A deposed master therefore acknowledges nothing, and any
// successor starts its session timers later than the heartbeats that were acknowledged.
//
// An acknowledgement overtakes log entries. So it names the sessions that have expired or moved, and their heartbeats
// stay unconfirmed until the replica has applied the entries which say so.
//
// Renewals of etcd leases take the same way when their ordinary requests wait behind large writes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "env/world.h"
#include "replica/leases/deadlines.h"
#include "replica/leases/life_signs.h"
#include "replica/log/driver.h"
#include "replica/options.h"
#include "replica/replica_port.h"
#include "replica/turns.h"

namespace conclave::replica {

class Signs final : public env::PeerReceiver {
 public:
  // It works as state::Evaluator::renew_settled_lease, and is called only at the master.
  using RenewLease = std::function<int64_t(int64_t lease)>;
  // It gets the arguments of ReplicaObserver::on_touches_confirmed, with rising numbers.
  using Confirmed = std::function<void(uint64_t number, std::span<const SessionId> except)>;

  Signs(env::World& world, const Options& options, const state::Service& service, Deadlines& deadlines, Driver& driver,
        Turns& turns, std::function<bool()> is_master, RenewLease renew_lease, Confirmed on_confirmed)
      : world_(world),
        self_(options.consensus.self),
        service_(service),
        deadlines_(deadlines),
        driver_(driver),
        turns_(turns),
        is_master_(std::move(is_master)),
        renew_lease_(std::move(renew_lease)),
        on_confirmed_(std::move(on_confirmed)),
        unheard_(world.entropy.u64() >> 1) {}

  // Records a heartbeat of one of this replica's clients, and returns the number of the report that will carry it.
  uint64_t touch(SessionId session);
  // Sends that report at the end of the turn. Only one such early report is in flight at a time.
  void expedite(uint64_t number);
  // As ReplicaPort::renew_leases.
  void renew_leases(ReplicaId master, std::vector<int64_t> leases, LeasesRenewed done);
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
  // Only the newest answer of each type is kept for a replica.
  using Answers = std::map<std::pair<ReplicaId, uint8_t>, wire::peer::SignMessage>;

  // env::PeerReceiver
  void on_peer_frame(ReplicaId from, BytesView frame) override;

  void send(ReplicaId to, const wire::peer::SignMessage& message);
  void take(ReplicaId from, const wire::peer::SignMessage& message);
  void on_message(ReplicaId from, const wire::peer::Touches& touches);
  void on_message(ReplicaId from, const wire::peer::TouchesHeard& heard);
  void on_message(ReplicaId from, const wire::peer::TouchesPartlyHeard& heard);
  void on_message(ReplicaId from, const wire::peer::Renewals& renewals);
  void on_message(ReplicaId from, const wire::peer::Renewed& renewed);
  bool renews_urgently(ReplicaId id) const {
    return id == self_ || (world_.peers.features(id) & env::kRenewsUrgently) != 0;
  }

  env::World& world_;
  const ReplicaId self_;
  const state::Service& service_;
  Deadlines& deadlines_;
  Driver& driver_;
  Turns& turns_;
  const std::function<bool()> is_master_;
  const RenewLease renew_lease_;
  const Confirmed on_confirmed_;
  LifeSigns unheard_;
  uint64_t confirmed_ = 0;
  uint64_t last_early_report_ = 0;
  bool is_urgent_ = false;
  Instant mastership_changed_at_{INT64_MIN};
  // It starts at a random number, so that an answer to an earlier process is ignored.
  uint64_t last_renewals_ = unheard_.next_number();
  LeasesRenewed on_renewed_;
  // At the master, these answers wait for the next read barrier, and for the one in flight.
  Answers received_, confirming_;
  uint64_t token_ = uint64_t{1} << 63;  // the proposer's tokens count from 1
};

}  // namespace conclave::replica
