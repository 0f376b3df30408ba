// `conclave proxy`, once its command line is read.
#pragma once

#include "cli/options/tls_files.h"
#include "process/options.h"
#include "services/proxy/core/settings.h"

namespace conclave::cli {

struct ProxyProgram {
  proxy::Settings settings;  // but for the encryption
  TlsFiles cell_tls;
  TlsFiles tls;  // for clients
  process::Options process;
};

// Runs until SIGINT or SIGTERM. An error means that the proxy could not start.
Result<> run_proxy(ProxyProgram program);

}  // namespace conclave::cli
