// Ends a process whose messages can never reach a running process, because one of the two listens on a loopback address
// and they are on different machines. Two such processes that exchange no messages are left alone. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/alive.h"
#include "base/result.h"
#include "client/flow/cell.h"
#include "env/world.h"
#include "flow/machine.h"
#include "flow/record.h"

namespace conclave::flow {

class Reachability {
 public:
  // A killed process keeps its lock until its session expires, after 12 s by default. Its machine or container may
  // have restarted meanwhile, and then looks like another one.
  static constexpr Duration kTimeout = Duration::seconds(15);

  // `network`: Seat::Taker::network of this process. `waits_for`: Machine::waits_for(). `failed` may destroy *this.
  Reachability(const env::World& world, Cell& cell, const Config& self, std::string network,
               std::function<bool(const Name&)> waits_for, std::function<void(Error)> failed)
      : world_(world),
        cell_(cell),
        self_(self),
        network_(std::move(network)),
        waits_for_(std::move(waits_for)),
        failed_(std::move(failed)) {}

  void follow(const Record& record);

 private:
  void check_later();
  void on_network(const Entry& other, const std::string& network);

  const env::World world_;
  Cell& cell_;
  const Config& self_;
  const std::string network_;
  const std::function<bool(const Name&)> waits_for_;
  const std::function<void(Error)> failed_;
  std::vector<Entry> suspects_;  // processes to which the connection would go through a loopback address
  std::map<Name, Instant> conflict_since_;
  bool has_timer_ = false;
  Alive alive_;
};

}  // namespace conclave::flow
