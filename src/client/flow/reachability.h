// Warns when messages do not reach a running process. It ends this process if they never can, because one of the two
// listens on a loopback address and they are on different machines. Processes that exchange no messages are left alone.
// Loop thread only.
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
               std::function<bool(const Name&)> waits_for, std::function<void(const std::string&)> warn,
               std::function<void(Error)> failed)
      : world_(world),
        cell_(cell),
        self_(self),
        network_(std::move(network)),
        waits_for_(std::move(waits_for)),
        warn_(std::move(warn)),
        failed_(std::move(failed)) {}

  void follow(const Record& record);

 private:
  struct Outage {
    uint64_t life = 0;
    Instant since;
    bool is_reported = false;
  };

  void check_later();
  void on_network(const Entry& other, const std::string& network);

  const env::World world_;
  Cell& cell_;
  const Config& self_;
  const std::string network_;
  const std::function<bool(const Name&)> waits_for_;
  const std::function<void(const std::string&)> warn_;
  const std::function<void(Error)> failed_;
  std::vector<Entry> others_;
  std::map<Name, Outage> outages_;
  bool has_timer_ = false;
  Alive alive_;
};

}  // namespace conclave::flow
