// One process of the flow on a simulated host: the parts that client/blocking/flow puts together, on one loop. It
// exits when its life ends, and the trial restarts it as a supervisor would.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/chubby/client.h"
#include "client/flow/lifecycle.h"
#include "client/flow/seat.h"
#include "sim/flow/setting.h"
#include "sim/flow/walk.h"

namespace conclave::sim::flow {

// What outlives the processes of one name.
struct Station {
  Name name;
  uint32_t host = 0;
  uint64_t version = 0;            // of the program
  uint64_t settled = 0;            // the source was told that it may forget the messages up to this one
  std::map<uint64_t, Bytes> left;  // what the sink has taken, by number
};

class Process final : conclave::flow::Cell, conclave::flow::Outside {
 public:
  using End = conclave::flow::Lifecycle::End;
  struct Listener {
    std::function<void(const Result<End>&)> on_exit;
    std::function<void(const std::string&)> on_violation;  // of what flow::Outside is promised
  };

  Process(World& world, const Setting& setting, Station& station, std::vector<env::Address> replicas,
          Listener listener);

  void stop();
  const Walk& walk() const { return walk_; }
  // Null unless the process takes part in the flow.
  const conclave::flow::Machine* machine() const;

 private:
  void on_end(const Result<End>& how);

  void read() override;
  void write(Bytes record, uint64_t over) override;
  void check(std::string sequencer, std::move_only_function<void(bool)> done) override;
  void network_of(Name name, uint64_t life, std::move_only_function<void(std::string)> done) override;

  std::optional<Bytes> post(uint64_t number) override;
  void settled(uint64_t number) override;
  void take(uint64_t number, BytesView message) override;

  World& world_;
  const env::World env_;
  const Setting& setting_;
  Station& station_;
  const Listener listener_;
  Walk walk_;
  chubby::Client client_;
  std::unique_ptr<conclave::flow::Lifecycle> lifecycle_;
  std::unique_ptr<conclave::flow::Seat> seat_;
};

}  // namespace conclave::sim::flow
