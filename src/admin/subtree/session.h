// A session for many requests at once: the client and its loop, which runs on the caller's thread while he waits.
// Ctrl-C and SIGTERM end a wait, not the program; a second one does.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "admin/session/cell_network.h"
#include "base/result.h"
#include "client/zookeeper/client.h"
#include "os/world.h"

namespace conclave::cli {

struct SubtreeServers {
  std::vector<env::Address> servers;  // at least one
  TlsContext tls;
  std::vector<std::string> auth;  // "scheme:credentials"
};

class SubtreeSession {
 public:
  // Errors: no server is reached in time, an identity is refused; `closed`: a signal came.
  static Result<std::unique_ptr<SubtreeSession>> open(const SubtreeServers& servers);
  // Ends the session at the cell, if that is possible within a second.
  ~SubtreeSession();
  SubtreeSession(const SubtreeSession&) = delete;
  SubtreeSession& operator=(const SubtreeSession&) = delete;

  client::Client& client() { return *client_; }
  env::Executor& executor() { return world_->loop(); }
  // Runs the loop until stop(), or a signal.
  void run() { world_->run(); }
  void stop() { world_->stop(); }
  bool interrupted() const { return interrupted_; }
  // Waits for the completion of what `start(completion)` asks for, also if a signal comes.
  template <class T, class Start>
  client::Outcome<T> wait(Start start) {
    std::optional<client::Outcome<T>> outcome;
    start([&](client::Outcome<T> answer) {
      outcome = std::move(answer);
      stop();
    });
    while (!outcome) run();
    return *std::move(outcome);
  }

 private:
  SubtreeSession(std::unique_ptr<os::World> world, const SubtreeServers& servers);
  bool connected() const;
  void wait_connected(Duration patience);
  Result<> reach(const SubtreeServers& servers);

  std::unique_ptr<os::World> world_;
  CellNetwork network_;
  bool interrupted_ = false;
  std::unique_ptr<client::Client> client_;
};

}  // namespace conclave::cli
