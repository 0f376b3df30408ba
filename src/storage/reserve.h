// The file RESERVE takes disk space only to give it back when an allocation fails, so that deletions and a restart
// still work. Growing it also measures a quota, which the free space of a file system does not show. Blocking.
#pragma once

#include <cstdint>
#include <optional>

#include "base/result.h"
#include "env/files.h"

namespace conclave::storage {

struct ReserveRequest {
  uint64_t bytes = 0;        // the size of the reserve afterwards
  uint64_t trial_bytes = 0;  // The file first grows to this size, for a moment.
};

struct FreeSpace {
  uint64_t bytes = 0;  // as the file system reports it, plus the reserve
  // If an allocation has failed although the file system reports enough space, this much could be allocated. The
  // reserve is empty then.
  std::optional<uint64_t> quota_left = {};
};

// The file never takes more than half of the free space. Errors: only those of env::Files::free_bytes.
Result<FreeSpace> adjust_reserve(env::Files& files, const ReserveRequest& request);

void release_reserve(env::Files& files);

}  // namespace conclave::storage
