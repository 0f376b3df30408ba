// The part of `conclave server --check` that compares the replica's tree with its memory limit. Blocks.
#pragma once

#include <string>

#include "server/configuration.h"
#include "settings/problems.h"

namespace conclave::cli {

// Warns if the tree has reached the limit. That is no error, since data can only be deleted while the cell runs.
// `file`: the configuration.
void check_tree_size(const server::Configuration& configuration, const std::string& file, settings::Problems* problems);

}  // namespace conclave::cli
