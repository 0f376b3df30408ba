// The program conclave-gateway, once its command line is read.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/blocking/tls/encryption.h"
#include "process/options.h"
#include "services/gateway/core/session.h"
#include "services/gateway/listening.h"

namespace conclave::cli {

struct GatewayProgram {
  std::vector<env::Address> servers;             // at least one
  std::string cell;                              // that it must be; empty: whichever
  std::optional<blocking::TlsOptions> cell_tls;  // nothing: connections to the cell are not encrypted
  Listening listening;
  gateway::Settings settings;
  std::string groups_host = "127.0.0.1";  // at which others reach clients in process groups
  process::Options process;
};

// Runs until SIGINT or SIGTERM; a second one ends it at once. An error means that it could not start.
Result<> run_gateway(const GatewayProgram& program);

}  // namespace conclave::cli
