// The members of the local replica's cell, and what they say now. Blocking.
#pragma once

#include <vector>

#include "admin/backup/core/held_state.h"
#include "admin/session/cell_network.h"
#include "admin/site/decision.h"
#include "server/configuration.h"
#include "storage/identity.h"

namespace conclave::cli {

// Those of the local log; those of the configuration if the cell never changed its members. One of them is local.
Result<std::vector<SiteMember>> members_of(const server::Configuration& configuration, const backup::HeldState& held,
                                           const Result<storage::Identity>& identity, bool tls);

// All at once, each within `timeout`. Error: this process has no loop to run it on.
Result<> ask_members(const TlsContext& tls, Duration timeout, std::vector<SiteMember>* members);

}  // namespace conclave::cli
