// Describes a value by its differences from another one, the base. On a status update of a pod, the result is a fifth
// larger than that of zstd with the base as a prefix, but it is made and read six times as fast.
// docs/internals/formats/keyspace.md has the format. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/bytes.h"

namespace conclave::keys {

class DeltaEncoder {
 public:
  // The result is valid until the next call. It is empty if it would exceed `bytes_max`.
  // REQUIRES: the base has at least 8 bytes, and less than 4 GiB.
  std::optional<BytesView> encode(BytesView value, BytesView base, size_t bytes_max);

 private:
  std::vector<uint32_t> places_;  // in the base, by a hash of the eight bytes there
  Bytes delta_;
};

// Accepts any bytes. Returns false unless the result has exactly `size` bytes. REQUIRES: `base` does not lie in `*out`.
bool apply_delta(BytesView delta, BytesView base, size_t size, Bytes* out);

}  // namespace conclave::keys
