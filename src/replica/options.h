// Settings of one replica, after parsing and validation.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/codec/front_ends.h"
#include "base/ids.h"
#include "consensus/api/engine.h"
#include "consensus/factory/factory.h"
#include "env/network.h"
#include "replica/cell_members.h"
#include "replica/engine_observer.h"
#include "state/service/evaluate/evaluator.h"

namespace conclave::replica {

// How a replica checks its state (digests/).
struct DigestOptions {
  bool compare = true;                       // off: no digests are sent or compared, and the state is not scrubbed
  bool heal = true;                          // off: a state that differs is reported, and served all the same
  Duration interval = Duration::seconds(1);  // between two reports to the other replicas
  // A scrub reads the whole state in this time, or in more if that would exceed the rate.
  Duration scrub_period = Duration::seconds(10);
  uint64_t scrub_bytes_per_second = 8 << 20;
  // A replica with damaged memory that gets no state from another one for this long stops.
  Duration patience = Duration::seconds(60);
  size_t heals_max = 3;  // within `heals_window`; a further one waits
  Duration heals_window = Duration::seconds(3600);
};

// How long the keyspace keeps old versions (leases/history_bound.h).
struct HistoryOptions {
  Duration age_max{0};                       // 0: age alone drops nothing
  Duration age_min = Duration::seconds(60);  // younger versions stay, whatever they take
  uint64_t bytes_max = 256 << 20;            // a server that knows its memory sets its own
  Duration age_wanted{0};                    // Younger versions may exceed that size, unless memory is short.
  // The history also shrinks to keep the state below this size, for which the smallest disk of the cell has room.
  std::function<uint64_t()> state_bytes_max = [] { return UINT64_MAX; };
};

struct Options {
  CellId cell;
  bool restored = false;  // The cell was made by a restore or an import, so no replica may bootstrap it.
  consensus::EngineKind engine = consensus::EngineKind::paxos;
  // `members`: who is to found the cell, if it is to be a new one. `disk` is not looked at: the journal has it.
  consensus::Config consensus;
  // The founders of the cell, if this replica is known to be one of them; set only by the simulator.
  std::vector<consensus::Member> founders;
  // Of this replica.
  FrontEnds front_ends;
  // As configured, of those of whom the cell's own members say nothing.
  MemberAddresses addresses;

  state::EvaluatorSettings evaluator;
  // The replica sets it to the limit of `evaluator`, before it adds the limits of the other members to that.
  std::function<size_t()> memory_limit;
  // The lines of /zookeeper/config but for the last one, a newline behind each. The master writes the node when they
  // differ (shown_members.h); null: it is left alone.
  std::function<std::string(const CellMembers&)> member_lines;

  // A snapshot is taken after this many transactions or bytes, whichever comes first, and not before the log since the
  // last one has grown to this share of what was written then: a large tree is not written again for every few changes.
  uint64_t snapshot_entries = 100'000;
  uint64_t snapshot_bytes = 64 << 20;
  uint64_t snapshot_share_percent = 100;
  size_t snapshots_kept = 3;
  size_t snapshot_slice_bytes = 256 << 10;   // about what is written in one turn of the loop
  uint64_t entries_kept_in_memory = 10'000;  // behind a snapshot, for peers that lag a little
  uint64_t log_bytes_in_memory = 32 << 20;   // of applied entries at most, covered by a snapshot or not
  uint64_t journal_segment_bytes = 64 << 20;
  uint64_t witness_log_bytes = 4 << 20;  // of committed entries that a witness keeps, in memory and on its disk
  // Committed positions that are on the disk neither in a snapshot nor in the journal: up to so many are repaired from
  // the other replicas; more mean that files were taken away, and the replica refuses to start.
  size_t missing_positions_max = 10'000;

  size_t transactions_per_entry_max = 64;    // A cell that is not finalized to DataFormat::v3 writes one.
  size_t transactions_in_flight_max = 8192;  // evaluated and not yet applied
  size_t transaction_bytes_in_flight_max = 32 << 20;

  Duration container_check_interval = Duration::seconds(60);
  size_t reaped_per_check_max = 10'000;
  Duration touch_interval = Duration::millis(100);  // how often sessions' signs of life go to the master
  Duration forward_retry = Duration::millis(1000);  // forwarded and unanswered for this long: sent again
  Duration serving_grace = Duration::seconds(2);    // without a master for this long, it stops serving
  Duration slow_sync = Duration::millis(1000);
  std::function<void(Duration)> on_sync = nullptr;  // is called with the duration of each sync of the journal
  // A replica whose disk or state makes no progress for this long has failed (vitals/fitness.h).
  Duration stall_timeout{0};  // 0: five election timeouts. Either way it is at least a second.
  uint64_t disk_bytes = 0;    // The replica's files may take this much in each of its directories. 0: all free space.
  // The free space is measured at this interval. At twice that, the files are checked and an idle disk is probed. 0
  // disables all of these.
  Duration disk_check_interval = Duration::millis(500);
  // Only the master serves the lock service, so a replica that cannot hands over to one that can.
  std::function<bool()> serves_locks = [] { return true; };
  // It is reported to the peers, so that an overloaded replica knows whether its clients can go elsewhere.
  std::function<bool()> refuses_connections = [] { return false; };
  // Before it bootstraps a cell, a replica also waits for the configured observers. They may have become the voters of
  // an existing cell since the configuration was written.
  bool awaits_observers = false;
  // Newcomers without progress for this long: the change of members is given up.
  Duration newcomer_patience = Duration::seconds(60);
  // A master hands over to a voter of a higher rank that has been in step for this long (ranks.h).
  size_t rank = 0;
  Duration rank_wait = Duration::seconds(5);
  std::string zone;  // automatic repair prefers a spare in the zone of the voter that it replaces
  // A cell that this replica bootstraps is finalized from the start, if all its replicas can be. Servers set it.
  bool finalizes_new_cell = false;
  bool may_repair = true;  // as the master; a server clears it if its settings forbid membership changes
  DigestOptions digests;
  HistoryOptions history;
  keys::PackingOptions packing;
  // A lease of the keyspace gets a checkpoint whenever it has run for this long without a renewal. 0: none does.
  // Only a finalized cell writes them.
  Duration lease_checkpoint_interval{0};

  EngineObserver* engine_observer = nullptr;  // null: nobody looks; outlives the replica
};

}  // namespace conclave::replica
