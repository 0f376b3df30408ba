// Downloads a snapshot from a peer, and passes the pulls of peers to SnapshotUploads. It listens on the channel
// `snapshots`. Loop thread only.
//
// The receiver pulls ranges by offset, so a download resumes after a broken connection or a restart. It asks ahead for
// as much as has arrived in the last second or two, which fills the link at any distance. Its timeouts measure the time
// in which nothing arrives, so they hold for any size and rate.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "env/world.h"
#include "replica/log/snapshot_uploads.h"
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

  // The peer needs a snapshot that reaches this index.
  void on_needed(ReplicaId to, Index at_least) { uploads_.offer(to, at_least); }
  // Our state is wrong: none of our snapshots is sent, and one of a peer is installed if it reaches this far, ahead of
  // what is applied or not. Nothing: that is over.
  void want_from(std::optional<Index> index);
  // No snapshot is sent or taken, since one is being loaded. want_from() ends that.
  void close() { want_from(Index(UINT64_MAX)); }
  bool is_closed() const { return wanted_from_ == Index(UINT64_MAX); }
  void on_tick();
  bool receiving() const { return incoming_ != nullptr; }
  const SnapshotUploads& uploads() const { return uploads_; }

 private:
  struct Incoming;

  // env::PeerReceiver
  void on_peer_frame(ReplicaId from, BytesView frame) override;
  void on_peer_up(ReplicaId peer) override;
  void on_peer_activity(ReplicaId peer, env::LinkActivity activity) override;

  void on(ReplicaId from, const wire::peer::SnapshotPull& pull);
  void on(ReplicaId from, const wire::peer::SnapshotRange& range) { uploads_.on_pull(from, range); }
  void on(ReplicaId from, const wire::peer::SnapshotBusy& busy) { uploads_.on_busy(from, busy.index); }
  void on(ReplicaId from, const wire::peer::SnapshotOffer& offered);
  void on(ReplicaId from, wire::peer::SnapshotChunk& chunk);
  bool is_of_use(Index index) const { return wanted_from_ ? index >= *wanted_from_ : index > driver_.committed(); }
  bool pulls_ranges(ReplicaId peer) const { return (world_.peers.features(peer) & env::kPullsRanges) != 0; }
  void begin(ReplicaId from, const wire::peer::SnapshotOffer& offered);
  void pull();
  void pull_again();
  void on_written(const Result<>& written);
  void finish();

  env::World& world_;
  const Options& options_;
  storage::SnapshotStore& store_;
  SnapshotKeeper& keeper_;
  const Driver& driver_;
  Turns& turns_;
  Install install_;
  SnapshotUploads uploads_;
  Instant retry_at_{0};
  std::unique_ptr<Incoming> incoming_;
  Index last_download_;
  std::optional<Index> wanted_from_;
};

}  // namespace conclave::replica
