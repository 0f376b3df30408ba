// Everything that makes a run what it is, as data: the cell, its settings, its clients and the schedule of faults. A
// run is a function of its plan alone. A plan comes from a seed (draw.h) or from a text, one setting or fault a line:
//
//   seed 4711
//   replicas 5
//   safety 90s
//   at 12s power-cut replica=2 lasting=3s
//
// `to_text` writes every setting that differs from the default; `parse_plan` takes what it writes, and comments (#).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "sim/cluster/plan/fault.h"

namespace conclave::sim {

struct Plan {
  int64_t seed = 1;  // of every random number of the run but those that made the plan

  // The cell.
  int64_t replicas = 3;         // voters, numbered from 1
  int64_t witnesses = 0;        // the last ones of these voters
  int64_t spare_witnesses = 0;  // the last ones of the spares
  int64_t witness_log_bytes = 4 << 20;
  int64_t observers = 0;
  int64_t spares = 0;   // replicas that run and are no members at first
  bool founded = true;  // off: the replicas have to meet first, and found their cell (ADR 16)
  int64_t engine = 0;   // consensus::EngineKind
  Duration tick = Duration::millis(10);
  Duration heartbeat = Duration::millis(30);
  Duration promise = Duration::millis(200);  // to a lease
  Duration election_timeout_min = Duration::millis(200);
  Duration election_timeout_max = Duration::millis(400);
  bool leases = true;
  int64_t clock_drift_ppm = 1000;            // what leases allow for; clock-rate faults stay within it
  int64_t learning = 0;                      // consensus::Learning
  Duration patience = Duration::seconds(2);  // how long a replica serves without a master
  int64_t slots_in_flight_max = 16384;
  int64_t message_bytes_max = 1 << 20;
  int64_t transactions_in_flight_max = 8192;
  int64_t transactions_per_entry_max = 1;    // More than one makes the cell start finalized.
  int64_t closing_bytes_max = 1 << 20;       // of what a session owns, deleted in one transaction
  int64_t epoch_counter_high = 0xFFF0'0000;  // beyond it the master takes its next ballot (B52)
  int64_t snapshot_entries = 100'000;
  int64_t snapshot_share_percent = 0;  // not as it ships: small states are written often here
  int64_t snapshot_slice_bytes = 256 << 10;
  int64_t entries_kept_in_memory = 10'000;
  int64_t log_bytes_in_memory = 32 << 20;
  int64_t snapshots_kept = 3;
  int64_t journal_segment_bytes = 1 << 20;

  // The world.
  Duration latency_min = Duration::micros(50);
  Duration latency_max = Duration::micros(250);
  Duration sync_time_max = Duration::micros(400);
  int64_t survive_percent = 0;  // of unsynced writes, at a power cut

  // The clients.
  int64_t clients = 3;
  int64_t idle_clients = 0;  // the first ones of them only ping during the faults, as the holder of a lock does
  Duration session_timeout = Duration::seconds(4);
  Duration pause_between_operations = Duration::millis(200);  // of each client, on average
  int64_t pipelined = 1;                                      // operations of one client under way
  int64_t keys = 4;
  int64_t data_bytes_max = 40;
  bool random_data = false;  // It does not compress.
  // Shares of the operations.
  int64_t share_create = 10, share_remove = 8, share_set = 25, share_get = 25, share_exists = 6, share_children = 8;
  int64_t share_sync_get = 8, share_multi = 5, share_sequential = 5;
  int64_t watch_percent = 30;              // of the reads
  int64_t read_only_percent = 0;           // of the sessions accept read-only mode; 0: the cell does not have it
  int64_t session_end_per_million = 5000;  // a client closes its session and begins another, per operation

  // A client of the lock service has files cached that they change, and at times stands still; their connections break.
  bool onlooker = false;

  // All clients are one tenant, which may do so many operations a second at each replica; 0: there are no tenants.
  int64_t tenant_operations = 0;

  // The replicas have that front end if one of these clients needs it, or if it is asked for.
  bool lock_service = false;
  int64_t lock_clients = 0;
  int64_t lock_keys = 3;
  int64_t lock_request_bytes = 64 << 20;  // the limit for calls in progress, beyond which the master answers BUSY
  Duration lock_lease = Duration::seconds(3);
  Duration lock_grace = Duration::seconds(10);
  Duration lock_fault_pace = Duration::seconds(3);   // between two strikes at these clients, on average; 0: none
  int64_t proxies = 0;                               // between these clients and the cell
  Duration proxy_fault_pace = Duration::seconds(3);  // between two strikes at them, likewise

  // Clients of the etcd v3 API (keys/); 0: the replicas do not have that front end.
  int64_t key_clients = 0;
  int64_t congested_bytes = 1 << 20;  // unsent on a connection of theirs, above which its watches fall behind
  Duration history_age_min = Duration::seconds(60);  // replica::HistoryOptions
  Duration history_age_max = Duration::seconds(600);
  int64_t history_bytes = 256 << 20;
  Duration lease_checkpoints{0};  // their interval; 0: there are none
  bool key_users = false;         // clients log in, while one of them changes users and permissions
  bool key_import = false;        // the first client begins with an import
  // Most values are documents that compress, and become cold after this time. 0: they are short.
  Duration documents_cold_after{0};

  // Large states (checks/bounds.h).
  int64_t bulk_keys = 0;     // further keys, which clients put by the dozen
  int64_t work_factor = 0;   // work takes so many times its estimate; 0: it takes no time
  int64_t buffer_bytes = 0;  // what the memory account leaves beside the state; 0: there is no limit

  // Transactions over several databases, whose decisions are kept in the cells (transactions/); 0: there are none.
  int64_t cells = 1;  // equal ones, side by side
  int64_t databases = 0;
  int64_t coordinators = 0;
  int64_t accounts = 4;    // of each database
  bool two_phase = false;  // instead of Paxos Commit: decisions are kept by the coordinators alone
  Duration commit_patience = Duration::seconds(1);  // of each site of a transaction

  // The run.
  Duration safety = Duration::seconds(60);  // with faults
  Duration settle_bound =
      Duration::seconds(20);  // after the faults: progress within this, convergence within twice this

  // Longest time that a client may wait for the master while a majority runs and is connected; 0: it is not looked at.
  Duration answer_within{0};

  // None of the faults is a reason to change the master once there is one.
  bool steady = false;

  // All disks are lost then, or all but one, and another incarnation of the cell goes on (disaster/); 0: never.
  Duration disaster_at{0};
  Duration backup_at{0};     // then a backup is read from the disk of some replica; 0: never, and one disk is left
  int64_t backup_until = 0;  // 0: as the replica is; 1: up to a transaction; 2: up to a time
  bool undecided = true;     // with one disk left: also what it did not know to be decided
  int64_t founders = 1;      // of the other incarnation; the replicas behind them begin empty
  bool other_engine = false;

  // An archive of the log is updated at this interval on average, under faults of its own; 0: there is none. After a
  // disaster the next incarnation is restored from it.
  Duration archive_every{0};

  // Automatic repair replaces a voter after this time, and the observers are its spares; 0: it is disabled.
  Duration repair_after{0};

  // Replicas measure and probe their disks, and progress and diagnosis are checked while faults last.
  bool health_checks = false;
  bool readiness_checks = false;

  // The time and the bytes that a replica takes to catch up are bounded (catch_up_checks.h).
  bool catch_up_checks = false;

  std::vector<Fault> faults;  // by time

  bool has_lock_service() const { return lock_service || lock_clients > 0 || databases > 0 || onlooker; }

  friend bool operator==(const Plan&, const Plan&) = default;
};

std::string to_text(const Plan& plan);
// Heartbeat, promise and time-outs of a server that is not configured otherwise.
void take_shipped_times(Plan* plan);
// Errors name the line and what is wrong with it.
Result<Plan> parse_plan(std::string_view text);
// One line of a plan: a setting or a fault.
Result<> apply_line(Plan& plan, std::string_view line);
// Out of bounds, or impossible together: invalid_argument.
Result<> validate(const Plan& plan);

}  // namespace conclave::sim
