// The sending side of snapshot transfers: offers a file to a peer, and answers its pulls. A file that a peer is
// downloading stays on the disk, however many newer ones there are, and is offered again after a broken connection.
// Loop thread only.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "env/world.h"
#include "replica/log/driver.h"
#include "replica/log/laggards.h"
#include "replica/log/snapshot_keeper.h"
#include "storage/snapshots/snapshot_store.h"
#include "wire/peer/snapshot_messages.h"

namespace conclave::replica {

class SnapshotUploads {
 public:
  SnapshotUploads(env::World& world, storage::SnapshotStore& store, SnapshotKeeper& keeper, Laggards& laggards,
                  const Driver& driver)
      : world_(world), store_(store), keeper_(keeper), laggards_(laggards), driver_(driver) {}

  // Offers a snapshot that reaches this index. It writes one first if no file does.
  void offer(ReplicaId to, Index at_least);
  void on_pull(ReplicaId from, const wire::peer::SnapshotRange& range);
  void on_busy(ReplicaId from, Index index);
  void on_tick();
  // Ends all transfers, and begins none while `is_paused`.
  void pause(bool is_paused);

  // Returns whether the peer is downloading a snapshot that includes this index.
  bool covers(ReplicaId peer, Index index) const;
  size_t size() const { return uploads_.size(); }

 private:
  struct Upload {
    std::shared_ptr<const storage::SnapshotFile> file;
    Instant active_at;
    uint64_t pulled = 0;  // the end of the furthest pull
    uint64_t next = 0;    // the end of the last pull that was answered
    bool is_checked = false;
  };

  void send_offer(ReplicaId to, const storage::SnapshotFile& file);
  void check(const storage::SnapshotFile& file, const storage::SnapshotStore::NextChunk& next);
  bool has_backlog(ReplicaId peer) const { return world_.peers.queued_bytes(peer, env::PeerLane::background) > 0; }

  env::World& world_;
  storage::SnapshotStore& store_;
  SnapshotKeeper& keeper_;
  Laggards& laggards_;
  const Driver& driver_;
  bool is_paused_ = false;
  std::map<ReplicaId, Index> waiting_;  // for the snapshot that is being written
  std::map<ReplicaId, Upload> uploads_;
};

}  // namespace conclave::replica
