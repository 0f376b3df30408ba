// The program conclave-gateway, once its command line is read.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/gateway/listening.h"
#include "client/blocking/tls/encryption.h"
#include "services/gateway/core/session.h"

namespace conclave::cli {

struct GatewayProgram {
  std::vector<env::Address> servers;             // at least one
  std::string cell;                              // that it must be; empty: whichever
  std::optional<blocking::TlsOptions> cell_tls;  // nothing: connections to the cell are not encrypted
  Listening listening;
  gateway::Settings settings;
  std::string groups_host = "127.0.0.1";  // at which others reach clients in process groups
  bool core_files = false;
  std::string log_file;  // empty: standard error
  std::string log_level = "info";
};

enum class GatewayExit { stopped = 0, cannot_start = 1, bad_arguments = 2 };

// Runs until SIGINT or SIGTERM; a second one ends it at once.
GatewayExit run_gateway(const GatewayProgram& program);

}  // namespace conclave::cli
