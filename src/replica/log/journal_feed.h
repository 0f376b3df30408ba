// Gives the engine the old entries that a peer lacks, from the journal, unless a snapshot is cheaper. Loop thread only;
// the snapshot worker reads, so that syncs of the journal do not wait.
//
// The cost of each way is the bytes that the peer must receive to reach the present: the journal from its position on,
// the newest snapshot and the log behind it, or a new snapshot. The last counts twice, because it must be written
// first.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/alive.h"
#include "env/world.h"
#include "replica/log/driver.h"
#include "replica/log/laggards.h"
#include "replica/log/snapshot_keeper.h"
#include "replica/options.h"
#include "storage/journal/journal_cursor.h"

namespace conclave::replica {

class JournalFeed {
 public:
  // `send_snapshot` gets the peer, and the lowest index of a snapshot that helps it.
  using SendSnapshot = std::function<void(ReplicaId, Index)>;

  JournalFeed(env::World& world, const Options& options, const storage::SnapshotStore& store,
              const SnapshotKeeper& keeper, Laggards& laggards, Driver& driver, SendSnapshot send_snapshot)
      : world_(world),
        options_(options),
        store_(store),
        keeper_(keeper),
        laggards_(laggards),
        driver_(driver),
        send_snapshot_(std::move(send_snapshot)) {}

  // A witness needs no snapshot, only a new start of its log.
  void on_entries_needed(const consensus::EntriesNeeded& needed, bool is_witness);
  // Asks for the snapshot again, if that was chosen for this peer.
  void on_snapshot_needed(ReplicaId peer) const;
  void on_tick();

 private:
  struct Feed {
    consensus::EntriesNeeded needed;
    bool is_witness = false;
    Instant expires;
    std::shared_ptr<storage::JournalCursor> cursor;
    Index next;                               // The cursor continues with this entry, ...
    std::optional<consensus::Ballot> before;  // ... or with the one before it, if that one's ballot is not known.
    bool is_reading = false;
    std::shared_ptr<const consensus::LogExcerpt> excerpt;
    std::optional<Index> snapshot_from;  // It is set if the peer gets a snapshot instead.
  };

  void seek(Feed& feed);
  void read(Feed& feed);
  void on_read(Feed& feed, Result<storage::JournalCursor::Read> result);
  std::optional<Index> cheaper_snapshot(const Feed& feed, uint64_t log_bytes) const;
  void choose_snapshot(Feed& feed, Index at_least, std::string_view why);

  env::World& world_;
  const Options& options_;
  const storage::SnapshotStore& store_;
  const SnapshotKeeper& keeper_;
  Laggards& laggards_;
  Driver& driver_;
  const SendSnapshot send_snapshot_;
  std::map<ReplicaId, Feed> feeds_;
  Alive alive_;
};

}  // namespace conclave::replica
