// Whether a server of a ZooKeeper ensemble could run as a replica of a cell, with its zoo.cfg, its files and its
// machine. Blocking.
#pragma once

#include <string>

#include "services/ensemble/core/finish/plan.h"
#include "services/ensemble/zoo_cfg.h"

namespace conclave::cli {

// For MemberSettings::check_as_replica. It reads `file` again, because the cell will do so too.
void check_as_replica(const std::string& file, const state::Service& tree, const wire::apache::QuorumConfig& servers,
                      ensemble::Readiness* readiness);

// `conclave migrate join --check`: reads ZooKeeper's files, which may be in use. Returns a summary of them.
std::string check_before_join(const JoinConfiguration& configuration, bool finishes, settings::Problems* problems);

}  // namespace conclave::cli
