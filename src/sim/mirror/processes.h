// The mirror's processes in a trial, and the faults that strike them.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "services/mirror/core/options.h"
#include "sim/cluster/findings.h"
#include "sim/world/world.h"

namespace conclave::sim::mirror {

class Processes {
 public:
  // `source`, `target`: the hosts of the cells' replicas.
  Processes(World& world, Findings& findings, std::vector<uint32_t> hosts, std::vector<uint32_t> source,
            std::vector<uint32_t> target);

  // Those that do not run start with these options.
  void start_all();
  void kill_all();
  // One fault, which ends by itself. Returns what it is.
  std::string strike(Random& random);
  void end_faults();

  conclave::mirror::Options options;

 private:
  void start(uint32_t host);
  void cut(uint32_t host, const std::vector<uint32_t>& others, Duration lasting);

  World& world_;
  Findings& findings_;
  const std::vector<uint32_t> hosts_;
  const std::vector<uint32_t> source_;
  const std::vector<uint32_t> target_;
  bool are_held_down_ = false;
};

}  // namespace conclave::sim::mirror
