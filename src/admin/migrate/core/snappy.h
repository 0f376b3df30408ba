// Decompresses Snappy blocks with libsnappy. Pure.
#pragma once

#include <cstddef>
#include <optional>

#include "base/bytes.h"

namespace conclave::migrate {

// The block unpacked; nullopt if it is damaged, or longer than `bytes_max`.
std::optional<Bytes> unpack_snappy(BytesView block, size_t bytes_max);

}  // namespace conclave::migrate
