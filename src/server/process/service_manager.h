// Notifies systemd, or another service manager that set $NOTIFY_SOCKET, of the state of the server (sd_notify(3)): that
// it is ready, that it stops, and a line for `systemctl status`. Without the variable it does nothing. Loop thread
// only.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "env/clock.h"
#include "env/executor.h"
#include "replica/replica_port.h"

namespace conclave::server {

// For people: what a replica is to its cell.
std::string standing_line(const replica::Status& status, bool serving);

class ServiceManager {
 public:
  // A replica that does not serve counts as ready after this time: the first one of a new cell waits for the others,
  // and a service manager that starts them one by one must not wait for it.
  static constexpr Duration kPatience = Duration::seconds(10);

  // `socket`: what $NOTIFY_SOCKET says; empty: it is not set.
  explicit ServiceManager(std::string socket) : socket_(std::move(socket)) {}
  ServiceManager(const ServiceManager&) = delete;
  ServiceManager& operator=(const ServiceManager&) = delete;

  void status(std::string_view line);
  // Tells from now on what the replica is, and once that this server is ready. All are there until unwatch().
  void watch(const env::Clock& clock, env::Executor& executor, const replica::ReplicaPort& replica);
  void unwatch();
  void stopping(std::string_view line);

 private:
  void look();

  const std::string socket_;
  const env::Clock* clock_ = nullptr;
  env::Executor* executor_ = nullptr;
  const replica::ReplicaPort* replica_ = nullptr;
  env::TimerId timer_ = 0;
  Instant began_;
  bool ready_ = false;
  std::string told_;
};

}  // namespace conclave::server
