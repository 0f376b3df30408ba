// The constants of bbolt's file format, and the keys that etcd stores in it. Pure.
#pragma once

#include <cstdint>
#include <cstring>
#include <optional>

#include "base/bytes.h"
#include "base/codec/byte_order.h"

namespace conclave::bolt {

inline constexpr uint32_t kMagic = 0xED0CDAED;
inline constexpr uint32_t kVersion = 2;
inline constexpr size_t kHeaderBytes = 16;   // of a page
inline constexpr size_t kElementBytes = 16;  // of a branch or a leaf
inline constexpr size_t kBucketBytes = 16;   // the root page of a bucket, and its sequence
inline constexpr size_t kMetaBytes = 56;     // before their checksum
inline constexpr uint16_t kBranchPage = 1, kLeafPage = 2, kMetaPage = 4, kFreelistPage = 16;
inline constexpr uint32_t kBucketElement = 1;

// The checksum of a meta page is FNV-1a.
inline uint64_t checksum_of(BytesView bytes) {
  uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : bytes) hash = (hash ^ static_cast<uint8_t>(byte)) * 0x100000001b3;
  return hash;
}

inline Bytes number_key(int64_t number) {
  Bytes key(sizeof(number), '\0');
  number = big_endian(number);
  std::memcpy(key.data(), &number, sizeof(number));
  return key;
}

// A record of the bucket "key" is named by its revision and its place within that. A deletion has a mark after them.
inline constexpr size_t kRevisionKeyBytes = 17;
inline constexpr char kDeletionMark = 't';
inline Bytes revision_key(int64_t revision, int64_t place) {
  return number_key(revision) + '_' + number_key(place);
}
inline std::optional<int64_t> revision_in(BytesView key) {
  if (key.size() < kRevisionKeyBytes || key[sizeof(int64_t)] != '_') return std::nullopt;
  int64_t revision = 0;
  std::memcpy(&revision, key.data(), sizeof(revision));
  return big_endian(revision);
}

}  // namespace conclave::bolt
