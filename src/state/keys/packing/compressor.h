// Compresses single values with zstd and a dictionary. Decompression accepts any bytes. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>

#include "base/bytes.h"

// NOLINTBEGIN(readability-identifier-naming)
struct ZSTD_CCtx_s;
struct ZSTD_CDict_s;
struct ZSTD_DCtx_s;
struct ZSTD_DDict_s;
// NOLINTEND(readability-identifier-naming)

namespace conclave::keys {

struct FreeZstd {
  void operator()(ZSTD_CCtx_s* context) const;
  void operator()(ZSTD_CDict_s* dictionary) const;
  void operator()(ZSTD_DCtx_s* context) const;
  void operator()(ZSTD_DDict_s* dictionary) const;
};

// A dictionary in zstd's format.
class Dictionary {
 public:
  // Makes one of the `content`, with entropy tables for values like the `samples`, which have these `sizes`.
  static std::optional<Dictionary> train(BytesView content, BytesView samples, std::span<const size_t> sizes);
  // Returns nothing if the bytes are malformed.
  static std::optional<Dictionary> load(BytesView bytes);

  BytesView bytes() const { return bytes_; }
  uint64_t hash() const { return hash_; }
  bool is_intact() const;
  size_t memory_bytes() const { return 2 * bytes_.size() + (28 << 10); }

 private:
  friend class Compressor;

  Bytes bytes_;
  uint64_t hash_ = 0;
  std::unique_ptr<ZSTD_DDict_s, FreeZstd> tables_;
};

// The dictionary may be null.
class Compressor {
 public:
  // The result is valid until the next call. It is empty if it would exceed `bytes_max`.
  std::optional<BytesView> compress(BytesView value, const Dictionary* dictionary, size_t bytes_max);
  // Returns false unless the result has exactly `size` bytes.
  bool decompress(BytesView packed, const Dictionary* dictionary, size_t size, Bytes* out);
  // Frees the copy of the dictionary that was used last.
  void forget_dictionary() { prepared_.reset(); }

 private:
  std::unique_ptr<ZSTD_CCtx_s, FreeZstd> compression_;
  std::unique_ptr<ZSTD_DCtx_s, FreeZstd> decompression_;
  std::unique_ptr<ZSTD_CDict_s, FreeZstd> prepared_;
  uint64_t prepared_hash_ = 0;
  Bytes packed_;
};

// Encrypted and compressed values are recognized from a sample, for a hundredth of the cost of compressing them.
// REQUIRES: the value has at least 128 bytes.
bool looks_random(BytesView value);

}  // namespace conclave::keys
