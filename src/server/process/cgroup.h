// Finds the control groups that limit this process. Pure: the caller gives a function that reads files.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "settings/load.h"

namespace conclave::server {

// Returns the directories of the process's own group and of all groups above it, for cgroup v2 and for this controller
// of cgroup v1. Not all of them exist: a container may see its own group as the root, while its path is still the
// host's.
std::vector<std::string> cgroup_directories(const settings::FileReader& read, std::string_view controller);

}  // namespace conclave::server
