// `conclave site recover`: one site of a cell goes on alone, as a new incarnation made from its longest log.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "admin/session/cell_network.h"
#include "base/time.h"

namespace conclave::cli {

struct SiteRecoverOptions {
  std::string config;  // of the local replica; one of the two
  std::string zoo_cfg;
  std::vector<int64_t> lost;
  std::string data;  // the new directory
  TlsContext tls;
  Duration timeout = Duration::seconds(3);  // for each answer
  bool dry_run = false;
  bool yes = false;  // do not ask
};

// Exit code: 0 done, or a dry run that would be; 1 not.
int run_site_recover(const SiteRecoverOptions& options);

}  // namespace conclave::cli
