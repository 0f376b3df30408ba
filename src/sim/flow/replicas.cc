#include "sim/flow/replicas.h"

#include <fmt/format.h>
#include <optional>
#include <utility>

#include "frontend/chubby/settings.h"
#include "frontend/zookeeper/settings.h"
#include "replica/replica.h"
#include "sim/cluster/process.h"
#include "sim/flow/setting.h"

namespace conclave::sim::flow {
namespace {

constexpr uint16_t kPeerPort = 2888;
constexpr uint16_t kClientPort = 2181;
constexpr uint16_t kLockPort = 2190;

}  // namespace

// Observes one life of one replica.
class Replicas::Observer final : public replica::ReplicaObserver {
 public:
  Observer(Replicas& replicas, replica::Replica& replica) : replicas_(replicas), replica_(replica) {}

  void on_applied(const state::Applied& applied) override {
    if (applied.zxid <= replicas_.applied_) return;
    replicas_.applied_ = applied.zxid;
    for (const state::NodeEvent& event : applied.events) {
      if (event.kind != state::NodeEventKind::data_changed || event.path != kFlowPath) continue;
      replicas_.listener_.on_record(replica_.state().get(event.path, state::super_identities())->data);
    }
  }
  void on_mastership(std::optional<Epoch> /*epoch*/) override {}
  void on_state_replaced() override {}
  void on_serving_changed(bool /*serving*/) override {}

 private:
  Replicas& replicas_;
  replica::Replica& replica_;
};

Replicas::Replicas(World& world, uint32_t count, Listener listener) : world_(world), listener_(std::move(listener)) {
  for (uint32_t host = 1; host <= count; ++host) hosts_.push_back(host);
  for (const uint32_t host : hosts_) start(host);
}

Replicas::~Replicas() = default;

std::vector<env::Address> Replicas::addresses() const {
  std::vector<env::Address> out;
  out.reserve(hosts_.size());
  for (const uint32_t host : hosts_) out.push_back(World::address(host, kLockPort));
  return out;
}

void Replicas::start(uint32_t host) {
  replica::Options options{.cell = CellId(1)};
  options.consensus.self = ReplicaId(static_cast<uint8_t>(host));
  // Slow timers keep the cell cheap to simulate.
  options.consensus.tick = Duration::millis(50);
  options.consensus.heartbeat = Duration::millis(150);
  options.consensus.promise = Duration::millis(500);
  options.consensus.election_timeout_min = Duration::millis(750);
  options.consensus.election_timeout_max = Duration::millis(1500);
  options.journal_segment_bytes = 256 << 10;
  for (const uint32_t other : hosts_) {
    const ReplicaId id(static_cast<uint8_t>(other));
    const auto port = [&](uint16_t number) { return state::HostPort{World::address(other, number).host, number}; };
    options.consensus.members.push_back({.id = id});
    options.addresses[id] = {
        .peers = {port(kPeerPort)}, .client = port(kClientPort), .front_ends = {{kLockService, port(kLockPort)}}};
  }
  frontend::zookeeper::Settings clients;
  clients.listen = {World::address(host, kClientPort)};
  const frontend::chubby::Settings locks{.listen = {World::address(host, kLockPort)}, .lease = kLease};
  world_.host(host).boot([=, this](const env::World& env) {
    const auto observe = [&](replica::Replica& replica) {
      observers_.push_back(std::make_unique<Observer>(*this, replica));
      replica.add_observer(observers_.back().get());
    };
    const auto exited = [this, host](const Error& error) {
      listener_.on_exit(fmt::format("replica {} has exited: {}", host, error.message));
    };
    return std::make_shared<ReplicaProcess>(env, options, clients, locks, observe, exited);
  });
}

}  // namespace conclave::sim::flow
