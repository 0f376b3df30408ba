#include "sim/cluster/keys/crowd.h"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "base/overloaded.h"
#include "env/jobs.h"
#include "frontend/etcd/server.h"
#include "replica/replica.h"
#include "sim/cluster/findings.h"
#include "sim/cluster/keys/client.h"
#include "sim/world/world.h"
#include "state/keys/keyspace.h"
#include "state/service/service.h"
#include "state/txn/batch.h"
#include "state/txn/transaction.h"

namespace conclave::sim {
namespace {

constexpr uint16_t kEtcdPort = 2379;
constexpr uint32_t kFirstKeyClient = 50'000;  // behind the clients of all incarnations

// Nothing: the checker does not need it.
std::optional<check::etcd::Fact> for_checker(const keys::Fact& fact, bool is_automatic) {
  using Fact = std::optional<check::etcd::Fact>;
  const Overloaded operation_of{
      [](const keys::PutFact& put) {
        return keys::Operation{keys::PutRequest{
            .key = Bytes(put.key), .value = Bytes(put.value), .lease = put.lease, .ignore_value = put.keeps_value}};
      },
      [](const keys::Span& span) { return keys::Operation{keys::DeleteRequest{Bytes(span.key), Bytes(span.end)}}; }};
  const Overloaded translate{
      [&](const keys::ChangeFact& change) -> Fact {
        check::etcd::Changed changed{.revision = change.revision};
        for (const auto& write : change.writes) changed.writes.success.push_back(std::visit(operation_of, write));
        return changed;
      },
      [&](const keys::CompactRequest& compact) -> Fact {
        return check::etcd::Compacted{compact.revision, is_automatic};
      },
      [](const keys::GrantRequest& grant) -> Fact {
        return check::etcd::Granted{grant.lease, Duration::seconds(grant.ttl_seconds)};
      },
      [](const keys::LeaseEndFact& end) -> Fact { return check::etcd::Ended{end.lease, end.revision}; },
      [](const keys::ImportRequest& import) -> Fact { return check::etcd::Imported{import.revision, import.kvs}; },
      [](const keys::RestoreRequest& next) -> Fact { return check::etcd::Continued{next.revision}; },
      [](const keys::UsersChange& change) -> Fact { return check::etcd::UsersChanged{change.kind}; },
      [](const auto&) -> Fact { return std::nullopt; }};
  return std::visit(translate, fact);
}

check::etcd::Held held_in(const state::Service& service) {
  const keys::Keyspace& keyspace = service.keyspace();
  check::etcd::Held held{.zxid = service.last_zxid(), .revision = keyspace.revision(), .mark = keyspace.compacted()};
  keyspace.for_each(keys::kEverything, {}, [&](const keys::Version& version) {
    held.kvs.push_back(keyspace.copy_of(version));
    return true;
  });
  for (const auto& [id, lease] : keyspace.leases()) {
    std::vector<Bytes>& names = held.leases[id];
    for (const keys::Key* const key : lease.keys) names.emplace_back(key->name());
  }
  return held;
}

}  // namespace

class KeyCrowd::Impl {
 public:
  // Of the last life in which a replica had the front end.
  struct Served {
    uint64_t life = 0;
    const replica::Replica* replica = nullptr;
    const frontend::etcd::Server* server = nullptr;
  };

  Impl(World& its_world, const Plan& its_plan, Findings& first) : findings(&first), plan(its_plan), world(its_world) {}

  // Between the slices of a large fact or of a snapshot, only what clients read is checked.
  void check_state(const replica::Replica& replica) {
    if (replica.healing() || replica.state().keyspace().is_applying()) return;
    checker.check_state(replica.id(), held_in(replica.state()));
  }
  bool runs(ReplicaId id) { return world.host(id).running() && world.host(id).lives() == served.at(id).life; }

  uint32_t clients() const { return static_cast<uint32_t>(plan.key_clients); }
  Host& host(uint32_t number) { return world.client(kFirstKeyClient + number); }
  etcd::Client& client(uint32_t number) { return host(number).process<etcd::Client>(); }

  Findings* findings;
  const Plan& plan;
  World& world;
  const check::etcd::Checker::Complain complain = [this](std::string what) {
    findings->add("keys", fmt::format("{} ms: {}", (world.now() - Instant{0}).ms(), what));
  };
  check::etcd::Checker checker{{.drift_ppm = plan.clock_drift_ppm, .history_age_min = plan.history_age_min}, complain};
  etcd::Client::Stage stage{plan, world.scheduler(), checker, complain, {}};
  std::map<ReplicaId, Served> served;
  ptrdiff_t turn = 0;  // of the replica whose state is looked at next
  Epoch epoch;
  Instant calm_since;
  bool have_left = false;  // a write that a client had given up may still be done afterwards
};

KeyCrowd::KeyCrowd(World& world, const Plan& plan, const std::vector<ReplicaId>& replicas, Findings& findings)
    : impl_(std::make_unique<Impl>(world, plan, findings)) {
  for (const ReplicaId id : replicas) impl_->stage.servers.push_back(World::address(id.value, kEtcdPort));
}

KeyCrowd::~KeyCrowd() = default;

std::shared_ptr<void> KeyCrowd::serve(const env::World& env, replica::Replica& replica) {
  impl_->check_state(replica);
  const env::Address address = World::address(replica.id().value, kEtcdPort);
  frontend::etcd::Settings settings{.listen = {address}, .url = "http://" + env::to_string(address)};
  settings.request_timeout = Duration::seconds(2);
  settings.progress_interval = Duration::millis(700);
  settings.limits.congested_bytes = static_cast<size_t>(impl_->plan.congested_bytes);
  // Small buffers come with short slices, so that even these few keys are read and sent over several turns.
  if (impl_->plan.work_factor == 0) {
    env.executor.jobs().set_slice(std::min(Duration::micros(1 + impl_->plan.congested_bytes / 500), env::Jobs::kSlice));
  }
  auto server = std::make_shared<frontend::etcd::Server>(
      frontend::etcd::Context{
          env.clock, env.executor, env.entropy, replica, &env.snapshot_worker, {.log_n = 1, .r = 1, .p = 1}},
      std::move(settings));
  const bool listens = server->listen(env.network).has_value();
  CONCLAVE_ASSERT(listens);
  impl_->served[replica.id()] = {impl_->world.host(replica.id()).lives(), &replica, server.get()};
  return server;
}

void KeyCrowd::committed(const consensus::Entry& entry) {
  const auto all = state::decode_transactions(entry.payload.view());
  CONCLAVE_ASSERT(all.has_value());
  for (const state::Transaction& txn : *all) {
    if (std::exchange(impl_->epoch, txn.zxid.epoch()) != txn.zxid.epoch()) impl_->calm_since = impl_->world.now();
    for (const state::FactBody& body : txn.facts) {
      const auto* const of_keys = std::get_if<state::KeysTxn>(&body);
      if (of_keys == nullptr) continue;
      const auto fact = keys::decode_fact(of_keys->encoded);
      if (!fact) return impl_->complain(fmt::format("zxid {:#x} holds no fact (K1)", txn.zxid.value));
      if (auto told = for_checker(*fact, txn.origin.number == 0))
        impl_->checker.committed(txn.zxid, *std::move(told), impl_->world.now());
    }
  }
}

void KeyCrowd::restored(Zxid saved, const state::Service& service) {
  const keys::Keyspace& keyspace = service.keyspace();
  for (uint32_t number = 0; number < impl_->clients(); ++number) impl_->client(number).reconnect(!keyspace.is_open());
  impl_->checker.restored(saved, service.last_zxid(), keyspace.is_open() ? keyspace.revision() : 0, impl_->world.now());
}

void KeyCrowd::start(Findings& findings) {
  impl_->findings = &findings;
  for (uint32_t number = 0; number < impl_->clients(); ++number) {
    if (impl_->host(number).running()) continue;
    impl_->host(number).boot(
        [this, number](const env::World& env) { return std::make_shared<etcd::Client>(env, impl_->stage, number); });
  }
}

void KeyCrowd::observe(bool has_master) {
  if (impl_->served.empty()) return;
  const auto& [id, served] = *std::next(impl_->served.begin(), impl_->turn++ % std::ssize(impl_->served));
  const bool is_due = impl_->plan.bulk_keys == 0 || impl_->turn % 11 == 0;  // large states take long to compare
  if (is_due && impl_->runs(id)) impl_->check_state(*served.replica);
  if (impl_->stage.mood != etcd::Client::Mood::reading || !has_master) impl_->calm_since = impl_->world.now();
  impl_->checker.check_overdue(impl_->calm_since, impl_->world.now());
}

void KeyCrowd::end_faults() {
  impl_->stage.mood = etcd::Client::Mood::steady;
}

std::string KeyCrowd::without_progress_since(Instant from) {
  std::string waiting;
  for (uint32_t number = 0; number < impl_->clients(); ++number) {
    if (impl_->client(number).last_progress() < from) waiting += fmt::format(" {} (etcd)", number);
  }
  return waiting;
}

void KeyCrowd::stop_writing() {
  impl_->stage.mood = etcd::Client::Mood::reading;
}

std::string KeyCrowd::settle() {
  if (impl_->checker.has_leases()) return "  leases of the keyspace are left\n";
  for (uint32_t number = 0; number < impl_->clients() && !impl_->have_left; ++number) {
    if (impl_->client(number).lacks_events()) return fmt::format("  a watch of client {} lacks events (K4)\n", number);
  }
  for (uint32_t number = 0; number < impl_->clients(); ++number) impl_->client(number).leave();
  impl_->have_left = true;
  for (const auto& [id, served] : impl_->served) {
    const auto left = impl_->runs(id) ? served.server->figures() : frontend::etcd::ServerFigures();
    if (left.connections + left.under_way + left.watches == 0) continue;
    return fmt::format("  the etcd v3 API of replica {} has {} connections, {} requests and {} watches\n", id.value,
                       left.connections, left.under_way, left.watches);
  }
  return {};
}

KeyFigures KeyCrowd::take_figures() {
  return std::exchange(impl_->stage.figures, {});
}

void KeyCrowd::kill_clients() {
  for (uint32_t number = 0; number < impl_->clients(); ++number) impl_->host(number).crash(Crash::kill);
}

}  // namespace conclave::sim
