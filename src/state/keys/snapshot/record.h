// The records of the keyspace in a snapshot, in the order in which they come: docs/internals/formats/keyspace.md. Pure.
#pragma once

#include <cstdint>
#include <tuple>

#include "state/keys/codec_parts.h"
#include "state/keys/version.h"

namespace conclave::keys {

enum class Record : uint8_t { head = 1, lease = 2, base = 3, change = 4, checkpoint = 5 };

inline void put_entry(Encoder& out, const Entry& e) {
  std::apply([&](const auto&... field) { (codec::put(out, field), ...); },
             std::tie(e.key, e.create_revision, e.mod_revision, e.version, e.value, e.lease));
}

// It points into the bytes.
inline Entry get_entry(Decoder& in) {
  Entry e;
  std::apply([&](auto&... field) { (codec::get(in, &field), ...); },
             std::tie(e.key, e.create_revision, e.mod_revision, e.version, e.value, e.lease));
  return e;
}

}  // namespace conclave::keys
