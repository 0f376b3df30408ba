// The cell of a simulated group: one shipped replica with its lock service. It shows the rules every view that is
// written to the group's file.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "client/chubby/options.h"
#include "sim/group/rules.h"
#include "sim/world/world.h"

namespace conclave::sim::group {

inline constexpr char kPath[] = "/groups/simulated";

class Cell {
 public:
  static constexpr uint32_t kHost = 1;
  static constexpr Duration kLease = Duration::seconds(3);

  // Both outlive *this.
  Cell(World& world, Rules& rules);
  ~Cell();

  static chubby::Options client_options();

 private:
  class Watcher;
  std::vector<std::unique_ptr<Watcher>> watchers_;  // one for each life of the replica
};

}  // namespace conclave::sim::group
