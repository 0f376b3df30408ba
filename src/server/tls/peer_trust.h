// Predicts whether other replicas will accept a certificate, before a connection shows it. Pure but for OpenSSL.
#pragma once

#include <cstdint>

#include "security/tls/context.h"
#include "wire/admin/status.h"

namespace conclave::server {

// Verifies the context's own certificate as it would verify that of a peer. `now_s` is the Unix time.
wire::admin::PeerTrust peer_trust_of(const tls::Context& context, int64_t now_s);

}  // namespace conclave::server
