// Keeps the election port of a former ensemble member open, and answers with the plan by which the ensemble became a
// cell. A server that was down at that moment, or has lost its disk, learns of the cell in this way. Loop thread only.
#pragma once

#include <cstdint>
#include <utility>

#include "services/ensemble/core/election/port.h"

namespace conclave::ensemble {

class Herald {
 public:
  // `plan` is encoded.
  Herald(env::Executor& executor, env::Network& network, const ElectionPort::Settings& settings, Bytes plan)
      : plan_(std::move(plan)),
        port_(executor, network, settings, [this, servers = settings.servers](int64_t sender, const auto& said) {
          if (said.state == wire::apache::ServerState::looking && servers.contains(sender)) answer(sender);
        }) {}

  Result<> listen() { return port_.listen(); }

 private:
  // ZooKeeper ignores the votes of observers.
  void answer(int64_t server) {
    port_.send(server,
               {.state = wire::apache::ServerState::observing, .leader = wire::apache::kNobody, .config = plan_});
  }

  const Bytes plan_;
  ElectionPort port_;
};

}  // namespace conclave::ensemble
