// Replaces a wrong state with a snapshot of another replica, while the process runs. Meanwhile the state stands still,
// and committed transactions are held back; those behind the snapshot are applied to it. Loop thread only.
//
// Invariants:
//   H1  Engine and journal are not touched: the replica goes on voting and acknowledging, and forgets nothing.
//   H2  From begin() on the state is not served, led from, written to a snapshot or sent.
//   H3  Every transaction behind `floor_` is held, so any snapshot from there on will do.
//   H4  At most `heals_max` snapshots are asked for and loaded within `heals_window`.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/alive.h"
#include "env/world.h"
#include "replica/digests/kept_state.h"
#include "replica/log/driver.h"
#include "replica/log/entry_applier.h"
#include "replica/log/snapshot_keeper.h"
#include "replica/log/snapshot_transfer.h"
#include "replica/log/state_loader.h"
#include "replica/members/roster.h"
#include "replica/mode.h"
#include "replica/options.h"
#include "replica/replica_port.h"

namespace conclave::replica {

class HealingHandler {
 public:
  virtual ~HealingHandler() = default;
  // Clients are not served from now on, and a mastership ends.
  virtual void on_healing_begins() = 0;
  // The state is that of `file`, with the transactions from there to what the driver has applied.
  virtual void on_healed(const storage::SnapshotFile& file, uint64_t transactions, uint64_t payload_bytes) = 0;
  // No other replica helps, and a start would: the process must stop.
  virtual void on_healing_failed(const Error& error) = 0;
};

class Healing {
 public:
  enum class Cause : uint8_t {
    damaged,   // memory does not match the digest; the disk is probably right
    outvoted,  // the digest is not the majority's; the snapshots on the disk may be as wrong
  };

  Healing(env::World& world, const Options& options, const Mode& mode, state::Service& service,
          storage::SnapshotStore& store, const Driver& driver, const Roster& roster, SnapshotKeeper& keeper,
          SnapshotTransfer& transfer, StateLoader& loader, HealingHandler& handler)
      : world_(world),
        options_(options),
        mode_(mode),
        service_(service),
        store_(store),
        driver_(driver),
        roster_(roster),
        keeper_(keeper),
        transfer_(transfer),
        loader_(loader),
        handler_(handler) {}

  bool active() const { return mode_.is_healing(); }
  // The snapshot has come. No entry may be given to hold() until it is loaded and has caught up.
  bool is_replacing() const { return replacing_.has_value(); }
  // REQUIRES: not active; the engine is not being stepped.
  void begin(Cause cause, const std::string& why);

  // REQUIRES of these three: active.
  void hold(const consensus::Entry& entry);
  void on_snapshot(const storage::SnapshotFile& file);
  // `sources`: the peers that may be asked for their state.
  void on_tick(const std::vector<ReplicaId>& sources);

  void describe(DigestStatus* status) const;

 private:
  void raise_floor(Index floor);
  bool must_rest(Instant now);
  void ask(const std::vector<ReplicaId>& sources, Instant now);
  void replace(const storage::SnapshotFile& file, Instant now);
  void on_loaded(const Result<>& loaded, const Bytes& membership);
  env::Progress catch_up(Budget& budget);
  void finish();
  void account();
  void wait_for(std::string what);
  void give_up(std::string_view why);

  env::World& world_;
  const Options& options_;
  const Mode& mode_;
  state::Service& service_;
  storage::SnapshotStore& store_;
  const Driver& driver_;
  const Roster& roster_;
  SnapshotKeeper& keeper_;
  SnapshotTransfer& transfer_;
  StateLoader& loader_;
  HealingHandler& handler_;

  bool given_up_ = false;
  Cause cause_ = Cause::damaged;
  std::string why_;
  std::string waits_for_;
  Instant began_{0};
  Instant moved_{0};  // when it last got further, or had to rest
  std::unique_ptr<KeptState> kept_;
  Index floor_;
  std::deque<consensus::Entry> held_;
  EntryApplier applier_{service_};
  uint64_t held_bytes_ = 0;
  uint64_t held_bytes_max_ = 0;
  std::optional<storage::SnapshotFile> received_;  // and not loaded yet
  ReplicaId source_;
  Instant source_since_{0};
  Instant next_ask_{0};
  std::deque<Instant> loads_;  // within the window
  uint64_t heals_ = 0;
  std::string kept_file_;
  struct Replacing {
    storage::SnapshotFile file;
    uint64_t transactions = 0;  // applied behind it
    uint64_t payload_bytes = 0;
    size_t quarantines = 0;  // that have not completed
  };
  std::optional<Replacing> replacing_;
  env::Reservation memory_{world_.executor.memory(), env::Use::snapshots};
  env::Job catch_up_{world_.executor, "healing the state", [this](Budget& budget) { return catch_up(budget); },
                     env::Lane::applying};
  Alive alive_;
};

}  // namespace conclave::replica
