// Keeps a process from joining a flow in which it could never connect to a running process, because one of the two
// listens on a loopback address and they are on different machines. Loop thread only.
//
// Only a process that is joining checks, so a misconfigured newcomer cannot stop the others. The record is replaced by
// compare-and-swap: of two processes that start together, the later one sees the earlier one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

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

  // `network`: Seat::Taker::network of this process. `failed` may destroy *this.
  Reachability(const env::World& world, Cell& cell, const Config& self, std::string network,
               std::function<void(Error)> failed)
      : world_(world), cell_(cell), self_(self), network_(std::move(network)), failed_(std::move(failed)) {}

  // Whether the process may act on this record. If not, the record is read again later, or `failed` is called.
  bool admits(const Record& record);

 private:
  const Entry* suspect(const Record& record) const;
  void on_network(const Entry& other, const std::string& network);

  const env::World world_;
  Cell& cell_;
  const Config& self_;
  const std::string network_;
  const std::function<void(Error)> failed_;
  std::map<Name, uint64_t> cleared_;  // lives that run on this machine, or do not run
  std::optional<Instant> conflict_since_;
  bool is_checking_ = false;
  bool has_joined_ = false;
  Alive alive_;
};

}  // namespace conclave::flow
