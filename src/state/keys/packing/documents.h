// For tests, fuzzers and simulations: values that compress like the objects of Kubernetes. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <fmt/format.h>

#include "base/bytes.h"
#include "base/random.h"

namespace conclave::keys {

// Documents of one `kind` share most of their text, which only a dictionary can exploit. Those with the same `name`
// differ in one line, whose length changes with every second `edition`. The result has at least `bytes`.
inline Bytes document(uint64_t kind, uint64_t name, uint64_t edition, size_t bytes) {
  Random shared(kind), own(name);
  Bytes text = fmt::format("edition: {:0{}x}\n", edition, 16 + edition / 2 % 3);
  for (size_t line = 1, size = 26; size < bytes; ++line, size += 24) {
    text += fmt::format("field: {:016x}\n", line % 8 == 0 ? own.u64() : shared.u64());
  }
  return text;
}

}  // namespace conclave::keys
