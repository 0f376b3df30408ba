// What a seed draws for a trial before it runs. Pure.
#pragma once

#include <cstdint>

#include "base/random.h"
#include "flow/machine.h"
#include "sim/flow/walk.h"
#include "sim/world/world.h"

namespace conclave::sim::flow {

inline constexpr const char* kFlowPath = "/flows/walk";
inline constexpr uint64_t kSegmentBytes = 32 << 10;  // small, so that journals recycle their files

struct Setting {
  Plan plan;
  conclave::flow::Config config;  // of each process, except for the name
  uint32_t replicas = 1;
  LinkOptions link;    // between processes
  DiskOptions disk;    // of processes
  Duration post_pace;  // between two messages from outside
};

Setting draw_setting(Random& random);
// Returns a random time above zero.
Duration up_to(Random& random, Duration most);

}  // namespace conclave::sim::flow
