#include "admin/migrate/core/snappy.h"

#include <snappy-c.h>

namespace conclave::migrate {

std::optional<Bytes> unpack_snappy(BytesView block, size_t bytes_max) {
  size_t size = 0;
  if (snappy_uncompressed_length(block.data(), block.size(), &size) != SNAPPY_OK || size > bytes_max)
    return std::nullopt;
  Bytes out(size, '\0');
  if (snappy_uncompress(block.data(), block.size(), out.data(), &size) != SNAPPY_OK) return std::nullopt;
  return out;
}

}  // namespace conclave::migrate
