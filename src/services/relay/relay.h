// `conclave etcd grpc`, once its command line is read.
#pragma once

#include "cli/options/tls_files.h"
#include "process/options.h"
#include "services/relay/core/settings.h"

namespace conclave::cli {

struct RelayProgram {
  relay::Settings settings;
  TlsFiles tls;  // for clients
  TlsFiles server_tls;
  process::Options process;
};

// Runs until SIGINT or SIGTERM. An error means that the relay could not start.
Result<> run_relay(RelayProgram program);

}  // namespace conclave::cli
