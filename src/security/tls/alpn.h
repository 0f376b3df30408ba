// ALPN (RFC 7301) for a port that serves both HTTP/1.1 and gRPC. Pure except for OpenSSL.
#pragma once

#include "security/tls/context.h"

namespace conclave::tls {

// Connections that `context` accepts agree on h2 if the client offers it, and else on http/1.1. Proxies offer
// both, and pass gRPC on only with h2. With a client that offers neither they agree on none. Call it before the first
// connection.
void accept_http_protocols(const Context& context);

}  // namespace conclave::tls
