// The records of the keyspace in a snapshot, in the order in which they come: docs/internals/formats/keyspace.md. Pure.
#pragma once

#include <cstdint>
#include <tuple>

#include "state/keys/codec_parts.h"
#include "state/keys/packing/values.h"
#include "state/keys/version.h"

namespace conclave::keys {

enum class Record : uint8_t {
  head = 1,
  lease = 2,
  base = 3,
  change = 4,
  checkpoint = 5,
  // These need DataFormat::v4.
  packed_base = 6,    // among the records `base`
  packed_change = 7,  // among the records `change`
  dictionary = 8,     // anywhere after the head, and before the values that use it
};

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

// It follows an entry whose value has the compressed bytes.
inline void put_packing(Encoder& out, const PackedValue& value) {
  out.u8(static_cast<uint8_t>(value.form));
  out.u8(value.dictionary);
  out.varint(value.plain_size);
  out.fixed(value.plain_hash);
}

inline PackedValue get_packing(Decoder& in, BytesView bytes) {
  return {.form = Form{in.u8()},
          .dictionary = in.u8(),
          .plain_size = in.varint(),
          .plain_hash = in.fixed<uint64_t>(),
          .bytes = bytes};
}

}  // namespace conclave::keys
