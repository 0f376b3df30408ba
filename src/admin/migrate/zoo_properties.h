// The raw lines of a zoo.cfg, for the keys that matter only to ZooKeeper's servers. Blocking.
#pragma once

#include <string>
#include <vector>

#include "settings/properties.h"

namespace conclave::cli {

// Of the file and of its dynamicConfigFile. REQUIRES: both have been loaded without errors.
std::vector<settings::Property> zoo_properties(const std::string& path);

}  // namespace conclave::cli
