// What --tls-ca, --tls-cert and --tls-key name, read.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "measure/bench/options.h"
#include "security/tls/context.h"

namespace conclave::measure::bench {

// Null: TLS is not asked for. Errors name the file, or what is wrong with it; a private key that others may read is
// refused.
Result<std::shared_ptr<const tls::Context>> read_context(const TlsFiles& files);

// The options that CONCLAVE_TLS_CA, CONCLAVE_TLS_CERT and CONCLAVE_TLS_KEY stand for, as far as they are set.
std::vector<std::string> tls_options_of_environment();

}  // namespace conclave::measure::bench
