// The memory of the server and the limit of its tree. Unless they are configured, both follow the limit of the control
// group, which changes when a pod or a systemd unit is resized. Loop thread only.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "server/memory/settings.h"
#include "settings/load.h"

namespace conclave::server {

class MemoryLimit {
 public:
  // `settings` have been checked.
  MemoryLimit(const MemorySettings& settings, settings::FileReader read) : now_(settings), read_(std::move(read)) {}

  // Reads the available memory again, and returns whether it has changed. A new value counts once it has been read
  // twice in a row, since a file that cannot be opened for a moment looks like a missing limit.
  bool refresh();

  size_t bytes() const { return now_.bytes; }                    // 0: not known
  size_t tree_bytes_max() const { return now_.tree_bytes_max; }  // 0: no limit
  // What the master goes by: it is lower while fragmentation takes the memory.
  size_t tree_bytes_max_now() const { return std::min(now_.tree_bytes_max, lowered_); }
  void lower_to(size_t tree_bytes_max) { lowered_ = tree_bytes_max; }

 private:
  MemorySettings now_;
  const settings::FileReader read_;
  size_t last_read_ = 0;
  size_t lowered_ = SIZE_MAX;
};

}  // namespace conclave::server
