// For tests that need more of the kernel than qemu-user passes through.
#pragma once

#include <cstdlib>

namespace conclave::os {

// cmake/aarch64.cmake has qemu-user set this variable.
inline bool is_emulated() {
  return std::getenv("CONCLAVE_EMULATED") != nullptr;
}

}  // namespace conclave::os
