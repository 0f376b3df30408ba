// What a seed makes of a trial before it runs. Pure.
#pragma once

#include <cstdint>

#include "base/random.h"
#include "consensus/factory/engine_kind.h"
#include "sim/cluster/plan/plan.h"

namespace conclave::sim::mirror {

// What happens to the source once, besides the faults.
enum class Incident : uint8_t {
  none,
  wrong_source,  // mirrors are started with the address of another cell for a time
  restore,       // its disks are lost, and it goes on from a backup
  made_anew,     // the whole subtree is deleted, and another one is made
  emptied,       // most nodes are deleted while no mirror runs
  closed,        // the mirror may not read some nodes for a time
};

struct Setting {
  Plan source;  // without clients, and with faults
  Plan target;
  bool is_wide_area = false;
  bool by_watch = false;
  bool small_requests = false;
  bool changes_rights = false;
  uint32_t mirrors = 1;  // processes
  Duration write_pace;   // on average
  Duration fault_pace;   // between two faults of mirrors
  Incident incident = Incident::none;
};

Setting draw_setting(Random& random, consensus::EngineKind engine, Duration faults);

}  // namespace conclave::sim::mirror
