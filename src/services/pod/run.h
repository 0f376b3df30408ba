// `conclave pod run`: process 1 of a pod. It configures and starts the server, and a thread of it keeps the pod a
// member (steward.h).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "admin/session/cell_network.h"
#include "base/result.h"
#include "base/time.h"
#include "services/pod/pod.h"
#include "services/pod/server_config.h"
#include "services/pod/stateful_set.h"

namespace conclave::cli {

struct PodRun {
  Pod pod;
  PodSettings settings;
  std::optional<StatefulSet> set;
  int64_t replicas = 0;  // where there is no StatefulSet to ask
  std::string program;   // conclave
  std::string run_directory;
  Duration stop_timeout;
  std::function<Result<TlsContext>()> read_tls;
};

// Returns the exit code if no server was started; otherwise the process ends with that of the server.
int run_pod(PodRun run);

// Goes on as that program, with its log on standard output. Returns an exit code if it cannot.
int become(const std::vector<std::string>& command);

}  // namespace conclave::cli
