// `conclave migrate check`: what to know before a server of an ensemble is replaced.
#pragma once

#include <vector>

#include "admin/migrate/core/advice.h"
#include "base/result.h"
#include "base/time.h"
#include "env/network.h"

namespace conclave::cli {

// Sends the four-letter words to all servers at once, and blocks until each has answered or timed out.
Result<std::vector<migrate::ServerAnswers>> ask_ensemble(const std::vector<env::Address>& addresses, Duration timeout);

struct EnsembleCheckOptions {
  std::vector<env::Address> servers;  // where they serve clients
  Duration timeout = Duration::seconds(2);
  bool json = false;
};
// Exit code: 0 nothing has to be done first, 1 something has.
int run_ensemble_check(const EnsembleCheckOptions& options);

}  // namespace conclave::cli
