#include "server/server.h"

#include <cstdlib>
#include <string>
#include <unistd.h>
#include <utility>

#include "base/log.h"
#include "base/server_number.h"
#include "os/open_files.h"
#include "os/world.h"
#include "process/systemd.h"
#include "server/options.h"
#include "server/parts.h"
#include "server/process/service_manager.h"
#include "server/replica/foreign_data.h"
#include "server/replica/own_name.h"
#include "server/replica/zookeeper_data.h"
#include "server/site/marks.h"

namespace conclave::server {
namespace {

class Server {
 public:
  Server(const Configuration& configuration, process::Process& process, ServiceManager& manager,
         Inheritance inheritance)
      : process_(process),
        manager_(manager),
        parts_(
            configuration, process.world(), manager, std::move(inheritance),
            [this](const Error& error) { on_storage_failure(error); },
            [this](const std::string& why) { end_at_once(ServerExit::superseded, why); }) {}

  Result<> start() {
    for (const auto& part : parts_) {
      if (auto started = part->start(); !started) {
        abandon(/*started=*/false);
        return started;
      }
    }
    for (const auto& part : parts_) part->begin();
    process_.on_stop([this] { leave(); });
    process_.on_reload([this] { reload(); });
    process_.on_readiness([this] { return parts_.why_not_ready(); });
    parts_.introduce();
    return {};
  }

  ServerExit run() {
    process_.world().run();  // the manager tells systemd when the replica serves
    return exit_;
  }

 private:
  void leave() {
    manager_.unwatch();
    staying_ = parts_.size();
    for (const auto& part : parts_) {
      part->leave([this] {
        if (--staying_ == 0) stop();
      });
    }
  }

  void stop() {
    for (const auto& part : parts_) part->stop();
    // Clients have been disconnected by now, so that they move to another replica while this one waits.
    parts_.await_farewell([this] {
      log::info("server", "stopped");
      process_.finish();
    });
  }

  // Fail-stop: what is on disk is not known any more, so nothing is tried that could make it worse.
  void on_storage_failure(const Error& error) {
    if (error.kind == ErrorKind::invalid_argument) {
      log::error("server", "wrong data directory: stopping", {{"reason", error.message}});
      return end_at_once(ServerExit::superseded, error.message);
    }
    const bool state_wrong = error.kind == ErrorKind::corrupt;
    log::error("server", state_wrong ? "replica state is corrupt: stopping" : "storage failed: stopping",
               {{"kind", to_string(error.kind)}, {"reason", error.message}});
    end_at_once(state_wrong ? ServerExit::state_wrong : ServerExit::storage_failed,
                (state_wrong ? "replica state is corrupt: " : "the disk failed: ") + error.message);
  }

  void end_at_once(ServerExit exit, const std::string& why) {
    if (exit_ != ServerExit::stopped) return;
    manager_.stopping(why);
    abandon(/*started=*/true);
    exit_ = exit;
    process_.finish();
  }

  void abandon(bool started) {
    for (const auto& part : parts_) part->abandon(started);
  }

  void reload() {
    for (const auto& part : parts_) part->reload();
  }

  process::Process& process_;
  ServiceManager& manager_;
  Parts parts_;
  size_t staying_ = 0;  // parts that have not left yet
  ServerExit exit_ = ServerExit::stopped;
};

Result<> open_world(const Configuration& configuration, process::Process& process) {
  os::WorldOptions options = world_options(configuration);
  if (!process.has_started()) return process.start(std::move(options));
  return options.peers ? process.world().open_peers(*std::move(options.peers)) : Result<>();
}

}  // namespace

ServerExit run_server(const Configuration& configuration, process::Process& process) {
  return run_server(configuration, process, Inheritance());
}

ServerExit run_server(const Configuration& configuration, process::Process& process, Inheritance inheritance) {
  os::make_room_for_clients(
      "server", connections_max(configuration),
      configuration.etcd.port == 0
          ? "clients.connections_max (maxCnxns) and chubby.connections_max"
          : "clients.connections_max (maxCnxns), chubby.connections_max and etcd.connections_max");
  for (const settings::MemberSetting& member : configuration.cell.members) note_number(member.id);
  ServiceManager manager(process::notify_socket());
  const auto cannot_start = [&manager](const Error& error) {
    log::error("server", "cannot start", {{"kind", to_string(error.kind)}, {"reason", error.message}});
    manager.status("cannot start: " + error.message);
    return ServerExit::cannot_start;
  };
  std::string left_behind =
      why_superseded(configuration.replica.data_directory).value_or(cause_of_outdated_data(configuration.replica));
  if (left_behind.empty()) left_behind = interrupted_rollback(configuration.replica);
  if (!left_behind.empty()) {
    cannot_start(Error{ErrorKind::invalid_argument, left_behind});
    return ServerExit::superseded;
  }
  if (!configuration.self().peer_addresses.empty() && !wait_for_own_names(ports_of(configuration), manager)) {
    return ServerExit::stopped;
  }
  if (const auto started = open_world(configuration, process); !started) return cannot_start(started.error());
  Server server(configuration, process, manager, std::move(inheritance));
  if (const auto started = server.start(); !started) return cannot_start(started.error());
  return server.run();
}

}  // namespace conclave::server
