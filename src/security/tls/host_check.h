// Does a certificate match a host? Pure except for OpenSSL.
#pragma once

#include <string>

#include "security/tls/openssl.h"

namespace conclave::tls {

// `host`: a name or a literal address. As ZooKeeper's servers and clients have it: where the certificate has no names
// beside its subject, the common name of that counts, for an address too.
bool is_for(X509* certificate, const std::string& host);

}  // namespace conclave::tls
