// The log of a witness: cuts it to its length, and starts it anew further on if the witness is far behind. It listens
// on the channel `witnesses`. Loop thread only.
//
// Where the log starts is kept in a file of the format of a snapshot, with the membership in place of a state.
//
// Invariants:
//   W1  An entry is forgotten only when a full replica knows on its disk that it is committed. So that replica and this
//       witness can elect a master, whatever has restarted.
//   W2  The newest Options::witness_log_bytes of committed entries stay, unless the log was started anew. Up to
//       kTimesForLaggards as much stays while a full replica that is running lacks it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "env/world.h"
#include "replica/log/driver.h"
#include "replica/log/snapshot_keeper.h"
#include "replica/options.h"
#include "replica/turns.h"
#include "state/service/service.h"
#include "storage/snapshots/snapshot_store.h"
#include "wire/peer/witness_messages.h"

namespace conclave::replica {

class WitnessLog final : public env::PeerReceiver {
 public:
  static constexpr uint64_t kTimesForLaggards = 16;

  // `jump`: the log starts behind this file now, which is ahead of what is applied; `service` has its membership.
  WitnessLog(env::World& world, const Options& options, state::Service& service, storage::SnapshotStore& store,
             SnapshotKeeper& keeper, Driver& driver, Turns& turns,
             std::function<void(const storage::SnapshotFile&)> jump);

  // After each committed entry, and after the membership in it was applied.
  void on_applied(const consensus::Entry& entry);
  // Forgets what may be forgotten. Call it at the end of a turn.
  void maintain();
  // Of the committed entries in the log, as they count against the limit.
  uint64_t bytes() const { return closed_bytes_ + open_bytes_; }

 private:
  // Consecutive entries that are forgotten together.
  struct Block {
    wire::peer::LogStart end;
    uint64_t bytes = 0;
  };
  struct Report {
    Index committed;
    Instant at;
  };

  // env::PeerReceiver
  void on_peer_frame(ReplicaId from, BytesView frame) override;
  void on(ReplicaId from, const wire::peer::CommittedOnDisk& report);
  void on(ReplicaId from, wire::peer::LogStart start);
  void on(ReplicaId /*from*/, const wire::peer::LogTooShort& /*message*/) {}

  bool may_forget(const Block& block) const;
  void forget(Index upto);
  void want(wire::peer::LogStart start);
  void write();
  void written(wire::peer::LogStart start, Result<storage::SnapshotFile> file);

  env::World& world_;
  const Options& options_;
  state::Service& service_;
  storage::SnapshotStore& store_;
  SnapshotKeeper& keeper_;
  Driver& driver_;
  Turns& turns_;
  const std::function<void(const storage::SnapshotFile&)> jump_;

  Index start_;  // the log in memory begins behind it
  std::deque<Block> blocks_;
  uint64_t closed_bytes_ = 0;  // of these
  uint64_t open_bytes_ = 0;    // of the entries behind them
  std::map<ReplicaId, Report> reports_;
  Index kept_elsewhere_;                        // the highest one ever reported
  std::optional<wire::peer::LogStart> wanted_;  // to be written next
  std::unique_ptr<storage::SnapshotWriter> writer_;
  Instant retry_at_{0};  // after a failure
};

}  // namespace conclave::replica
