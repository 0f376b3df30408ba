// From a zoo.cfg to what a server of an ensemble of Apache ZooKeeper goes by. Pure.
#pragma once

#include <string>
#include <vector>

#include "server/configuration.h"
#include "services/ensemble/core/role.h"
#include "settings/problems.h"
#include "settings/properties.h"

namespace conclave::cli {

// `properties`: of the file and of its dynamicConfigFile, from which `configuration` was read without errors. Problems:
// what the other servers do and this one cannot, at the line of `file` that asks for it. `finishes`: --finish.
ensemble::MemberSettings member_settings(const server::Configuration& configuration,
                                         const std::vector<settings::Property>& properties, const std::string& file,
                                         bool finishes, settings::Problems* problems);

}  // namespace conclave::cli
