// The settings that should be equal on all replicas, because a difference changes what clients see when they move to
// another replica or the master changes. `conclave doctor` compares them. Pure.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "server/configuration.h"

namespace conclave::server {

// Returns the names and values of those that do not have their default. None of them is a secret or a path.
std::vector<std::pair<std::string, std::string>> changed_shared_settings(Configuration configuration);

}  // namespace conclave::server
