// What clients will find wrong with a server, known before the first one comes. Pure but for OpenSSL.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "security/tls/context.h"

namespace conclave::server {

// Why clients will not connect to a server that goes by `server`, in words; empty: nothing is known. A client of each
// version of TLS tries it, in memory, that trusts the authorities of the server and of this system. `hosts`: the names
// and addresses by which they come. `now_s` since 1970. That the certificate itself has expired is not told: its end is
// in the context.
std::vector<std::string> what_clients_refuse(const tls::Context& server, const std::vector<std::string>& hosts,
                                             int64_t now_s);

}  // namespace conclave::server
