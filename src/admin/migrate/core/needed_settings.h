// The settings that an imported tree depends on. ZooKeeper usually gets them from JVM flags, which a cell does not
// read. Pure.
#pragma once

#include <string>
#include <vector>

#include "admin/migrate/core/apache_tree.h"

namespace conclave::migrate {

// Returns one sentence for each setting, with the evidence in the tree.
std::vector<std::string> needed_settings(const ApacheTree& tree);

}  // namespace conclave::migrate
