// `conclave proxy`, once its command line is read.
#pragma once

#include <optional>
#include <string>

#include "cli/serving/certificate.h"
#include "client/blocking/tls/encryption.h"
#include "services/proxy/core/settings.h"

namespace conclave::cli {

struct ProxyProgram {
  proxy::Settings settings;                      // but for the encryption
  std::optional<blocking::TlsOptions> cell_tls;  // nothing: the connection to the cell is not encrypted
  ServingFiles tls;
  bool core_files = false;
  std::string log_file;  // empty: standard error
  std::string log_level = "info";
};

inline constexpr int kProxyStopped = 0;
inline constexpr int kProxyCannotStart = 1;

// Runs until SIGINT or SIGTERM; a second one ends it at once. SIGHUP reopens the log and reads the certificates again.
int run_proxy(ProxyProgram program);

}  // namespace conclave::cli
