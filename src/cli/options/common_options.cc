#include "cli/options/common_options.h"

#include <cstdlib>
#include <fmt/format.h>

#include "env/address.h"

namespace conclave::cli {

void add_servers_option(CommandLine* command, std::string* servers, const std::string& whose, uint16_t default_port) {
  // Option::environment() would make it count as given.
  const char* named = std::getenv(kServersVariable);
  *servers = named != nullptr && *named != '\0' ? named : kLocalServer;
  command
      ->add_option("--servers", *servers,
                   fmt::format("replica addresses for {} (default: {} if set, otherwise {}); the default port is {}",
                               whose, kServersVariable, kLocalServer, default_port))
      ->value_name("HOST[:PORT],...");
}

void add_auth_option(CommandLine* command, std::vector<std::string>* auth, const std::string& help) {
  command->add_option("--auth", *auth, help)->value_name("SCHEME:CREDENTIALS")->environment("CONCLAVE_AUTH");
}

Result<> check_auth(const std::vector<std::string>& auth) {
  for (const std::string& identity : auth) {
    const size_t colon = identity.find(':');
    if (colon == std::string::npos || colon == 0) {
      return fail(ErrorKind::invalid_argument, "--auth is not of the form scheme:credentials");
    }
  }
  return {};
}

void add_process_options(CommandLine* command, process::Options* options) {
  command->add_option("--log-level", options->log_level, "minimum severity of logged messages")
      ->choices({"debug", "info", "warning", "error"}, Option::Case::ignored)
      ->show_default();
  command->add_option("--log-file", options->log_file, "file to log to, instead of standard error; SIGHUP reopens it")
      ->value_name("FILE");
  command->add_option("--metrics-listen", options->metrics_listen, "serve /health, /ready and /metrics over HTTP")
      ->value_name("HOST:PORT")
      ->check([](const std::string& text) {
        return std::string(env::parse_address(text) ? "" : "expected HOST:PORT, such as 127.0.0.1:9100");
      });
  command->add_flag("--core-files", options->core_files,
                    "allow core dumps and debuggers, which can expose keys and passwords");
}

}  // namespace conclave::cli
