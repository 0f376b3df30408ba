// Allocates keys, and frees keys and versions. packing/values.h allocates versions. Pure.
#pragma once

#include <new>
#include <utility>

#include "base/memory/value_blocks.h"
#include "state/keys/version.h"

namespace conclave::keys {

// The key has no version yet.
inline Key* make_key(BytesView name) {
  auto* const key = new (::operator new(sizeof(Key) + name.size())) Key{.size = static_cast<uint32_t>(name.size())};
  name.copy(reinterpret_cast<char*>(key + 1), name.size());
  return key;
}

inline void free_version(Version* version) {
  if (version->is_packable()) ValueBlocks::free(version->held().bytes, version->held().size);
  ValueBlocks::free(version, version->allocated_bytes());
}

// Frees its versions too.
inline void free_key(Key* key) {
  while (key->newest != nullptr) free_version(std::exchange(key->newest, key->newest->previous));
  ::operator delete(key);
}

}  // namespace conclave::keys
