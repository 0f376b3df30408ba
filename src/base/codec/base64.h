// Base64 (RFC 4648, section 4). Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/result.h"

namespace conclave {

// With padding.
std::string base64_encode(BytesView bytes);
void base64_append(BytesView bytes, std::string* out);
// With padding or without; white space does not count. Errors: "is not Base64", "is cut off".
Result<Bytes> base64_decode(std::string_view text);

}  // namespace conclave
