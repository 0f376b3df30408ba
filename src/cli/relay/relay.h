// `conclave etcd grpc`, once its command line is read.
#pragma once

#include <optional>
#include <string>

#include "cli/serving/certificate.h"
#include "client/blocking/tls/encryption.h"
#include "services/relay/core/settings.h"

namespace conclave::cli {

struct RelayProgram {
  relay::Settings settings;
  ServingFiles tls;
  std::optional<blocking::TlsOptions> server_tls;  // nothing: connections to the server are not encrypted
  bool core_files = false;
  std::string log_file;  // empty: standard error
  std::string log_level = "info";
};

// Runs until SIGINT or SIGTERM; a second one ends it at once. SIGHUP reopens the log and reads the certificates again.
// Exit codes: 0 stopped, 1 could not start.
int run_relay(RelayProgram program);

}  // namespace conclave::cli
