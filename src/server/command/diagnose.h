// Gives the console the checks of `conclave doctor`.
#pragma once

#include <vector>

#include "server/page_health/diagnose.h"

namespace conclave::cli {

// A server::Diagnose.
std::vector<server::DoctorFinding> diagnose_words(const std::vector<server::ReplicaWords>& replicas, bool has_master);

}  // namespace conclave::cli
