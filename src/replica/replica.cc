#include "replica/replica.h"

#include <algorithm>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "base/server_number.h"
#include "consensus/factory/factory.h"
#include "replica/log/entry_applier.h"

namespace conclave::replica {

namespace {

constexpr Duration kReportIntervalMax = Duration::millis(100);
constexpr size_t kBacklogBytesMin = 128 << 10;
constexpr Duration kLeftoverCheck = Duration::seconds(2);

// A cell of one whose configuration lists three voters or more is either about to grow, or was left on the machine by
// an installation. In the second case it would be a second master beside that of the configured cell.
bool may_be_leftover(const Founding& founding, const consensus::Recovered& log) {
  if (founding.founders().size() != 1 || std::ranges::count_if(founding.configured(), &consensus::Member::voter) < 3) {
    return false;
  }
  size_t members = log.membership.members.size();
  for (const consensus::Entry& entry : log.entries) {
    if (entry.kind != consensus::EntryKind::membership) continue;
    if (const auto next = decode_members(entry.payload.view())) members = next->membership.members.size();
  }
  return members <= 1;
}

std::string_view role_name(consensus::Role role) {
  switch (role) {
    case consensus::Role::follower:
      return "follower";
    case consensus::Role::candidate:
      return "candidate";
    case consensus::Role::synchronising:
      return "synchronising";
    case consensus::Role::master:
      return "master";
    case consensus::Role::observer:
      return "observer";
  }
  return "unknown";
}

}  // namespace

Result<std::unique_ptr<Replica>> Replica::open(const env::World& world, Options options, FirstState first) {
  const Instant began = world.clock.now();
  const bool lacks_snapshot = first.service != nullptr;
  auto recovered = recover(world, options, std::move(first));
  if (!recovered) return std::unexpected(recovered.error());
  const Duration recovery = world.clock.now() - began;
  options.consensus.seed = world.entropy.u64();
  storage::Identity& identity = recovered->identity;
  Founding founding(options.consensus.self, identity.disk, std::exchange(options.consensus.members, {}),
                    identity.founders.empty() ? options.founders : identity.founders, recovered->log.empty(),
                    options.front_ends, world.entropy, options.restored, options.awaits_observers);
  if (founding.founders() != identity.founders) {  // of a cell of one, or told
    identity.founders = founding.founders();
    if (auto saved = storage::save_identity(world.journal_files, storage::kJournalDirectory, identity); !saved) {
      return std::unexpected(saved.error());
    }
  }
  options.consensus.disk = founding.disk();
  options.consensus.disk_was_listed = identity.listed;
  options.consensus.members = founding.founders();
  if (options.engine_observer != nullptr) options.engine_observer->on_recovered(recovered->log, recovered->snapshot);
  const bool leftover = may_be_leftover(founding, recovered->log);
  const consensus::Recovered start{.snapshot_index = recovered->log.snapshot_index,
                                   .snapshot_ballot = recovered->log.snapshot_ballot};
  auto engine = consensus::make_engine(options.engine, options.consensus, std::exchange(recovered->log, start));
  std::unique_ptr<Replica> replica(
      new Replica(world, std::move(options), std::move(*recovered), std::move(founding), std::move(engine)));
  replica->recovery_ = recovery;
  replica->may_be_leftover_ = leftover;
  if (lacks_snapshot) replica->keeper_.take([](const Result<storage::SnapshotFile>&) {});
  return replica;
}

Replica::Replica(const env::World& world, Options options, ReplicaOnDisk recovered, Founding founding,
                 std::unique_ptr<consensus::Engine> engine)
    : world_(world),
      options_(with_disk_limits(std::move(options))),
      turns_(world_.executor, [this] { finish_turn(); }),
      service_(std::move(recovered.service)),
      snapshots_(std::move(recovered.snapshots)),
      roster_(
          world_, turns_, options_, std::move(recovered.identity), std::move(founding), *service_, *recovered.journal,
          [this](const std::vector<consensus::Member>& founders) {
            if (driver_.failed()) return;
            driver_.feed(consensus::Founded{founders});
            turns_.end_soon();
          },
          [this](const Error& error) { on_foreign_data(error); }),
      driver_(world_, turns_, std::move(engine), std::move(recovered.journal), recovered.log.snapshot_index,
              recovered.log.snapshot_ballot, *this, options_.engine_observer,
              std::max<size_t>(2 * options_.transaction_bytes_in_flight_max, kBacklogBytesMin)),
      admission_(world_, options_.consensus.self, roster_, driver_, *this),
      reconfiguration_(
          options_, roster_.members(), roster_.met(), admission_, driver_, [this](ReplicaId id) { return view_of(id); },
          [this](uint64_t ticket) { release(ticket, [] {}); }),
      deadlines_(world_.clock, options_, *service_),
      requests_(world_, options_, *service_, driver_, roster_, deadlines_, reconfiguration_, turns_,
                [this] { serving_.review(); }),
      keeper_(world_, options_, *service_, *snapshots_, driver_),
      copies_(world_, *snapshots_, keeper_, turns_),
      laggards_(world_, keeper_, driver_, longest_silence(options_.consensus.election_timeout_max)),
      transfer_(world_, options_, *snapshots_, keeper_, laggards_, driver_, turns_,
                [this](const storage::SnapshotFile& file) { install(file); }),
      healing_(world_, options_, mode_, *service_, *snapshots_, driver_, roster_, keeper_, transfer_, loader_, *this),
      digests_(world_, options_, *service_, driver_, roster_, transfer_, healing_),
      ranks_(static_cast<uint32_t>(options_.rank), options_.rank_wait),
      departure_(world_, options_, driver_, roster_, ranks_, progress_, requests_),
      signs_(
          world_, options_, *service_, deadlines_, driver_, turns_, [this] { return requests_.leads(); },
          [this](int64_t lease) { return requests_.renew_settled_lease(lease); },
          [this](uint64_t batch, std::span<const SessionId> except) {
            for (ReplicaObserver* observer : observers_) observer->on_touches_confirmed(batch, except);
          }),
      serving_(
          world_.clock, options_, mode_, roster_, signs_, requests_, [this] { return is_catching_up(); },
          [this](bool serving) {
            if (serving) roster_.on_serving();
            for (ReplicaObserver* observer : observers_) observer->on_serving_changed(serving);
          }),
      witness_peers_(world_, id(), *service_, roster_, driver_, laggards_, [this](ReplicaId witness, Index upto) {
        if (!master_known_ && driver_.applied() < upto) gap_.noticed(id(), witness, upto, now());
      }) {
  if (options_.consensus.witness) {
    witness_log_ = std::make_unique<WitnessLog>(world_, options_, *service_, *snapshots_, keeper_, driver_, turns_,
                                                [this](const storage::SnapshotFile& file) { start_log_anew(file); });
  }
  roster_.on_rank([this](ReplicaId peer, uint32_t rank) { ranks_.heard(peer, rank, now()); });
  roster_.on_healthy([this](ReplicaId peer, const std::string& zone) { repair_.on_healthy(peer, zone); });
  roster_.on_suspicion([this](ReplicaId member) { repair_.on_suspicion(member); });
  roster_.on_credentials([this](ReplicaId peer, const wire::peer::Credentials& credentials) {
    admission_.on_credentials(peer, credentials);
  });
  if (!snapshots_->list().empty()) keeper_.adopted(snapshots_->list().front(), recovered.snapshot_state_bytes);
  keeper_.on_replayed(recovered.applied_transactions, recovered.applied_bytes);
}

Replica::~Replica() {
  *alive_ = false;
}

void Replica::start(std::move_only_function<void(Error)> fatal) {
  fatal_ = std::move(fatal);
  roster_.start();
  note_cell();
  listen();
  world_.peers.admit_by(&admission_);
  if (may_be_leftover_) roster_.probe_configured(true);
  world_.peers.start();
  if (!may_be_leftover_) return tick();
  // Without ticks it holds no election, so it accepts no write before the configured peers have had time to object.
  world_.executor.schedule(kLeftoverCheck, [this, alive = alive_] {
    if (!*alive || !fatal_) return;
    roster_.probe_configured(false);
    tick();
  });
}

void Replica::stop(Duration patience, Task done) {
  admission_.on_shutdown();
  departure_.begin(patience, std::move(done));
}

// A witness has no state to derive the identity from, so it takes that of its master.
void Replica::note_cell() {
  roster_.note_cell(!mode_.is_witness() ? cell_uid(options_.cell, service_->cell_secret())
                                        : admission_.uid_of(role_.master));
}

void Replica::listen() {
  world_.peers.open(env::Channel::members, &roster_);
  world_.peers.open(env::Channel::engine, &driver_);
  world_.peers.open(env::Channel::health, progress_.receiver());
  if (mode_.is_witness()) return world_.peers.open(env::Channel::witnesses, witness_log_.get());
  world_.peers.open(env::Channel::witnesses, &witness_peers_);
  world_.peers.open(env::Channel::snapshots, &transfer_);
  world_.peers.open(env::Channel::requests, &requests_);
  world_.peers.open(env::Channel::signs, &signs_);
  world_.peers.open(env::Channel::digests, &digests_);
}

void Replica::hear_nobody() {
  for (size_t channel = 0; channel < env::kChannels; ++channel) {
    world_.peers.open(static_cast<env::Channel>(channel), nullptr);
  }
}

SessionId Replica::new_session_id() {
  // As ZooKeeper's: the replica, then milliseconds, then a counter, so that ids of one replica never meet another's.
  if (session_counter_ == 0) {
    session_counter_ = (static_cast<uint64_t>(world_.clock.wall_ms()) << 24 >> 8) | (world_.entropy.u64() & 0xFFFF);
  }
  ++session_counter_;
  const uint64_t replica = options_.consensus.self.value;
  return SessionId(static_cast<int64_t>((replica << 56) | (session_counter_ & 0x00FF'FFFF'FFFF'FFFF)));
}

void Replica::finish_turn() {
  if (driver_.failed()) return;
  if (mode_.is_witness()) return witness_log_->maintain();
  requests_.flush();
  signs_.flush(role_.master);
  keeper_.maintain();
}

void Replica::tick() {
  world_.executor.schedule_urgent(options_.consensus.tick, [this, alive = alive_] {
    if (*alive) tick();
  });
  if (driver_.failed()) return;
  driver_.feed(consensus::Tick{});
  const Instant time = now();
  if (time >= next_report_) {
    next_report_ = time + std::min(options_.touch_interval, kReportIntervalMax);
    signs_.report(role_.master);
    roster_.remind();
  }
  if (time >= next_ranking_) {
    next_ranking_ = time + Ranks::kInterval;
    mind_ranks();
    if (!healing() && !departure_.begun()) repair_.on_tick(role_.master, is_fit());
  }
  if (progress_.is_due()) mind_progress();
  requests_.on_tick();
  upkeep_.on_tick(driver_.backlog_bytes() + requests_.bytes_in_flight());
  keeper_.account();
  lease_timers_.run_now();
  reconfiguration_.advance(time);
  if (!mode_.is_witness()) witness_peers_.on_tick();
  laggards_.on_tick();
  feed_.on_tick();
  transfer_.on_tick();
  roster_.on_tick();
  if (roster_.cell_uid() == CellUid() && !loader_.active()) note_cell();
  admission_.on_tick();
  if (mode_.state() != Mode::State::loading) digests_.on_tick();
  if (mode_.is_healing() && role_.role == consensus::Role::master) departure_.hand_over();
  serving_.review();
  CONCLAVE_ASSERT(mode_.has_usable_state() || (!serving_.serves() && !requests_.leads()));
  turns_.end_now();
}

// --- the engine's outputs

env::Progress Replica::on_committed(const consensus::Entry& entry, Budget& budget) {
  if (mode_.is_witness()) return on_committed_at_witness(entry);
  const bool holds = mode_.is_healing() && !healing_.is_replacing();
  if (mode_.state() != Mode::State::applying && !holds) return env::Progress::blocked;
  if (keeper_.holds_up_applying()) return turns_.end_soon(), env::Progress::blocked;
  if (holds && entry.kind != consensus::EntryKind::membership) {
    budget.spend(cost::kUpdate);
    keeper_.on_applied(entry.index, entry.payload.size(), 1);
    healing_.hold(entry);
    return env::Progress::done;
  }
  const Result<bool> is_complete = applier_.apply(entry, world_.executor.jobs().slice(), budget);
  if (!is_complete) return on_foreign_data(is_complete.error()), env::Progress::blocked;
  if (!*is_complete) return env::Progress::more;
  keeper_.on_applied(entry.index, entry.payload.size(), applier_.transactions());
  if (entry.kind == consensus::EntryKind::membership) {
    requests_.on_members(roster_.apply(entry));
    serving_.review();
    turns_.end_soon();
  }
  if (!holds) digests_.on_applied(entry.index);
  return env::Progress::done;
}

bool Replica::on_applied(state::Applied& applied, size_t bytes, Index complete) {
  if (CONCLAVE_PLANT(reply_before_event)) requests_.complete(*std::make_unique<state::Applied>(applied), complete);
  for (ReplicaObserver* observer : observers_) observer->on_applied(applied);
  requests_.on_applied(applied, complete, bytes);
  turns_.end_soon();
  return mode_.state() != Mode::State::delivering && !keeper_.holds_up_applying();
}

void Replica::on_reads_granted(const std::vector<consensus::ReadGrant>& reads) {
  requests_.on_reads_granted(reads);
  for (const consensus::ReadGrant& read : reads) signs_.on_read_granted(read.token);
  turns_.end_soon();
}

void Replica::on_reads_refused(const std::vector<uint64_t>& tokens) {
  requests_.on_reads_refused(tokens);
  for (const uint64_t token : tokens) signs_.on_read_refused(token);
}

void Replica::suspected(ReplicaId peer) {
  // A master knows its followers from its own connections.
  const bool follows = role_.role == consensus::Role::follower || role_.role == consensus::Role::observer;
  if (follows) driver_.feed(consensus::PeerHint{.peer = peer, .up = false});
}

void Replica::on_role(const consensus::RoleChange& reported) {
  // A witness that passes its log on is no master to anything above the engine.
  consensus::RoleChange role = reported;
  if (roster_.current().is_witness(role.master)) role.master = ReplicaId();
  const bool was_master = role_.role == consensus::Role::master;
  if (role.role == consensus::Role::candidate && role_.role != consensus::Role::candidate) ++elections_;
  log::info("replica", "role",
            {{"role", role_name(role.role)},
             {"ballot", to_string(role.ballot)},
             {"master", name_of(role.master)},
             {"reason", role.reason}});
  const RoleReport report{.role = role_name(role.role),
                          .master = role.master,
                          .ballot = to_string(role.ballot),
                          .epoch = role.ballot.epoch(),
                          .reason = role.reason,
                          .silence = role.silence,
                          .master_ailment = progress_.peers().ailment_of(role_.master)};
  for (ReplicaObserver* observer : observers_) observer->on_role(report);
  role_ = role;
  const bool leads = role.role == consensus::Role::master;
  if (was_master && !leads) end_mastership();
  const bool follows =
      (role.role == consensus::Role::follower || role.role == consensus::Role::observer) && role.master != ReplicaId();
  ranks_.on_master(leads ? id() : role.master, now());
  // A removed replica learns of no new master, but its last one may still answer.
  const bool parted = roster_.left_out() && !leads && !follows && !was_master;
  if (!parted) requests_.on_master(leads || follows ? role.master : ReplicaId(), role.ballot.epoch());
  if (leads) leads_since_ = now();
  if (leads) {
    lead_if_ready();
    if (is_newly_elected()) end_mastership();  // of an earlier epoch
  } else if (follows) {
    signs_.follow(role.ballot);
  }
  if (master_known_ != (leads || follows)) {
    master_known_ = !master_known_;
    for (ReplicaObserver* observer : observers_) observer->on_master_known(master_known_);
  }
  if (master_known_) gap_.on_master();
  serving_.on_master(master_known_);
  turns_.end_soon();
}

// Each epoch has one mastership, so a master that has ended it early does not begin it again.
bool Replica::is_newly_elected() const {
  return role_.role == consensus::Role::master && !requests_.has_led(role_.ballot.epoch());
}

// The evaluator needs everything of earlier epochs applied. A replica that heals hands over instead.
void Replica::lead_if_ready() {
  if (!is_newly_elected() || !mode_.has_usable_state() || driver_.applied() < driver_.committed()) return;
  requests_.lead(role_.ballot.epoch());
  for (ReplicaObserver* observer : observers_) observer->on_mastership(role_.ballot.epoch());
  signs_.on_mastership_changed();
  turns_.end_soon();
}

void Replica::end_mastership() {
  if (!requests_.leads()) return;
  requests_.end();
  signs_.on_mastership_changed();
  for (ReplicaObserver* observer : observers_) observer->on_mastership(std::nullopt);
}

void Replica::on_fatal(const Error& error) {
  log::error("replica", "the journal (write-ahead log) failed: this replica is stopping", {{"reason", error.message}});
  if (driver_.failed()) hear_nobody();
  requests_.fail_all();
  if (fatal_) std::exchange(fatal_, nullptr)(error);
}

void Replica::on_entries_needed(const consensus::EntriesNeeded& needed) {
  if (mode_.is_witness() || transfer_.uploads().covers(needed.to, needed.from)) return;
  feed_.on_entries_needed(needed, roster_.current().is_witness(needed.to));
}

void Replica::send_snapshot(ReplicaId to, Index at_least) {
  if (loader_.active()) return;  // the engine asks again
  if (roster_.current().is_witness(to)) return witness_peers_.on_needed(to, at_least);
  transfer_.on_needed(to, at_least);
}

void Replica::install(const storage::SnapshotFile& file) {
  const env::Activity activity(world_.executor, "loading a snapshot");
  if (mode_.is_healing()) return healing_.on_snapshot(file);
  keeper_.abandon();
  end_mastership();
  const auto waits = [this] {
    mode_.begin_replacing(Mode::State::loading);
    transfer_.close();
    serving_.on_mode();
  };
  loader_.load(file, waits, [this, file](const Result<>& loaded) {
    if (!loaded) return on_fatal(loaded.error());
    CONCLAVE_PROBE("replica.state-replaced");
    log::info("replica", "state replaced by a snapshot of a peer", {{"index", to_string(file.meta.index)}});
    if (transfer_.is_closed()) transfer_.want_from(std::nullopt);
    adopt(file);
    serving_.on_mode();
  });
}

// The state is that of the file now. One that heals may be behind what the engine has given out.
void Replica::adopt(const storage::SnapshotFile& file) {
  if (mode_.replaces_state()) mode_.end_replacing();  // A small snapshot is loaded within one turn.
  applier_.reset();
  const bool ahead = file.meta.index > driver_.applied() || CONCLAVE_PLANT(overtaken_snapshot_installed);
  note_cell();
  if (ahead) roster_.restored();
  keeper_.adopted(file, service_->counted_bytes());
  digests_.on_state_replaced();
  requests_.on_state_replaced();
  for (ReplicaObserver* observer : observers_) observer->on_state_replaced();
  if (ahead) driver_.installed(file.meta.index, file.meta.ballot, roster_.current());
  driver_.resume_applying();
  lead_if_ready();
  turns_.end_soon();
}

void Replica::on_healing_begins() {
  end_mastership();
  mode_.begin_replacing(Mode::State::healing);
  serving_.on_mode();
}

void Replica::on_healed(const storage::SnapshotFile& file, uint64_t transactions, uint64_t payload_bytes) {
  adopt(file);
  keeper_.on_replayed(transactions, payload_bytes);
  serving_.on_mode();
}

void Replica::on_healing_failed(const Error& error) {
  if (fatal_) std::exchange(fatal_, nullptr)(error);
}

void Replica::on_foreign_data(const Error& error) {
  hear_nobody();
  if (fatal_) std::exchange(fatal_, nullptr)(error);
}

void Replica::on_outdated_disk(const Error& error) {
  hear_nobody();
  roster_.mark_outdated([this, error] { on_foreign_data(error); });
}

void Replica::copy_state(std::move_only_function<void(Result<std::unique_ptr<StateCopy>>)> done) {
  if (!mode_.is_witness()) return copies_.begin(std::move(done));
  world_.executor.post([done = std::move(done)]() mutable {
    done(fail(ErrorKind::unsupported, "this replica is a witness and stores no data to back up"));
  });
}

Result<> Replica::change_members(WantedMembers wanted) {
  if (!requests_.leads()) return fail(ErrorKind::unavailable, "this replica is not the master");
  if (auto taken = reconfiguration_.want(std::move(wanted), now()); !taken) return taken;
  turns_.end_soon();
  return {};
}

}  // namespace conclave::replica
