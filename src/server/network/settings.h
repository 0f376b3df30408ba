// The number of network threads: section network of a configuration.
#pragma once

#include <cstdint>
#include <vector>

#include "settings/load.h"
#include "settings/report.h"
#include "settings/setting.h"

namespace conclave::server {

struct NetworkSettings {
  static constexpr int64_t kAutomatic = -1;

  int64_t threads_given = kAutomatic;
  int64_t threads = 0;  // check() sets it
};

std::vector<settings::Setting> network_section(NetworkSettings& s);
// `memory_bytes` is the server's memory limit, or 0 if that is unknown.
void check(NetworkSettings& network, size_t memory_bytes, const settings::FileReader& read, settings::Report& report);

}  // namespace conclave::server
