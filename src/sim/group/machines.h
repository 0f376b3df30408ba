// A simulated group in sim/world: a cell, and machines with at most one process each. The first machines run members,
// the others listeners.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/group/cell.h"
#include "sim/group/process.h"
#include "sim/group/rules.h"
#include "sim/world/world.h"

namespace conclave::sim::group {

struct Conditions {
  uint64_t seed = 1;
  size_t members = 3;
  size_t listeners = 0;
  WorldOptions world = {};
  LinkOptions cell = {};      // of the links to and from the cell
  Settings settings = {};     // what all processes have in common
  bool all_in_order = false;  // there are only `total` and `safe` messages
};

class Machines {
 public:
  static constexpr uint16_t kPort = 7400;

  // No process runs yet. `without`: rules that are not looked at.
  explicit Machines(const Conditions& conditions, const std::set<std::string>& without = {});
  ~Machines();
  Machines(const Machines&) = delete;
  Machines& operator=(const Machines&) = delete;

  World& world() { return world_; }
  Rules& rules() { return rules_; }
  const Conditions& conditions() const { return conditions_; }
  size_t size() const { return machines_.size(); }
  static uint32_t host_of(size_t machine) { return World::kFirstClient + static_cast<uint32_t>(machine); }
  Host& host(size_t machine) { return world_.host(host_of(machine)); }
  // Null: none runs there.
  Process* at(size_t machine) { return machines_[machine].process; }
  const conclave::group::Member* member(size_t machine) {
    return at(machine) == nullptr ? nullptr : at(machine)->member();
  }
  // The machines whose processes are in the newest view and do not leave.
  std::vector<size_t> survivors();

  // A new process, in place of the one that runs. Without an address it gets that of its machine.
  void start(size_t machine, const std::optional<env::Address>& address = {});
  // After a power cut the machine has another identity (group/machine.h).
  void kill(size_t machine, Crash how = Crash::kill);
  // Connections that `from` makes to `to` are refused, until accept_all().
  void reject(size_t from, size_t to);
  void accept_all();

 private:
  struct Machine {
    Process* process = nullptr;  // its host owns it
    uint64_t identity = 0;
    std::set<std::string> rejected;
  };

  const Conditions conditions_;
  World world_;
  Rules rules_;
  Cell cell_;
  std::vector<Machine> machines_;
};

}  // namespace conclave::sim::group
