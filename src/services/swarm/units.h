// Transfer rates as people write them. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"

namespace conclave::cli {

// Bytes a second, of "100Mbit", "10MB", "512KiB" and the like, with "/s" or without. A bare "10M" or "10Mb" is
// refused: people mean bits by it as often as bytes.
Result<uint64_t> parse_rate(std::string_view text);

}  // namespace conclave::cli
