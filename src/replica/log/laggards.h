// The master's record of how its peers progress. It tells repair and membership changes which peer is stalled, and it
// keeps the journal for a peer that is catching up, for as long as that one makes progress. Loop thread only.
#pragma once

#include <map>

#include "env/world.h"
#include "replica/log/catch_up_count.h"
#include "replica/log/driver.h"
#include "replica/log/snapshot_keeper.h"

namespace conclave::replica {

class Laggards {
 public:
  // What is kept for a peer is given up after this time without progress.
  static constexpr Duration kTimeout = Duration::seconds(30);

  // A peer that is silent for longer than `silence_max` is away.
  Laggards(env::World& world, SnapshotKeeper& keeper, const Driver& driver, Duration silence_max)
      : world_(world), keeper_(keeper), driver_(driver), catch_ups_(silence_max) {}

  // The peer has made progress with the snapshot as of `index`, and will need the log behind it.
  void on_snapshot_progress(ReplicaId peer, Index index);
  // The peer waits for this replica to write a snapshot.
  void on_waiting(ReplicaId peer);
  // The peer is sent entries from the journal.
  void on_reading(ReplicaId peer);
  void on_tick();

  // Returns for how long the peer has lacked committed entries without making progress.
  Duration stalled_for(ReplicaId peer) const;
  // Returns whether the peer has stayed connected since it was caught up, or since it got a snapshot. Another snapshot
  // would disconnect its clients, or undo its work.
  bool prefers_log(ReplicaId peer) const;
  const CatchUps& catch_ups() const { return catch_ups_.get(); }

 private:
  struct Peer {
    Instant moved;
    Index has = {};
    Index snapshot = {};      // the last one that it was sent
    size_t queued_bytes = 0;  // of entries that wait for its link
    bool needs_journal = false;
    bool prefers_log = false;
  };

  Peer& at(ReplicaId peer) { return peers_.try_emplace(peer, Peer{.moved = world_.clock.now()}).first->second; }

  env::World& world_;
  SnapshotKeeper& keeper_;
  const Driver& driver_;
  CatchUpCount catch_ups_;
  std::map<ReplicaId, Peer> peers_;
};

}  // namespace conclave::replica
