#include "server/server.h"

#include <cstdlib>
#include <signal.h>
#include <string>
#include <unistd.h>
#include <utility>

#include "base/log.h"
#include "base/server_number.h"
#include "os/open_files.h"
#include "os/private_memory.h"
#include "os/world.h"
#include "server/options.h"
#include "server/parts.h"
#include "server/process/service_manager.h"
#include "server/replica/foreign_data.h"
#include "server/site/marks.h"

namespace conclave::server {
namespace {

class Server {
 public:
  Server(const Configuration& configuration, std::shared_ptr<os::LogFile> log, os::World& world,
         ServiceManager& manager)
      : log_(std::move(log)),
        world_(world),
        manager_(manager),
        parts_(
            configuration, world, manager, [this](const Error& error) { on_storage_failure(error); },
            [this](const std::string& why) { end_at_once(ServerExit::superseded, why); }) {}

  Result<> start() {
    for (const auto& part : parts_) {
      if (auto started = part->start(); !started) {
        abandon(/*started=*/false);
        return started;
      }
    }
    for (const auto& part : parts_) part->begin();
    world_.on_signal({SIGINT, SIGTERM}, [this](int signal) { on_stop_signal(signal); });
    world_.on_signal({SIGHUP}, [this](int) { reload(); });
    parts_.introduce();
    return {};
  }

  ServerExit run() {
    world_.run();
    return exit_;
  }

 private:
  void on_stop_signal(int signal) {
    if (stopping_) {
      log::warning("server", "told to stop a second time: ending at once");
      ::_exit(128 + signal);
    }
    stopping_ = true;
    manager_.stopping("told to stop");
    log::info("server", "stopping", {{"signal", signal == SIGINT ? "SIGINT" : "SIGTERM"}});
    staying_ = parts_.size();
    for (const auto& part : parts_) {
      part->leave([this] {
        if (--staying_ == 0) stop();
      });
    }
  }

  void stop() {
    for (const auto& part : parts_) part->stop();
    log::info("server", "stopped");
    world_.stop();
  }

  // Fail-stop: what is on disk is not known any more, so nothing is tried that could make it worse.
  void on_storage_failure(const Error& error) {
    if (error.kind == ErrorKind::invalid_argument) {
      log::error("server", "wrong data directory: stopping", {{"reason", error.message}});
      return end_at_once(ServerExit::superseded, error.message);
    }
    const bool state_wrong = error.kind == ErrorKind::corrupt;
    log::error("server", state_wrong ? "the state is wrong: stopping" : "storage failed: stopping",
               {{"kind", to_string(error.kind)}, {"reason", error.message}});
    end_at_once(state_wrong ? ServerExit::state_wrong : ServerExit::storage_failed,
                (state_wrong ? "the state is wrong: " : "the disk failed: ") + error.message);
  }

  void end_at_once(ServerExit exit, const std::string& why) {
    if (exit_ != ServerExit::stopped) return;
    manager_.stopping(why);
    abandon(/*started=*/true);
    exit_ = exit;
    world_.stop();
  }

  void abandon(bool started) {
    for (const auto& part : parts_) part->abandon(started);
  }

  void reload() {
    if (const auto reopened = log_->reopen(); !reopened) log::error("server", reopened.error().message);
    for (const auto& part : parts_) part->reload();
  }

  std::shared_ptr<os::LogFile> log_;
  os::World& world_;
  ServiceManager& manager_;
  Parts parts_;
  size_t staying_ = 0;  // parts that have not left yet
  bool stopping_ = false;
  ServerExit exit_ = ServerExit::stopped;
};

}  // namespace

ServerExit run_server(const Configuration& configuration, std::shared_ptr<os::LogFile> log) {
  if (!configuration.replica.core_files) os::keep_memory_private();
  os::make_room_for_clients("server", connections_max(configuration),
                            configuration.etcd.port == 0
                                ? "clients.connections_max (maxCnxns) and chubby.connections_max"
                                : "connections_max of clients (maxCnxns), chubby and etcd");
  for (const settings::MemberSetting& member : configuration.cell.members) note_number(member.id);
  const char* const socket = std::getenv("NOTIFY_SOCKET");
  ServiceManager manager(socket == nullptr ? "" : socket);
  const auto cannot_start = [&manager](const Error& error) {
    log::error("server", "cannot start", {{"kind", to_string(error.kind)}, {"reason", error.message}});
    manager.status("cannot start: " + error.message);
    return ServerExit::cannot_start;
  };
  const std::string left_behind =
      why_superseded(configuration.replica.data_directory).value_or(cause_of_outdated_data(configuration.replica));
  if (!left_behind.empty()) {
    cannot_start(Error{ErrorKind::invalid_argument, left_behind});
    return ServerExit::superseded;
  }
  auto world = os::World::create(world_options(configuration));
  if (!world) return cannot_start(world.error());
  Server server(configuration, std::move(log), **world, manager);
  if (const auto started = server.start(); !started) return cannot_start(started.error());
  return server.run();
}

}  // namespace conclave::server
