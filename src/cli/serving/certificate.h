// TLS for the clients of a command that serves.
#pragma once

#include <memory>
#include <string>

#include "base/result.h"
#include "security/tls/context.h"

namespace conclave::cli {

// What --tls-cert, --tls-key and --tls-client-ca name.
struct ServingFiles {
  std::string certificate;         // empty: clients connect without TLS
  std::string key;                 // empty: in the file of the certificate
  std::string client_authorities;  // empty: clients are not asked for certificates
};

// Errors name the file; a private key that others may read is refused.
Result<std::shared_ptr<const tls::Context>> context_for_clients(const ServingFiles& files);

}  // namespace conclave::cli
