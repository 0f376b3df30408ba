// The checks of `conclave doctor`, which the server command passes to the console.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "env/network.h"

namespace conclave::server {

// A replica's answers to two four-letter words.
struct ReplicaWords {
  env::Address address;
  std::string mntr;  // empty: it is not connected to this replica
  std::string cell;
};

struct DoctorFinding {
  std::string check;
  bool is_critical = false;
  std::string problem, fix;
};

// `has_master`: this replica knows one, which may be missing from `replicas`. Any thread may call it.
using Diagnose = std::vector<DoctorFinding> (*)(const std::vector<ReplicaWords>& replicas, bool has_master);

}  // namespace conclave::server
