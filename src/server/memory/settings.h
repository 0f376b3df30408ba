// The memory of a server, and the share that the tree may take: section memory of a configuration.
#pragma once

#include <cstdint>
#include <vector>

#include "settings/load.h"
#include "settings/report.h"
#include "settings/setting.h"

namespace conclave::server {

struct MemorySettings {
  size_t bytes = 0;           // once checked, 0: not known
  size_t tree_bytes_max = 0;  // once checked, 0: no limit
  size_t warning_percent = 80;
  bool bytes_given = false, tree_bytes_max_given = false;  // set by check()

  // The `parts`th part of the memory, between `min` and `max`; `max` if the memory is not known.
  size_t share(size_t parts, size_t min, size_t max) const;
};

// The default limit of the tree in a server with this much memory.
size_t tree_share_of(size_t bytes);

std::vector<settings::Setting> memory_section(MemorySettings& s);
// Fills in what is not given, from the limits of this process.
void check(MemorySettings& memory, const settings::FileReader& read, settings::Report& report);

}  // namespace conclave::server
