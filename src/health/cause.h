// The causes that the tools name. Scripts and alerts rely on their names (problems.cc).
#pragma once

#include <cstdint>

namespace conclave::health {

// The more urgent ones come first.
enum class Cause : uint8_t {
  disk_stalled,
  disk_full,
  not_applying,
  corrupt_state,
  old_release,
  foreign_data,
  lost_disk,
  waiting,
  name_resolution,
  link_stalls,
  unreachable,
  not_serving,
  link_down,
  link_slow,
  behind,
  damaged_log,
  memory_low,
  disk_low,
  connections_full,
  no_lock_service,
  disk_slow,
};

}  // namespace conclave::health
