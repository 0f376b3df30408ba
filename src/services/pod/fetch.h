// One HTTP request. Blocks, on a loop of its own.
#pragma once

#include "admin/session/cell_network.h"
#include "base/result.h"
#include "wire/http/call.h"

namespace conclave::cli {

Result<http::Response> fetch(http::Question question, const TlsContext& tls);

}  // namespace conclave::cli
