// The certificate and key of a context as PEM, for a library that does TLS by itself. Pure except for OpenSSL.
#pragma once

#include <string>

#include "security/tls/context.h"

namespace conclave::server {

// With the intermediate CAs. REQUIRES of both: the context has a certificate.
std::string certificate_pem(const tls::Context& context);
std::string key_pem(const tls::Context& context);

}  // namespace conclave::server
