// The options that name certificate files, and reading those files. Errors name the file. A private key that other
// users may read is refused.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "cli/command/command_line.h"

namespace conclave::tls {
class Context;
}

namespace conclave::cli {

// An empty path means that the option was not given.
struct TlsFiles {
  std::string authorities;  // that sign the certificates of the other side
  std::string certificate;
  std::string key;  // empty: in the file of the certificate
};

// Adds --tls-ca, --client-cert and --client-key for connections to servers, with their environment variables. An empty
// --tls-ca turns off what the environment has turned on. The aliases are --PREFIX-ca, --PREFIX-cert and --PREFIX-key.
void add_tls_options(CommandLine* command, TlsFiles* files, const std::string& alias_prefix = "tls");
// Returns null if there are no authorities, which means that the command does not use TLS.
Result<std::shared_ptr<const tls::Context>> read_tls(const TlsFiles& files);

// Adds --listen-cert, --listen-key and --tls-client-ca for connections from clients, and --insecure.
void add_listen_tls_options(CommandLine* command, TlsFiles* files, bool* insecure);
// Without authorities, clients are not asked for certificates. REQUIRES: there is a certificate.
Result<std::shared_ptr<const tls::Context>> read_listen_tls(const TlsFiles& files);

}  // namespace conclave::cli
