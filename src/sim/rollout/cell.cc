#include "sim/rollout/cell.h"

#include <utility>

#include "client/chubby/client.h"
#include "client/rollout/nodes.h"
#include "frontend/chubby/settings.h"
#include "frontend/zookeeper/settings.h"
#include "replica/replica.h"
#include "sim/cluster/process.h"

namespace conclave::sim::rollout {
namespace {

constexpr uint16_t kPeerPort = 2888;
constexpr uint16_t kClientPort = 2181;
constexpr uint16_t kLockPort = 2190;

}  // namespace

chubby::Options client_options() {
  chubby::Options options{.connect_timeout = Duration::millis(500), .grace = kLease, .idle_end = Duration()};
  for (uint32_t host = 1; host <= kReplicas; ++host) options.replicas.push_back(World::address(host, kLockPort));
  return options;
}

// Observes one life of one replica.
class Cell::Watcher final : public replica::ReplicaObserver {
 public:
  Watcher(Cell& cell, uint32_t host, replica::Replica& replica) : cell_(cell), host_(host), replica_(replica) {}

  void on_applied(const state::Applied& applied) override {
    if (applied.zxid <= cell_.applied_) return;
    cell_.applied_ = applied.zxid;
    for (const state::NodeEvent& event : applied.events) {
      if (event.kind != state::NodeEventKind::data_changed || !event.path.ends_with("/current")) continue;
      const auto target = shipped::parse_target(replica_.state().get(event.path, state::super_identities())->data);
      cell_.on_target_(*target);
      cell_.record_.target = *target;
    }
  }
  void on_mastership(std::optional<Epoch> epoch) override {
    if (epoch) cell_.master_ = host_;
  }
  void on_state_replaced() override {}
  void on_serving_changed(bool /*serving*/) override {}

 private:
  Cell& cell_;
  const uint32_t host_;
  replica::Replica& replica_;
};

Cell::Cell(Record& record, consensus::EngineKind engine, std::function<void(const shipped::Target&)> on_target)
    : record_(record), on_target_(std::move(on_target)) {
  for (uint32_t host = 1; host <= kReplicas; ++host) start(host, engine);
}

Cell::~Cell() = default;

void Cell::start(uint32_t host, consensus::EngineKind engine) {
  replica::Options options{.cell = CellId(1), .engine = engine};
  options.consensus.self = ReplicaId(static_cast<uint8_t>(host));
  // A trial lasts minutes, in which the cell is mostly idle. Slow timers keep that cheap.
  options.consensus.tick = Duration::millis(100);
  options.consensus.heartbeat = Duration::millis(300);
  options.consensus.promise = Duration::millis(800);
  options.consensus.election_timeout_min = Duration::millis(1000);
  options.consensus.election_timeout_max = Duration::millis(2000);
  options.journal_segment_bytes = 256 << 10;
  for (uint32_t other = 1; other <= kReplicas; ++other) {
    const ReplicaId id(static_cast<uint8_t>(other));
    const auto port = [&](uint16_t number) { return state::HostPort{World::address(other, number).host, number}; };
    options.consensus.members.push_back({.id = id});
    options.addresses[id] = {
        .peers = {port(kPeerPort)}, .client = port(kClientPort), .front_ends = {{kLockService, port(kLockPort)}}};
  }
  frontend::zookeeper::Settings clients;
  clients.listen = {World::address(host, kClientPort)};
  const frontend::chubby::Settings locks{
      .listen = {World::address(host, kLockPort)}, .lease = kLease, .unopened_grace = kLease * 2};
  record_.world.host(host).boot([=, this](const env::World& env) {
    const auto watch = [&](replica::Replica& replica) {
      watchers_.push_back(std::make_unique<Watcher>(*this, host, replica));
      replica.add_observer(watchers_.back().get());
    };
    const auto exited = [this, host](const Error& error) {
      record_.violate("stops", fmt::format("replica {} has exited: {}", host, error.message));
    };
    return std::make_shared<ReplicaProcess>(env, options, clients, locks, watch, exited);
  });
}

void Cell::put(const std::string& name, const std::optional<Bytes>& contents) {
  using chubby::Outcome;
  const env::World env = record_.world.client(0).env();
  for (int attempt = 0; attempt < 100; ++attempt) {
    chubby::Client client(env.clock, env.executor, env.network, env.entropy, client_options());
    std::optional<bool> succeeded;
    const auto finish = [&](const auto& outcome) {
      client.end(Duration::seconds(1), [&succeeded, good = outcome.has_value()] { succeeded = good; });
    };
    const auto change = [&](const Outcome<chubby::Opened>& opened) {
      if (!opened) return finish(opened);
      if (!contents) return void(client.remove(opened->handle, finish));
      client.set_contents(opened->handle, *contents, std::nullopt, finish);
    };
    client.open(kDirectory, {.creation = chubby::Creation::if_missing, .directory = true},
                [&](const Outcome<chubby::Opened>& /*directory*/) {
                  client.open(shipped::node_in(kDirectory, name),
                              {.mode = {.write = true}, .creation = chubby::Creation::if_missing}, change);
                });
    record_.world.run_until([&] { return succeeded.has_value(); }, Duration::seconds(60));
    if (succeeded.value_or(false)) return;
  }
  record_.violate("stops", "the operator cannot write " + name);
}

}  // namespace conclave::sim::rollout
