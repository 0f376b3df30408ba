#include "sim/group/cell.h"

#include <optional>

#include "frontend/chubby/settings.h"
#include "frontend/zookeeper/settings.h"
#include "group/record.h"
#include "replica/replica.h"
#include "sim/cluster/process.h"

namespace conclave::sim::group {
namespace {

constexpr uint16_t kPeerPort = 2888;
constexpr uint16_t kClientPort = 2181;
constexpr uint16_t kLockPort = 2190;

}  // namespace

class Cell::Watcher final : public replica::ReplicaObserver {
 public:
  Watcher(replica::Replica& replica, Rules& rules) : replica_(replica), rules_(rules) { look(); }

  void on_applied(const state::Applied& applied) override {
    if (!applied.events.empty()) look();
  }
  void on_mastership(std::optional<Epoch> /*epoch*/) override {}
  void on_state_replaced() override { look(); }
  void on_serving_changed(bool /*serving*/) override {}

 private:
  // After a restart the replica applies old writes again.
  void look() {
    const auto file = replica_.state().get(kPath, state::super_identities());
    if (!file) return;
    const auto view = conclave::group::parse_view(file->data);
    if (!view) return rules_.violated("views", "the file holds no view: {}", view.error().message);
    rules_.in_file(*view);
  }

  replica::Replica& replica_;
  Rules& rules_;
};

Cell::Cell(World& world, Rules& rules) {
  const ReplicaId id(kHost);
  const auto port = [](uint16_t number) { return state::HostPort{World::address(kHost, number).host, number}; };
  replica::Options options{.cell = CellId(1)};
  options.consensus.self = id;
  options.consensus.members.push_back({.id = id});
  options.journal_segment_bytes = 256 << 10;
  options.addresses[id] = {
      .peers = {port(kPeerPort)}, .client = port(kClientPort), .front_ends = {{kLockService, port(kLockPort)}}};
  frontend::zookeeper::Settings clients;
  clients.listen = {World::address(kHost, kClientPort)};
  const frontend::chubby::Settings locks{.listen = {World::address(kHost, kLockPort)},
                                         .cell = "cell",
                                         .lease = kLease,
                                         .offer = Duration::seconds(1),
                                         .unopened_grace = kLease};
  world.host(kHost).boot([=, this, &rules](const env::World& env) {
    const auto watch = [&](replica::Replica& replica) {
      watchers_.push_back(std::make_unique<Watcher>(replica, rules));
      replica.add_observer(watchers_.back().get());
    };
    const auto exited = [&rules](const Error& error) {
      rules.violated("live", "the replica exits: {}", error.message);
    };
    return std::make_shared<ReplicaProcess>(env, options, clients, locks, watch, exited);
  });
}

Cell::~Cell() = default;

chubby::Options Cell::client_options() {
  return {.replicas = {World::address(kHost, kLockPort)}, .grace = kLease, .first_contact = kLease};
}

}  // namespace conclave::sim::group
