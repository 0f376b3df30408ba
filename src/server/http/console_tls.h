// Translates the server's TLS settings for the console, whose HTTP library uses GnuTLS. Pure but for OpenSSL.
#pragma once

#include "base/result.h"
#include "security/tls/context.h"
#include "server/http/http_server.h"
#include "server/tls/settings.h"

namespace conclave::server {

// The console never offers a cipher suite that tls.ciphers excludes, but may offer fewer. Errors: invalid_argument, if
// none is left.
Result<HttpTls> console_tls(const tls::Context& context, const TlsSettings& settings);

}  // namespace conclave::server
