#include "os/peers/succession.h"

#include <string>

#include "base/checksum.h"

namespace conclave::os {

CellId successor_of(CellId former, uint32_t random) {
  const auto proof = static_cast<uint32_t>(xxh3_64(std::to_string(former.value), random));
  return CellId(uint64_t{random} << 32 | proof | 1);
}

bool succeeds(CellId cell, CellId former) {
  return cell != former && cell == successor_of(former, static_cast<uint32_t>(cell.value >> 32));
}

}  // namespace conclave::os
