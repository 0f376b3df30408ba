// Keeps the election port of a former ensemble member open, and answers with the plan by which the ensemble became a
// cell. A server that was down at that moment, or has lost its disk, learns of the cell in this way. Loop thread only.
#pragma once

#include <cstdint>
#include <string>

#include "services/ensemble/core/election/port.h"
#include "services/ensemble/core/finish/plan.h"

namespace conclave::ensemble {

class Herald {
 public:
  // `plan` is encoded.
  Herald(env::Executor& executor, env::Network& network, const ElectionPort::Settings& settings, BytesView plan)
      : self_(settings.self),
        plan_(plan_as_vote(plan)),
        port_(executor, network, settings, [this, servers = settings.servers](int64_t sender, const auto& said) {
          if (said.state == wire::apache::ServerState::looking && servers.contains(sender)) answer(sender);
        }) {}

  Result<> listen() { return port_.listen(); }

 private:
  // ZooKeeper ignores the votes of observers.
  void answer(int64_t server) {
    port_.send(server, {.state = wire::apache::ServerState::observing, .leader = self_, .config = plan_});
  }

  const int64_t self_;
  const std::string plan_;
  ElectionPort port_;
};

}  // namespace conclave::ensemble
