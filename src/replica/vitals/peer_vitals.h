// Exchanges vitals with all other members on the channel `health`, and answers questions about the cell from them. A
// connected peer whose release sends none is assumed to be healthy. Loop thread only.
#pragma once

#include <map>
#include <optional>

#include "consensus/api/quorum.h"
#include "env/world.h"
#include "replica/members/roster.h"
#include "replica/options.h"
#include "wire/peer/vitals.h"

namespace conclave::replica {

using wire::peer::Vitals;

class PeerVitals final : public env::PeerReceiver {
 public:
  PeerVitals(const env::World& world, const Options& options, const Roster& roster);

  // Adds the list of the peers that this replica hears, and sends the result if it has changed or is due.
  void publish(Vitals own, Duration elapsed);

  bool hears(ReplicaId peer) const;
  // Returns those of this replica or of a peer that it hears, and otherwise null.
  const Vitals* of(ReplicaId id) const;

  // Returns the time in which a quorum of healthy voters, without this replica, completes a sync.
  std::optional<Duration> sync_time_of_others() const;
  Duration longest_sync_time_of_unfailed_peers() const;
  // Returns whether the peer is fit to be the master, and hears a quorum of healthy voters.
  bool could_lead(ReplicaId peer) const;
  // Returns whether this replica hears every voter that the peer hears.
  bool hears_all_voters_of(ReplicaId peer) const;
  // Returns how many connected peers do not report that they miss this one, which includes itself.
  size_t count_listeners_of(ReplicaId peer) const;
  wire::admin::Ailment ailment_of(ReplicaId id) const {
    return of(id) == nullptr ? wire::admin::Ailment::none : of(id)->ailment;
  }
  bool serves_locks(ReplicaId id) const { return of(id) == nullptr || of(id)->serves_locks; }

  // Returns the largest state that the disks of a quorum can hold. One small disk must not stop the cell.
  uint64_t state_bytes_max_of_quorum() const;
  // Returns the largest state that every voter's disk can hold, except for disks that are already full.
  uint64_t state_bytes_max_of_all() const;
  // Each member compresses values in its own way. Returns the most by which the keyspace of one exceeds this replica's,
  // beyond the additional memory that it has.
  uint64_t keyspace_excess() const;

 private:
  struct Peer {
    std::optional<Vitals> vitals;
    Duration silent_for{0};
  };

  // env::PeerReceiver
  void on_peer_frame(ReplicaId from, BytesView frame) override;
  void on_peer_up(ReplicaId peer) override;
  void on_peer_down(ReplicaId peer) override { peers_.erase(peer); }

  bool sends_vitals(ReplicaId peer) const { return (world_.peers.features(peer) & env::kSendsVitals) != 0; }
  bool is_healthy(ReplicaId id) const;

  const env::World& world_;
  const ReplicaId self_;
  const Duration silence_max_;
  const Roster& roster_;
  uint64_t member_version_ = 0;
  consensus::Quorum quorum_;         // of that version
  std::map<ReplicaId, Peer> peers_;  // the connected ones
  Vitals own_;
  std::optional<Instant> sent_at_;
};

}  // namespace conclave::replica
