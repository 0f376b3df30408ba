// Sends our snapshots to peers that lag beyond our log, and receives theirs. The receiver pulls chunks by offset, so a
// transfer resumes after a broken connection or a restart. A snapshot that a peer pulls stays on our disk, however many
// newer ones there are, and is offered again. It listens on the channel `snapshots`. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "env/world.h"
#include "replica/log/laggards.h"
#include "replica/log/snapshot_keeper.h"
#include "replica/options.h"
#include "storage/snapshots/snapshot_store.h"
#include "wire/peer/snapshot_messages.h"

namespace conclave::replica {

class SnapshotTransfer final : public env::PeerReceiver {
 public:
  // `install` is called with a verified file that is ahead of what is applied here.
  using Install = std::move_only_function<void(const storage::SnapshotFile&)>;

  SnapshotTransfer(env::World& world, const Options& options, storage::SnapshotStore& store, SnapshotKeeper& keeper,
                   Laggards& laggards, const Driver& driver, Turns& turns, Install install);
  ~SnapshotTransfer() override;

  // The engine cannot bring the peer into step by the log.
  void on_needed(ReplicaId to, Index at_least);
  // Our state is wrong: none of our snapshots is sent, and one of a peer is installed if it reaches this far, ahead of
  // what is applied or not. Nothing: that is over.
  void want_from(std::optional<Index> index);
  // No snapshot is sent or taken, since one is being loaded. want_from() ends that.
  void close() { want_from(Index(UINT64_MAX)); }
  bool is_closed() const { return wanted_from_ == Index(UINT64_MAX); }
  void on_tick();
  bool receiving() const { return incoming_ != nullptr; }
  size_t sending() const { return outgoing_.size(); }  // peers for which a snapshot is kept

 private:
  struct Incoming;
  struct Outgoing {
    std::shared_ptr<const storage::SnapshotFile> file;
    Instant asked;  // when it was offered first, or pulled last
  };

  // env::PeerReceiver
  void on_peer_frame(ReplicaId from, BytesView frame) override;
  // --- sender
  void offer(ReplicaId to, const storage::SnapshotFile& file);
  void on(ReplicaId from, const wire::peer::SnapshotPull& wanted);
  // --- receiver
  void on(ReplicaId from, const wire::peer::SnapshotOffer& offered);
  void on(ReplicaId from, wire::peer::SnapshotChunk& chunk);
  bool is_of_use(Index index) const { return wanted_from_ ? index >= *wanted_from_ : index > driver_.committed(); }
  void pull();
  void finish();

  env::World& world_;
  const Options& options_;
  storage::SnapshotStore& store_;
  SnapshotKeeper& keeper_;
  Laggards& laggards_;
  const Driver& driver_;
  Turns& turns_;
  Install install_;
  std::map<ReplicaId, Index> waiting_for_snapshot_;  // peers to offer the snapshot that is being taken
  std::map<ReplicaId, Outgoing> outgoing_;
  std::unique_ptr<Incoming> incoming_;
  uint64_t incoming_number_ = 0;
  std::optional<Index> wanted_from_;
};

}  // namespace conclave::replica
