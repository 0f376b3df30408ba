// Times and rates as people write them. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "base/time.h"

namespace conclave::cli {

// "500ms", "30s", "10m" or "10min", "2h"; up to a month. A number without a unit is refused.
Result<Duration> parse_time(std::string_view text);
// Bytes a second, of "100Mbit", "10MB", "512KiB" and the like, with "/s" or without. A bare "10M" or "10Mb" is
// refused: people mean bits by it as often as bytes.
Result<uint64_t> parse_rate(std::string_view text);

}  // namespace conclave::cli
