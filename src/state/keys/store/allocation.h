// Allocates and frees keys and versions. Pure.
#pragma once

#include <cstring>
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

// The version follows the newest one of the key. The key does not change.
inline Version* make_version(Key* key, const Entry& entry, uint32_t place, ValueBlocks& values) {
  Version head{key->newest, key, entry.mod_revision, static_cast<uint32_t>(entry.value.size()), place};
  if (entry.version == 0) head.size_or_check = static_cast<uint32_t>(entry.digest()) | Version::kDeletion;
  auto* const version = new (values.allocate(head.allocated_bytes())) Version(head);
  if (entry.version == 0) return version;
  auto* const put = new (version + 1) Version::Put{entry.create_revision, entry.version, entry.lease, entry.digest()};
  entry.value.copy(reinterpret_cast<char*>(put + 1), entry.value.size());
  return version;
}

// REQUIRES: the key has exactly one version, which is copied too.
inline Key* copy_key(const Key& key, ValueBlocks& values) {
  Key* const copy = make_key(key.name());
  *copy = key;
  const size_t bytes = key.newest->allocated_bytes();
  copy->newest = static_cast<Version*>(std::memcpy(values.allocate(bytes), key.newest, bytes));
  copy->newest->key = copy;
  return copy;
}

inline void free_version(Version* version) {
  ValueBlocks::free(version, version->allocated_bytes());
}

// Frees its versions too.
inline void free_key(Key* key) {
  while (key->newest != nullptr) free_version(std::exchange(key->newest, key->newest->previous));
  ::operator delete(key);
}

}  // namespace conclave::keys
