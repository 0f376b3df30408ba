#include "sim/cluster/cell.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "frontend/chubby/settings.h"
#include "frontend/zookeeper/settings.h"
#include "replica/replica.h"
#include "security/tenants/tenants.h"
#include "sim/cluster/checks/bounds.h"
#include "sim/cluster/checks/state_seat.h"
#include "sim/cluster/clients/client_program.h"
#include "sim/cluster/foreign_disk.h"
#include "sim/cluster/keys/crowd.h"
#include "sim/cluster/process.h"
#include "sim/cluster/tenant_checks.h"
#include "storage/identity.h"

namespace conclave::sim {
namespace {

constexpr CellId kCell{0xC0C1A7E};
constexpr Duration kStopPatience = Duration::seconds(2);

std::vector<ReplicaId> replicas_of(const Plan& plan, uint8_t before) {
  std::vector<ReplicaId> ids;
  for (int64_t number = 1; number <= plan.replicas + plan.observers + plan.spares; ++number) {
    ids.emplace_back(static_cast<uint8_t>(before + number));
  }
  return ids;
}

// `before`: how many replicas of the cell have lower numbers.
bool is_witness_at(const Plan& plan, int64_t before) {
  if (before < plan.replicas) return before >= plan.replicas - plan.witnesses;
  return before >= plan.replicas + plan.observers + plan.spares - plan.spare_witnesses;
}

// The first of these replicas.
std::vector<consensus::Member> founders_of(const Plan& plan, const std::vector<ReplicaId>& replicas) {
  std::vector<consensus::Member> members;
  for (const ReplicaId id : replicas) {
    const auto before = static_cast<int64_t>(members.size());
    if (before == plan.replicas + plan.observers) break;
    const bool voter = before < plan.replicas;
    const bool known = voter || plan.founded;  // those that do not vote are not waited for
    members.push_back({.id = id,
                       .voter = voter,
                       .disk = consensus::DiskId(known ? id.value : 0),
                       .witness = is_witness_at(plan, before)});
  }
  return members;
}

constexpr uint32_t kDatagramLossPerMillion = 100'000;
constexpr uint32_t kDatagramDuplicatePerMillion = 100'000;

WorldOptions world_options(const Plan& plan) {
  WorldOptions options;
  options.link.latency_min = plan.latency_min;
  options.link.latency_max = plan.latency_max;
  if (plan.has_lock_service()) {
    options.link.datagram_loss_per_million = kDatagramLossPerMillion;
    options.link.datagram_duplicate_per_million = kDatagramDuplicatePerMillion;
  }
  options.disk.sync_time_max = plan.sync_time_max;
  options.disk.survive_percent = static_cast<uint32_t>(plan.survive_percent);
  return options;
}

std::vector<env::Address> addresses_of(const std::vector<ReplicaId>& replicas, uint16_t port) {
  std::vector<env::Address> addresses;
  addresses.reserve(replicas.size());
  for (const ReplicaId id : replicas) addresses.push_back(World::address(id.value, port));
  return addresses;
}

void put_in_empty_disk(Disk& disk) {
  disk.wipe();
  disk.release();
  disk.clear_faults();
  disk.options().capacity_bytes = DiskOptions().capacity_bytes;
}

// By a clock as slow as is allowed for.
Duration patience_of(const Plan& plan) {
  const int64_t us = plan.election_timeout_max.us;
  return Duration::micros(us + us * plan.clock_drift_ppm / 1'000'000 + 1000);
}

}  // namespace

Cell::Cell(const Plan& plan, Findings& findings, const Heritage& heritage)
    : plan_(plan),
      findings_(findings),
      id_(heritage.world == nullptr ? kCell : heritage.cell),
      first_client_(heritage.first_client),
      own_world_(heritage.world == nullptr
                     ? std::make_unique<World>(static_cast<uint64_t>(plan.seed), world_options(plan))
                     : nullptr),
      world_(heritage.world == nullptr ? *own_world_ : *heritage.world),
      ids_(replicas_of(plan, heritage.replicas_before)),
      founders_(founders_of(plan, ids_)),
      log_(world_.scheduler(), findings),
      engine_checks_(
          founders_, findings, [this](const consensus::Entry& entry) { on_committed(entry); },
          [this] { return world_.scheduler().now(); }, patience_of(plan),
          [this](ReplicaId id) { return up(id) ? at(id).figures().engine.distance : Duration{0}; },
          consensus::copies_a_log(static_cast<consensus::EngineKind>(plan.engine)), plan.tick),
      state_checks_(log_, findings),
      recorder_(world_.scheduler(), [this](Zxid zxid) { engine_checks_.note_acknowledged(log_.index_of(zxid)); }),
      crowd_(world_, plan, addresses_of(ids_, kLockPort), addresses_of(ids_, kClientPort), first_client_ + clients(),
             findings, recorder_),
      own_key_crowd_(plan.key_clients > 0 && heritage.key_crowd == nullptr
                         ? std::make_unique<KeyCrowd>(world_, plan, ids_, findings)
                         : nullptr),
      key_crowd_(own_key_crowd_ != nullptr ? own_key_crowd_.get() : heritage.key_crowd) {
  for (const ReplicaId id : ids_) world_.host(id);
  for (uint32_t number = 0; number < clients(); ++number) client_host(number);
  if (heritage.log == nullptr) return;
  log_.begin_with(*heritage.log);
  engine_checks_.begin_at(heritage.snapshot);
}

Cell::~Cell() {
  // Processes go while all that they refer to is still there: they are destroyed with the events that would do it.
  for (const ReplicaId id : ids_) world_.host(id).crash(Crash::kill);
  for (uint32_t number = 0; number < clients() + crowd_.hosts(); ++number) client_host(number).crash(Crash::kill);
  if (key_crowd_ != nullptr) key_crowd_->kill_clients();
  world_.scheduler().clear();
}

void Cell::on_committed(const consensus::Entry& entry) {
  const Zxid before = log_.last();
  log_.committed(entry);
  if (key_crowd_ != nullptr && log_.last() != before) key_crowd_->committed(entry);
}

bool Cell::up(ReplicaId id) {
  return running(id) && process(id).replica() != nullptr;
}

bool Cell::is_witness(ReplicaId id) const {
  return is_witness_at(plan_, id.value - ids_.front().value);
}

replica::Replica& Cell::at(ReplicaId id) {
  return *process(id).replica();
}

const frontend::zookeeper::Server& Cell::front_end(ReplicaId id) {
  return *process(id).front_end();
}

const frontend::chubby::Server* Cell::lock_service(ReplicaId id) {
  return process(id).lock_service();
}

ReplicaProcess& Cell::process(ReplicaId id) {
  return world_.host(id).process<ReplicaProcess>();
}

ClientProgram& Cell::client(uint32_t number) {
  return client_host(number).process<ClientProgram>();
}

replica::Options Cell::options_of(ReplicaId id) const {
  replica::Options options{.cell = id_};
  options.engine = static_cast<consensus::EngineKind>(plan_.engine);
  options.consensus.self = id;
  options.consensus.witness = is_witness(id);
  options.witness_log_bytes = static_cast<uint64_t>(plan_.witness_log_bytes);
  options.consensus.members = configured(id);
  if (plan_.founded && id <= founders_.back().id && !disks_lost_.contains(id)) options.founders = founders_;
  options.consensus.tick = plan_.tick;
  options.consensus.heartbeat = plan_.heartbeat;
  options.consensus.promise = plan_.promise;
  options.consensus.election_timeout_min = plan_.election_timeout_min;
  options.consensus.election_timeout_max = plan_.election_timeout_max;
  options.consensus.leases = plan_.leases;
  options.consensus.clock_drift_ppm = plan_.clock_drift_ppm;
  options.serving_grace = plan_.patience;
  options.consensus.learning = static_cast<consensus::Learning>(plan_.learning);
  options.consensus.slots_in_flight_max = static_cast<size_t>(plan_.slots_in_flight_max);
  options.consensus.message_bytes_max = static_cast<size_t>(plan_.message_bytes_max);
  options.transactions_in_flight_max = static_cast<size_t>(plan_.transactions_in_flight_max);
  options.evaluator.closing_bytes_max = static_cast<size_t>(plan_.closing_bytes_max);
  options.evaluator.epoch_counter_high = static_cast<uint32_t>(plan_.epoch_counter_high);
  options.snapshot_entries = static_cast<uint64_t>(plan_.snapshot_entries);
  options.snapshot_slice_bytes = static_cast<size_t>(plan_.snapshot_slice_bytes);
  options.entries_kept_in_memory = static_cast<uint64_t>(plan_.entries_kept_in_memory);
  options.snapshot_share_percent = static_cast<uint64_t>(plan_.snapshot_share_percent);
  options.log_bytes_in_memory = static_cast<uint64_t>(plan_.log_bytes_in_memory);
  options.snapshots_kept = static_cast<size_t>(plan_.snapshots_kept);
  options.journal_segment_bytes = static_cast<uint64_t>(plan_.journal_segment_bytes);
  options.history = {.age_max = plan_.history_age_max,
                     .age_min = plan_.history_age_min,
                     .bytes_max = static_cast<uint64_t>(plan_.history_bytes)};
  if (plan_.documents_cold_after > Duration{0}) {
    options.packing = {.cold_after = plan_.documents_cold_after,
                       .backlog_bytes_max = 8 << 10,
                       .sample_bytes = 2 << 10,
                       .dictionary_life = Duration::seconds(2)};
  }
  options.lease_checkpoint_interval = plan_.lease_checkpoints;
  options.transactions_per_entry_max = static_cast<size_t>(plan_.transactions_per_entry_max);
  options.finalizes_new_cell =
      plan_.transactions_per_entry_max > 1 || plan_.lease_checkpoints > Duration{0} || plan_.repair_after > Duration{0};
  if (!plan_.health_checks && !plan_.readiness_checks) options.disk_check_interval = Duration{0};
  options.digests.patience = Duration::seconds(10);
  options.digests.heals_window = Duration::seconds(20);
  for (const ReplicaId member : ids_) {
    const auto at = [&](uint16_t port) { return state::HostPort{World::address(member.value, port).host, port}; };
    options.addresses[member] = {
        .peers = {at(2888)}, .client = at(kClientPort), .front_ends = {{kLockService, at(kLockPort)}}};
  }
  return options;
}

// Who starts with a new disk is configured as docs/operate/membership.md wants it: the present members and itself.
std::vector<consensus::Member> Cell::configured(ReplicaId id) const {
  if (!disks_lost_.contains(id)) return founders_;
  std::vector<consensus::Member> members = membership().members;
  if (membership().find(id) == nullptr) {
    members.insert(std::ranges::upper_bound(members, id, {}, &consensus::Member::id),
                   {.id = id, .witness = is_witness(id)});
  }
  return members;
}

void Cell::start(ReplicaId id) {
  exits_.erase(id);
  Host& host = world_.host(id);
  if (const auto own = own_disks_.extract(id); !own.empty()) {
    host.crash(Crash::power_cut);
    host.disk().restore(own.mapped());
  }
  if (started_.insert(id).second) {
    host.boot([this, id](const env::World& env) { return boot(id, env); });
  } else {
    host.restart();
  }
}

void Cell::start_on_foreign_disk(ReplicaId id) {
  Host& host = world_.host(id);
  host.crash(Crash::power_cut);
  own_disks_[id] = host.disk().image();
  put_in_empty_disk(host.disk());
  host.restart();
}

std::shared_ptr<ReplicaProcess> Cell::boot_on_foreign_disk(ReplicaId id, const env::World& env) {
  make_foreign_disk(env, options_of(id), ids_);
  frontend::zookeeper::Settings settings;
  settings.listen = {World::address(id.value, kClientPort)};
  foreign_watches_.push_back(std::make_unique<ForeignWatch>(id, findings_));
  return std::make_shared<ReplicaProcess>(
      env, options_of(id), std::move(settings), std::nullopt,
      [watch = foreign_watches_.back().get()](replica::Replica& replica) { replica.add_observer(watch); },
      [&host = world_.host(id), life = world_.host(id).lives()](const Error& /*error*/) {
        if (host.lives() == life) host.crash(Crash::kill);
      });
}

std::shared_ptr<ReplicaProcess> Cell::boot(ReplicaId id, const env::World& env) {
  if (own_disks_.contains(id)) return boot_on_foreign_disk(id, env);
  ++recoveries_;
  if (world_.host(id).disk().files().empty() && named_.insert(disk_of(id)).second) name_disk(id, env);
  replica::Options options = options_of(id);
  set_bounds(plan_, env, &options);
  options.engine_observer = engine_checks_.begin_life(id);
  const auto add_observer = [&](replica::EngineObserver& observer) {
    engine_observers_.push_back(std::make_unique<TwoEngineObservers>(*options.engine_observer, observer));
    options.engine_observer = engine_observers_.back().get();
  };
  if (make_engine_observer_) add_observer(make_engine_observer_(id));
  if (observer_ != nullptr) add_observer(observer_->begin_life(id));
  frontend::zookeeper::Settings settings;
  settings.listen = {World::address(id.value, kClientPort)};
  settings.read_only_mode_enabled = plan_.read_only_percent > 0;
  std::optional<frontend::chubby::Settings> lock_service;
  if (plan_.has_lock_service()) {
    lock_service = frontend::chubby::Settings{.listen = {World::address(id.value, kLockPort)}};
    lock_service->lease = plan_.lock_lease;
    lock_service->limits.buffers.request_bytes_max = static_cast<size_t>(plan_.lock_request_bytes);
    lock_service->proxies = crowd_.proxies().principals();
    lock_service->offer = Duration::seconds(1);
    lock_service->unopened_grace = plan_.lock_lease * 4;
  }
  const auto tenants = tenants_of(plan_);
  settings.tenants = tenants;
  if (lock_service) lock_service->tenants = tenants;
  seats_.push_back(state_checks_.watch(id));
  auto made = std::make_shared<ReplicaProcess>(
      env, std::move(options), std::move(settings), std::move(lock_service),
      [this, id, tenants, seat = seats_.back().get()](replica::Replica& replica) {
        if (tenants != nullptr) replica.limit_subtrees(tenants->subtree_limits());
        seat->attach(replica);
        replica.add_observer(seat);
        if (observer_ != nullptr) replica.add_observer(&observer_->recovered(id, replica));
      },
      [this, id, life = world_.host(id).lives()](const Error& error) { on_exit(id, life, error); });
  if (key_crowd_ != nullptr && made->replica() != nullptr && !is_witness(id)) {
    made->keep(key_crowd_->serve(env, *made->replica()));
  }
  return made;
}

consensus::DiskId Cell::disk_of(ReplicaId id) const {
  const auto lost = disks_lost_.find(id);
  return consensus::DiskId(id.value + (lost == disks_lost_.end() ? 0 : lost->second << 8));
}

bool Cell::has_vote(ReplicaId id, const consensus::Membership& membership) const {
  if (!membership.is_voter(id)) return false;
  const consensus::Member* member = membership.find(id);
  // Of those that are leaving the disks are not listed.
  return member == nullptr ? !disks_lost_.contains(id) : member->disk == disk_of(id);
}

void Cell::lose_disk(ReplicaId id) {
  world_.host(id).crash(Crash::power_cut);
  put_in_empty_disk(world_.host(id).disk());
  engine_checks_.note_set_back(id);
  ++disks_lost_[id];
}

// Disks have names that checks and nemesis know.
void Cell::name_disk(ReplicaId id, const env::World& env) {
  const bool done = env.journal_files.make_directory(storage::kJournalDirectory).has_value() &&
                    storage::save_identity(
                        env.journal_files, storage::kJournalDirectory,
                        {.cell = id_, .replica = id, .disk = disk_of(id), .founders = {}, .witness = is_witness(id)})
                        .has_value();
  CONCLAVE_ASSERT(done);
}

void Cell::on_exit(ReplicaId id, uint64_t life, const Error& error) {
  if (!running(id) || world_.host(id).lives() != life) return;
  exits_[id] = {.error = error, .at_start = process(id).refused().has_value()};
  world_.trace().record(world_.now(), "exit", id.value, static_cast<uint64_t>(error.kind));
  world_.host(id).crash(Crash::kill);
  if (on_exit_) on_exit_(id);
}

void Cell::start_all() {
  for (const ReplicaId id : ids_) {
    if (!running(id)) start(id);
  }
}

std::optional<ReplicaId> Cell::master() {
  std::optional<ReplicaId> found;
  uint64_t round = 0;
  for (const ReplicaId id : ids_) {
    if (!up(id)) continue;
    const consensus::RoleChange& role = at(id).role();
    if (role.role == consensus::Role::master && role.ballot.round > round) {
      found = id;
      round = role.ballot.round;
    }
  }
  return found;
}

void Cell::stop_gracefully(ReplicaId id, Task then) {
  at(id).stop(kStopPatience, [this, id, life = world_.host(id).lives(), then = std::move(then)] mutable {
    if (!running(id) || world_.host(id).lives() != life) return;
    world_.host(id).crash(Crash::kill);
    then();
  });
}

std::optional<Cell::Exit> Cell::exited(ReplicaId id) const {
  const auto found = exits_.find(id);
  return found == exits_.end() ? std::nullopt : std::optional(found->second);
}

void Cell::start_client(uint32_t number) {
  Host& host = client_host(number);
  if (host.lives() > 0) return host.restart();
  host.boot([this, &host, number](const env::World& env) {
    return std::make_shared<ClientProgram>(env, plan_, addresses_of(ids_, kClientPort), first_client_ + number,
                                           host.lives(), recorder_, world_.scheduler());
  });
}

}  // namespace conclave::sim
