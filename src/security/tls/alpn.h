// ALPN (RFC 7301) for a port that serves both HTTP/1.1 and gRPC. Pure except for OpenSSL.
#pragma once

#include "security/tls/context.h"

namespace conclave::tls {

// Connections that `context` accepts agree on http/1.1 if the client offers it, and else on h2, which is all that
// clients of gRPC offer. With a client that offers neither they agree on none. Call it before the first connection.
void accept_http_protocols(const Context& context);

}  // namespace conclave::tls
