// One replica of a cell: connects its parts, distributes the engine's output, and is the port of its front ends. Loop
// thread only; no locks.
//
// Events are stepped as they arrive (Driver); requests submitted during a turn of the loop are evaluated or forwarded
// together at its end (Turns).
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "env/jobs.h"
#include "env/world.h"
#include "replica/admission/admission.h"
#include "replica/departure.h"
#include "replica/digests/digest_check.h"
#include "replica/digests/healing.h"
#include "replica/leases/deadlines.h"
#include "replica/leases/signs.h"
#include "replica/log/driver.h"
#include "replica/log/entry_applier.h"
#include "replica/log/journal_feed.h"
#include "replica/log/laggards.h"
#include "replica/log/recovery.h"
#include "replica/log/snapshot_copies.h"
#include "replica/log/snapshot_keeper.h"
#include "replica/log/snapshot_transfer.h"
#include "replica/log/state_loader.h"
#include "replica/members/roster.h"
#include "replica/memory/upkeep.h"
#include "replica/mode.h"
#include "replica/options.h"
#include "replica/ranks.h"
#include "replica/reconfiguration.h"
#include "replica/repair/repair.h"
#include "replica/replica_port.h"
#include "replica/requests/requests.h"
#include "replica/serving.h"
#include "replica/turns.h"
#include "replica/vitals/progress_watch.h"
#include "replica/witness/log_gap.h"
#include "replica/witness/witness_log.h"
#include "replica/witness/witness_peers.h"
#include "state/service/service.h"
#include "storage/snapshots/snapshot_store.h"

namespace conclave::replica {

// What a replica holds at one moment, part by part.
struct ReplicaFigures {
  ProposerFigures proposer;
  ForwarderFigures forwarder;
  consensus::EngineStatus engine;
  storage::JournalHoldings journal;
  uint64_t persists_waiting = 0;  // of the engine, not durable yet
  size_t life_signs = 0;          // kept for the master

  Index snapshot;                         // the newest one
  std::vector<Index> snapshots;           // complete files, newest first
  uint64_t entries_due_for_snapshot = 0;  // applied since the newest one was begun, if another one is to be taken
  bool taking_snapshot = false;
  bool snapshot_failed = false;  // and the next attempt has to wait
  bool receiving_snapshot = false;
  size_t sending_snapshots = 0;          // peers for which one is kept, whatever newer ones there are
  bool keeps_journal_for_peers = false;  // although snapshots cover it
};

class Replica final : public ReplicaPort,
                      private DriverHandler,
                      private EntryApplier::Listener,
                      private HealingHandler,
                      private AdmissionHandler {
 public:
  // Recovers from the data directory. Errors name what is wrong and where; nothing is changed on disk by a refusal.
  static Result<std::unique_ptr<Replica>> open(const env::World& world, Options options, FirstState first = {});
  ~Replica() override;

  // Joins the cell. `fatal` is called once if the disk fails, or (invalid_argument) if the data turns out not to
  // belong to the running cell: the process must then stop.
  void start(std::move_only_function<void(Error)> fatal);
  // Hands the lead to another replica if we have it, then calls `done`: at most `patience` later. Clients get
  // connection_loss for what is still unanswered then.
  void stop(Duration patience, Task done);

  void add_observer(ReplicaObserver* observer) override { observers_.push_back(observer); }
  void remove_observer(ReplicaObserver* observer) override { std::erase(observers_, observer); }
  void pause_applying(bool is_paused) override {
    mode_.set_delivering(is_paused);
    if (!is_paused) driver_.resume_applying();
  }
  void set_gate(ChangeGate* gate) override { requests_.set_gate(gate); }
  void release(uint64_t ticket, std::function<void()> evaluated) override {
    requests_.release(ticket, std::move(evaluated));
  }
  ReplicaId id() const override { return options_.consensus.self; }
  void submit(state::Request request, Completion done) override {
    submit_with_timeout(std::move(request), Duration{0}, std::move(done));
  }
  void submit_with_timeout(state::Request request, Duration master_timeout, Completion done) override {
    requests_.submit(std::move(request), master_timeout, std::move(done));
    if (options_.engine_observer != nullptr) options_.engine_observer->on_submitted(requests_.last_number());
  }
  void sync(Completion done) override { requests_.sync(Duration{0}, std::move(done)); }
  void sync_with_timeout(Duration master_timeout, Completion done) override {
    requests_.sync(master_timeout, std::move(done));
  }
  uint64_t touch(SessionId id) override { return signs_.touch(id); }
  void expedite_touches(uint64_t batch) override { signs_.expedite(batch); }
  bool renew(SessionId session) override { return deadlines_.touch(id(), session); }
  void renew_leases(const std::vector<int64_t>& leases, LeasesRenewed&& done) override {
    signs_.renew_leases(role_.master, leases, std::move(done));
  }
  SessionId new_session_id() override;
  const state::Service& state() const override { return *service_; }
  void copy_state(std::move_only_function<void(Result<std::unique_ptr<StateCopy>>)> done) override;
  bool serving() const override { return serving_.serves(); }
  std::optional<Duration> waiting_for_master() const override { return serving_.waiting_for_master(); }
  bool healing() const override { return mode_.replaces_state(); }
  CellId cell() const override { return options_.cell; }
  bool alone() const override { return roster_.current().members.size() == 1; }
  Status status() const override;
  ReplicaFigures figures() const;
  const consensus::Membership& membership() const { return roster_.current(); }
  // The cell is to have these members. It is done, step by step, while this replica is the master; a new master goes on
  // only with what the voters have begun. Errors: unavailable (not the master), and those of MemberChange::want.
  Result<> change_members(WantedMembers wanted);
  // Hands the lead to this voter, if we have it. Whether it takes it shows by the next master. Errors: invalid_argument
  // (it is no other voter, or a witness), unavailable.
  Result<> hand_over(ReplicaId to);
  // Others do not hear this replica either, as they say by another way than the cell's. Where it is the master, the
  // engine looks sooner whether it lives; nothing follows from the word alone.
  void suspected(ReplicaId peer);
  // Calls `done` when a new snapshot has everything that is applied now, or has failed. REQUIRES: it is not a witness.
  void take_snapshot(std::move_only_function<void(Result<storage::SnapshotFile>)> done) {
    keeper_.take(std::move(done), SnapshotKeeper::Age::new_file);
  }
  // As state::Service::limit_subtrees.
  void limit_subtrees(std::vector<state::SubtreeLimit> limits) { service_->limit_subtrees(std::move(limits)); }
  // Returns the size beyond which the master refuses writes, because the disks of the cell have no room.
  uint64_t state_bytes_max_on_disk() const { return progress_.state_bytes_max(); }
  Upkeep& upkeep() { return upkeep_; }
  // What the engine reported last: its role, ballot and master.
  const consensus::RoleChange& role() const { return role_; }

 private:
  Replica(const env::World& world, Options options, ReplicaOnDisk recovered, Founding founding,
          std::unique_ptr<consensus::Engine> engine);

  // EntryApplier::Listener
  bool needs_outcome(const state::RequestTag& origin) const override { return requests_.needs_outcome(origin); }
  bool on_applied(state::Applied& applied, size_t bytes, Index complete) override;

  // DriverHandler
  bool is_within_entry() const override { return applier_.is_within_entry(); }
  env::Progress on_committed(const consensus::Entry& entry, Budget& budget) override;
  void on_caught_up() override { lead_if_ready(); }
  void on_reads_granted(const std::vector<consensus::ReadGrant>& reads) override;
  void on_reads_refused(const std::vector<uint64_t>& tokens) override;
  void on_role(const consensus::RoleChange& reported) override;
  void on_entries_needed(const consensus::EntriesNeeded& needed) override;
  void on_snapshot_needed(const consensus::SnapshotNeeded& needed) override;
  void on_fatal(const Error& error) override;
  bool may_learn() const override { return !roster_.met().may_found(); }
  void on_log_begins() override { roster_.log_begins(); }

  // HealingHandler
  void on_healing_begins() override;
  void on_healed(const storage::SnapshotFile& file, uint64_t transactions, uint64_t payload_bytes) override;
  void on_healing_failed(const Error& error) override;

  // AdmissionHandler
  void on_foreign_peer(ReplicaId peer) override { reconfiguration_.on_foreign_peer(peer); }
  void on_foreign_data(const Error& error) override;
  void on_outdated_disk(const Error& error) override;

  void note_cell();
  void listen();
  void hear_nobody();
  void finish_turn();
  void tick();
  Options with_disk_limits(Options options);
  void mind_progress();
  bool is_fit() const;
  bool is_catching_up() const;
  void mind_ranks();
  void install(const storage::SnapshotFile& file);
  void send_snapshot(ReplicaId to, Index at_least);
  void adopt(const storage::SnapshotFile& file);
  bool is_newly_elected() const;
  void lead_if_ready();
  void end_mastership();
  env::Progress on_committed_at_witness(const consensus::Entry& entry);
  void start_log_anew(const storage::SnapshotFile& file);
  MemberView view_of(ReplicaId member) const;
  PeerStatus status_of(const consensus::Member& member, const consensus::EngineStatus& engine) const;
  Instant now() const { return world_.clock.now(); }

  env::World world_;
  const Options options_;
  Mode mode_{options_.consensus.witness};
  Turns turns_;
  std::unique_ptr<state::Service> service_;
  std::unique_ptr<storage::SnapshotStore> snapshots_;
  Roster roster_;
  Driver driver_;
  Admission admission_;
  Reconfiguration reconfiguration_;
  Deadlines deadlines_;
  Requests requests_;
  SnapshotKeeper keeper_;
  FileCheck files_{
      world_, options_, *snapshots_, keeper_, driver_, roster_, [this](const Error& error) { on_fatal(error); }};
  ProgressWatch progress_{world_, options_, *service_, roster_, driver_, keeper_, files_};
  SnapshotCopies copies_;
  Laggards laggards_;
  Repair repair_{world_,    options_, *service_,        roster_,  admission_, progress_.peers(),
                 laggards_, driver_,  reconfiguration_, requests_};
  SnapshotTransfer transfer_;
  JournalFeed feed_{world_, options_, *snapshots_, keeper_, laggards_, driver_, [this](ReplicaId to, Index at_least) {
                      send_snapshot(to, at_least);
                    }};
  StateLoader loader_{world_.executor, *service_, *snapshots_};
  Healing healing_;
  DigestCheck digests_;
  Ranks ranks_;
  Departure departure_;
  Signs signs_;
  Serving serving_;
  WitnessPeers witness_peers_;
  std::unique_ptr<WitnessLog> witness_log_;  // null: this is a full replica
  LogGap gap_;
  EntryApplier applier_{*service_, this};
  Upkeep upkeep_{world_, options_, *service_, [this] { return healing(); }};
  env::Job lease_timers_{world_.executor, "lease timers",
                         [this](Budget& budget) { return env::done_if(deadlines_.catch_up(budget)); }};
  std::vector<ReplicaObserver*> observers_;
  std::move_only_function<void(Error)> fatal_;

  consensus::RoleChange role_;
  bool master_known_ = false;
  Duration recovery_{0};          // from the disk
  bool may_be_leftover_ = false;  // a cell of one, configured as a member of a larger cell
  uint64_t elections_ = 0;
  Instant leads_since_{0};  // valid while it is the master
  Instant next_report_{0};  // of signs of life
  Instant next_ranking_{0};
  uint64_t session_counter_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // posted tasks that outlive us do nothing
};

}  // namespace conclave::replica
