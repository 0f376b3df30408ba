// `conclave migrate rollback`: converts the data of a stopped replica into ZooKeeper's files, in place.
#pragma once

#include <string>

namespace conclave::cli {

// Exit code: 0 done, 1 not, 2 the configuration is invalid.
int run_rollback(const std::string& zoo_cfg);

}  // namespace conclave::cli
