#include "sim/spread/machines.h"

#include <fmt/format.h>

#include "base/checksum.h"
#include "frontend/chubby/settings.h"
#include "frontend/zookeeper/settings.h"
#include "replica/replica.h"
#include "sim/cluster/process.h"

namespace conclave::sim::spread {
namespace {

constexpr uint16_t kPeerPort = 2888;
constexpr uint16_t kClientPort = 2181;
constexpr uint16_t kLockPort = 2190;

}  // namespace

// Of one life of one replica.
class Machines::Watcher final : public replica::ReplicaObserver {
 public:
  Watcher(Machines& machines, size_t cell, replica::Replica& replica)
      : machines_(machines), cell_(cell), replica_(replica) {}

  void on_applied(const state::Applied& applied) override {
    if (applied.zxid <= machines_.applied_[cell_]) return;
    machines_.applied_[cell_] = applied.zxid;
    for (const state::NodeEvent& event : applied.events) {
      if (event.kind == state::NodeEventKind::created) check_place(event.path);
      if (event.kind != state::NodeEventKind::created && event.kind != state::NodeEventKind::data_changed) continue;
      machines_.rules_.applied(replica_.state().get(event.path, state::super_identities())->data);
    }
  }
  void on_mastership(std::optional<Epoch> epoch) override { machines_.masterships_ += epoch ? 1 : 0; }
  void on_state_replaced() override {}
  void on_serving_changed(bool /*serving*/) override {
    if (!replica_.healing()) return;
    const replica::DigestStatus digests = replica_.status().digests;
    if (digests.verdict != replica::DigestStatus::Verdict::healing) return;  // it loads a snapshot
    machines_.rules_.broken("digests", "a replica heals: " + digests.why);
  }

 private:
  // As docs/internals/formats/spread.md says, not by the library's code.
  void check_place(std::string_view path) {
    constexpr size_t kPartBytes = std::string_view("/.spread/0123456789abcdef/").size();
    const bool in_part = path.starts_with("/.spread/") && path.size() > kPartBytes;
    if (path.starts_with("/jobs/") || (in_part && xxh3_64(path.substr(kPartBytes)) % machines_.cells() != cell_)) {
      machines_.rules_.broken("names", fmt::format("{} was made in cell {}", path, machines_.list_[cell_].name));
    }
  }

  Machines& machines_;
  const size_t cell_;
  replica::Replica& replica_;
};

Machines::Machines(World& world, size_t cells, consensus::EngineKind engine, bool witnesses, Rules& rules)
    : world_(world), witnesses_(witnesses), rules_(rules), applied_(cells) {
  for (size_t cell = 0; cell < cells; ++cell) {
    list_.push_back({.name = std::string(1, static_cast<char>('a' + cell)), .replicas = {}});
    for (size_t machine = 0; machine < kMachines; ++machine) {
      list_.back().replicas.push_back(World::address(host_of(cell, machine), kLockPort));
      start(cell, machine, engine);
    }
  }
}

Machines::~Machines() {
  for (uint32_t host = 1; host <= cells() * kMachines; ++host) world_.host(host).crash(Crash::kill);
}

void Machines::start(size_t cell, size_t machine, consensus::EngineKind engine) {
  const uint32_t host = host_of(cell, machine);
  replica::Options options{.cell = CellId(cell + 1), .engine = engine};
  options.consensus.self = ReplicaId(static_cast<uint8_t>(host));
  // Half as many events as with the defaults.
  options.consensus.tick = Duration::millis(20);
  options.consensus.heartbeat = Duration::millis(60);
  options.consensus.promise = Duration::millis(200);
  options.consensus.election_timeout_min = Duration::millis(300);
  options.consensus.election_timeout_max = Duration::millis(600);
  options.journal_segment_bytes = 256 << 10;
  options.rank = kMachines - (machine + kMachines - preferred(cell)) % kMachines;
  options.rank_wait = Duration::millis(300);
  for (size_t other = 0; other < kMachines; ++other) {
    const ReplicaId id(static_cast<uint8_t>(host_of(cell, other)));
    const auto port = [&](uint16_t number) { return state::HostPort{World::address(id.value, number).host, number}; };
    const bool witness = witnesses_ && (other + 1) % kMachines == preferred(cell);
    if (other == machine) options.consensus.witness = witness;
    options.consensus.members.push_back({.id = id, .witness = witness});
    options.addresses[id] = {
        .peers = {port(kPeerPort)}, .client = port(kClientPort), .front_ends = {{kLockService, port(kLockPort)}}};
  }
  frontend::zookeeper::Settings clients;
  clients.listen = {World::address(host, kClientPort)};
  const frontend::chubby::Settings locks{.listen = {World::address(host, kLockPort)},
                                         .cell = list_[cell].name,
                                         .lease = kLease,
                                         .offer = Duration::seconds(1),
                                         .unopened_grace = kLease * 4};
  world_.host(host).boot([=, this](const env::World& env) {
    const auto watch = [&](replica::Replica& replica) {
      watchers_.push_back(std::make_unique<Watcher>(*this, cell, replica));
      replica.add_observer(watchers_.back().get());
    };
    const auto exited = [this, host](const Error& error) {
      rules_.broken("liveness", fmt::format("replica {} has ended by itself: {}", host, error.message));
    };
    return std::make_shared<ReplicaProcess>(env, options, clients, locks, watch, exited);
  });
}

replica::Replica* Machines::at(size_t cell, size_t machine) {
  Host& host = world_.host(host_of(cell, machine));
  return host.running() ? host.process<ReplicaProcess>().replica() : nullptr;
}

std::optional<size_t> Machines::master(size_t cell) {
  for (size_t machine = 0; machine < kMachines; ++machine) {
    const replica::Replica* const replica = at(cell, machine);
    if (replica != nullptr && replica->role().role == consensus::Role::master) return machine;
  }
  return std::nullopt;
}

std::optional<std::vector<std::string>> Machines::children(size_t cell, const std::string& directory) {
  const std::optional<size_t> machine = master(cell);
  if (!machine) return std::nullopt;
  const auto names = at(cell, *machine)->state().children(directory, state::super_identities());
  return names ? std::vector<std::string>(names->begin(), names->end()) : std::vector<std::string>();
}

}  // namespace conclave::sim::spread
