// Can this replica serve a client now? Every readiness probe gives this answer, whatever its protocol. Pure.
#pragma once

#include <string>

#include "health/report.h"

namespace conclave::health {

struct Readiness {
  bool is_ready = false;
  std::string text;
};

Readiness readiness_of(const admin::ReplicaStatus& status);

}  // namespace conclave::health
