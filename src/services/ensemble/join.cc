#include "services/ensemble/join.h"

#include <cstdlib>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <optional>
#include <signal.h>
#include <unistd.h>
#include <utility>

#include "admin/migrate/core/make_state.h"
#include "base/log.h"
#include "base/server_number.h"
#include "frontend/zookeeper/server.h"
#include "os/network/socket.h"
#include "os/world.h"
#include "process/systemd.h"
#include "server/check/check_places.h"
#include "server/login/part.h"
#include "server/options.h"
#include "server/process/service_manager.h"
#include "server/tls/certificates.h"
#include "server/tls/part.h"
#include "services/ensemble/cell_start.h"
#include "services/ensemble/core/apache_disk.h"
#include "services/ensemble/core/finish/first_state.h"
#include "services/ensemble/core/member.h"
#include "services/ensemble/ensemble_network.h"
#include "services/ensemble/ensemble_release.h"
#include "services/ensemble/readiness.h"
#include "wire/apache/session.h"

namespace conclave::cli {
namespace {

// After the switch to a cell, it keeps what the inherited connections use: their certificates and users.
class EnsembleServer {
 public:
  EnsembleServer(const JoinConfiguration& configuration, process::Process& process, server::ServiceManager& manager)
      : join_(configuration),
        configuration_(configuration.server),
        process_(process),
        world_(process.world()),
        manager_(manager),
        tls_(configuration_.tls, client_hosts(configuration_.tls, configuration_.self()),
             configuration_.clients.options.limits.connect_timeout, world_),
        login_(configuration_.login, server::replays_file(configuration_.replica.data_directory), world_) {}

  Result<> start() {
    const env::World env = world_.env();
    if (configuration_.self().voter) {
      if (auto locked = env.files.lock(); !locked) return locked;
      disk_ =
          std::make_unique<ensemble::ApacheDisk>(env.journal_worker, env.snapshot_worker, env.files, env.journal_files);
    }
    network_ =
        std::make_unique<EnsembleNetwork>(configuration_, join_.logins, env, [this] { return member_->hosts(); });
    if (auto loaded = network_->load(); !loaded) return loaded;
    const env::World among_servers{env.clock,   env.executor,      env.journal_worker, env.snapshot_worker,
                                   env.files,   env.journal_files, env.peers,          *network_,
                                   env.entropy, env.faults};
    member_ = std::make_unique<ensemble::Member>(among_servers, join_.member, disk_.get());
    clients_.port = std::make_unique<server::HandoverPort>(env.executor, *member_);
    member_->on_finish({.pause = [port = clients_.port.get()](bool pause) { pause ? port->pause() : port->resume(); },
                        .finished = [this](ensemble::FinishPlan plan) { plan_ = std::move(plan), world_.stop(); }});
    if (auto serving = serve_clients(); !serving) return serving;
    if (auto started = member_->start([this](const Error& error) { on_storage_failure(error); }); !started) {
      return started;
    }
    process_.on_stop([this] { stop(); });
    process_.on_readiness([this] { return member_->serving() ? "" : server::standing_line(member_->status(), false); });
    manager_.watch(env.clock, env.executor, *member_);
    log::info("server", "started as a member of an Apache ZooKeeper ensemble",
              {{"number", configuration_.replica.id},
               {"votes", configuration_.self().voter},
               {"servers", configuration_.cell.members.size()},
               {"pid", static_cast<int64_t>(::getpid())}});
    return {};
  }

  server::ServerExit run() {
    world_.run();
    manager_.unwatch();
    if (!plan_ || is_stopping_ || exit_ != server::ServerExit::stopped) return exit_;
    clients_.port->detach();
    CellStart start{
        .fence = {.transaction = encode(*plan_)}, .tree = member_->take_tree(), .clients = std::move(clients_)};
    member_.reset();
    disk_.reset();
    return run_as_replica(join_.file, configuration_.clients.options.release, std::move(start), process_);
  }

 private:
  Result<> serve_clients() {
    if (auto loaded = tls_.start(); !loaded) return loaded;
    frontend::zookeeper::Settings settings = server::front_end_settings(configuration_);
    if (const auto loaded = login_.start(); loaded) {
      login_.offer(&settings.login);
    } else if (join_.member.finishes_unasked) {
      return loaded;
    } else {  // The file may have only the sections for logins between servers.
      log::warning("server", "SASL is not offered to clients", {{"reason", loaded.error().message}});
    }
    settings.local_sessions_enabled = false;
    settings.session_password = wire::apache::session_password;
    settings.finish_migration = [this](wire::zookeeper::FinishAction action) {
      return member_->request_finish(action);
    };
    const env::World env = world_.env();
    clients_.server = std::make_unique<frontend::zookeeper::Server>(env.clock, env.executor, env.entropy,
                                                                    *clients_.port, std::move(settings));
    if (auto listening = clients_.server->listen(tls_.clients()); !listening) return listening;
    if (tls_.encrypted() == nullptr) return {};
    return clients_.server->listen(*tls_.encrypted(), server::secure_addresses(configuration_));
  }

  void stop() {
    is_stopping_ = true;
    manager_.unwatch();
    member_->stop();
    clients_.server->stop();
    log::info("server", "stopped");
    world_.stop();
  }
  void on_storage_failure(const Error& error) {
    const bool is_storage = error.kind != ErrorKind::invalid_argument;  // otherwise zoo.cfg does not fit what is there
    log::error("server", is_storage ? "storage failed: stopping" : "cannot start",
               {{"kind", to_string(error.kind)}, {"reason", error.message}});
    manager_.stopping((is_storage ? "the disk failed: " : "cannot start: ") + error.message);
    exit_ = is_storage ? server::ServerExit::storage_failed : server::ServerExit::configuration;
    world_.stop();
  }

  const JoinConfiguration& join_;
  const server::Configuration& configuration_;
  process::Process& process_;
  os::World& world_;
  server::ServiceManager& manager_;
  server::TlsPart tls_;
  server::LoginPart login_;
  std::unique_ptr<ensemble::ApacheDisk> disk_;  // nothing: an observer keeps nothing
  std::unique_ptr<EnsembleNetwork> network_;
  std::unique_ptr<ensemble::Member> member_;
  server::InheritedClients clients_;  // destroyed before the member
  std::optional<ensemble::FinishPlan> plan_;
  bool is_stopping_ = false;
  server::ServerExit exit_ = server::ServerExit::stopped;
};

// A standalone server has nobody to agree with, so writing the fence commits its migration.
Result<CellStart> finish_standalone(const JoinConfiguration& configuration, const env::World& world) {
  const server::Configuration& c = configuration.server;
  if (auto locked = world.files.lock(); !locked) return std::unexpected(locked.error());
  std::vector<os::Fd> ports;  // ZooKeeper takes no lock on its files, but cannot run without its ports.
  for (const server::Place& place : ports_of(c)) {
    auto port = os::listen_on(place.address);
    if (!port) return fail(port.error().kind, port.error().message + ": stop ZooKeeper first");
    ports.push_back(*std::move(port));
  }
  auto found = read_zookeeper_files(c.replica, {});
  if (!found) return std::unexpected(found.error());
  auto tree = std::make_unique<state::Service>();
  const auto made = migrate::make_state(*found, replica_id_of(c.replica.id), *tree, {}, [&] { found->tree = {}; });
  if (!made) return std::unexpected(made.error());
  ports.clear();
  wire::apache::QuorumConfig alone;
  alone.members.servers.emplace_back().id = c.replica.id;
  ensemble::Readiness readiness;
  check_as_replica(configuration.file, *tree, alone, &readiness);
  if (!readiness.problems.empty()) {
    return fail(ErrorKind::invalid_argument, fmt::to_string(fmt::join(readiness.problems, "; ")));
  }
  const migrate::Fence fence{.transaction =
                                 encode(ensemble::make_finish_plan(*tree, alone, world.clock.wall_ms(), world.entropy,
                                                                   [&c](SessionId) { return c.replica.id; }))};
  return CellStart{.fence = fence, .tree = std::move(tree)};
}

}  // namespace

server::ServerExit run_join(JoinConfiguration configuration, process::Process& process) {
  server::Configuration& c = configuration.server;
  for (const settings::MemberSetting& member : c.cell.members) note_number(member.id);
  server::ServiceManager manager(process::notify_socket());
  const auto cannot_start = [&manager](const Error& error) {
    log::error("server", "cannot start", {{"kind", to_string(error.kind)}, {"reason", error.message}});
    manager.status("cannot start: " + error.message);
    return server::ServerExit::cannot_start;
  };
  server::warn_if_root_writes_for_another(c.replica.data_directory);
  const auto fence = fence_of_replica(c);
  if (!fence) return cannot_start(fence.error());
  const bool is_replica = fence->has_value();
  wire::zookeeper::Release& release = c.clients.options.release;
  if (c.clients.zookeeper_release.empty()) {
    release = is_replica ? stored_release(c).value_or(release)
                         : find_ensemble_release(c, /*waits=*/!configuration.member.finishes_unasked);
  }
  os::WorldOptions options = server::world_options(c);
  options.peers.reset();  // ZooKeeper's servers use that port until the ensemble becomes a cell.
  if (const auto started = process.start(std::move(options)); !started) return cannot_start(started.error());
  if (is_replica) return run_as_replica(configuration.file, release, {.fence = **fence}, process);
  if (configuration.is_standalone()) {
    auto start = finish_standalone(configuration, process.world().env());
    return start ? run_as_replica(configuration.file, release, *std::move(start), process)
                 : cannot_start(start.error());
  }
  configuration.member.release = release;
  configuration.member.check_as_replica = std::bind_front(check_as_replica, configuration.file);
  EnsembleServer server(configuration, process, manager);
  if (const auto started = server.start(); !started) return cannot_start(started.error());
  return server.run();
}

}  // namespace conclave::cli
