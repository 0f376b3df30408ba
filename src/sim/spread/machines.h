// Cells that share three machines. Each replica has a virtual host of its own; a machine is those of its number.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/chubby/cells/cells.h"
#include "consensus/factory/engine_kind.h"
#include "sim/spread/rules.h"
#include "sim/world/world.h"

namespace conclave::replica {
class Replica;
}

namespace conclave::sim::spread {

inline constexpr size_t kMachines = 3;
inline constexpr Duration kLease = Duration::seconds(3);

class Machines {
 public:
  // Starts all replicas. Tells `rules` what they apply. `witnesses`: the replica of each cell's lowest rank is one.
  Machines(World& world, size_t cells, consensus::EngineKind engine, bool witnesses, Rules& rules);
  ~Machines();

  size_t cells() const { return list_.size(); }
  // Sorted by name.
  const std::vector<chubby::CellReplicas>& list() const { return list_; }
  static uint32_t host_of(size_t cell, size_t machine) { return static_cast<uint32_t>(cell * kMachines + machine + 1); }
  // The machine of the highest rank.
  static size_t preferred(size_t cell) { return cell % kMachines; }

  // The machine of a replica that says it is the master.
  std::optional<size_t> master(size_t cell);
  // The names in a directory, as the master has them; nothing if there is no master.
  std::optional<std::vector<std::string>> children(size_t cell, const std::string& directory);
  uint64_t masterships() const { return masterships_; }

 private:
  class Watcher;
  void start(size_t cell, size_t machine, consensus::EngineKind engine);
  replica::Replica* at(size_t cell, size_t machine);

  World& world_;
  const bool witnesses_;
  Rules& rules_;
  std::vector<chubby::CellReplicas> list_;
  std::vector<Zxid> applied_;  // by any replica, of each cell
  std::vector<std::unique_ptr<Watcher>> watchers_;
  uint64_t masterships_ = 0;
};

}  // namespace conclave::sim::spread
