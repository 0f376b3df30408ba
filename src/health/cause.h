// The causes that the tools name. Scripts and alerts rely on their names (problems.cc).
#pragma once

#include <cstdint>

namespace conclave::health {

// The more urgent ones come first. The first three are failures of a disk.
enum class Cause : uint8_t {
  disk_error,
  disk_stalled,
  disk_full,
  not_applying,
  corrupt_state,
  old_release,
  foreign_data,
  lost_disk,
  files_missing,
  certificate_refused,
  waiting,
  name_resolution,
  link_stalls,
  unreachable,
  not_serving,
  link_down,
  link_slow,
  behind,
  damaged_log,
  unusable_file,
  memory_low,
  disk_low,
  connections_full,
  no_lock_service,
  disk_slow,
};

}  // namespace conclave::health
