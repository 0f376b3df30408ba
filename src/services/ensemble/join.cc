#include "services/ensemble/join.h"

#include <cstdlib>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>
#include <utility>

#include "base/log.h"
#include "base/server_number.h"
#include "frontend/zookeeper/server.h"
#include "os/world.h"
#include "process/systemd.h"
#include "server/options.h"
#include "server/process/service_manager.h"
#include "services/ensemble/core/apache_disk.h"
#include "services/ensemble/core/member.h"
#include "services/ensemble/ensemble_network.h"
#include "services/ensemble/ensemble_release.h"
#include "wire/apache/session.h"

namespace conclave::cli {
namespace {

// ZooKeeper has to read these files again on the way back.
void warn_if_root_writes_for_another(const std::string& directory) {
  struct stat status{};
  if (::geteuid() != 0 || ::stat(directory.c_str(), &status) != 0 || status.st_uid == 0) return;
  log::warning("server",
               "running as root: the owner of the data directory will not be able to read new files. Run the server as "
               "that user",
               {{"directory", directory}, {"owner", status.st_uid}});
}

class EnsembleServer {
 public:
  EnsembleServer(const server::Configuration& configuration, process::Process& process, server::ServiceManager& manager)
      : configuration_(configuration), process_(process), world_(process.world()), manager_(manager) {}

  Result<> start(const ensemble::MemberSettings& settings, const std::shared_ptr<const ServerLogins>& logins) {
    const env::World env = world_.env();
    if (configuration_.self().voter) {
      warn_if_root_writes_for_another(configuration_.replica.data_directory);
      if (auto locked = env.files.lock(); !locked) return locked;
      disk_ =
          std::make_unique<ensemble::ApacheDisk>(env.journal_worker, env.snapshot_worker, env.files, env.journal_files);
    }
    network_ = std::make_unique<EnsembleNetwork>(configuration_, logins, env, [this] { return member_->hosts(); });
    if (auto loaded = network_->load(); !loaded) return loaded;
    const env::World among_servers{env.clock,   env.executor,      env.journal_worker, env.snapshot_worker,
                                   env.files,   env.journal_files, env.peers,          *network_,
                                   env.entropy, env.faults};
    member_ = std::make_unique<ensemble::Member>(among_servers, settings, disk_.get());
    frontend::zookeeper::Settings for_clients = server::front_end_settings(configuration_);
    for_clients.session_password = wire::apache::session_password;
    front_end_ = std::make_unique<frontend::zookeeper::Server>(env.clock, env.executor, env.entropy, *member_,
                                                               std::move(for_clients));
    if (auto listening = front_end_->listen(env.network); !listening) return listening;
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
    front_end_.reset();
    member_.reset();
    return exit_;
  }

 private:
  void stop() {
    manager_.unwatch();
    member_->stop();
    front_end_->stop();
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

  const server::Configuration& configuration_;
  process::Process& process_;
  os::World& world_;
  server::ServiceManager& manager_;
  std::unique_ptr<ensemble::ApacheDisk> disk_;  // nothing: an observer keeps nothing
  std::unique_ptr<EnsembleNetwork> network_;
  std::unique_ptr<ensemble::Member> member_;
  std::unique_ptr<frontend::zookeeper::Server> front_end_;  // destroyed before the member
  server::ServerExit exit_ = server::ServerExit::stopped;
};

}  // namespace

server::ServerExit run_ensemble_member(server::Configuration configuration, ensemble::MemberSettings settings,
                                       const std::shared_ptr<const ServerLogins>& logins, process::Process& process) {
  for (const settings::MemberSetting& member : configuration.cell.members) note_number(member.id);
  server::ServiceManager manager(process::notify_socket());
  const auto cannot_start = [&manager](const Error& error) {
    log::error("server", "cannot start", {{"kind", to_string(error.kind)}, {"reason", error.message}});
    manager.status("cannot start: " + error.message);
    return server::ServerExit::cannot_start;
  };
  if (configuration.clients.zookeeper_release.empty()) {
    configuration.clients.options.release = find_ensemble_release(configuration);
  }
  settings.release = configuration.clients.options.release;
  os::WorldOptions options = server::world_options(configuration);
  options.peers.reset();  // those are Apache's
  if (const auto started = process.start(std::move(options)); !started) return cannot_start(started.error());
  EnsembleServer server(configuration, process, manager);
  if (const auto started = server.start(settings, logins); !started) return cannot_start(started.error());
  return server.run();
}

}  // namespace conclave::cli
