// The three ways to compress one value: with zstd and a dictionary, with zstd against another value, and as a patch to
// another value of the same size. Decompression accepts any bytes. Pure.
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

// The results of compression are valid until the next one. There is no result if it would exceed `bytes_max`.
class Compressor {
 public:
  // `dictionary` may be null.
  std::optional<BytesView> compress(BytesView value, const Dictionary* dictionary, size_t bytes_max);
  std::optional<BytesView> compress_against(BytesView value, BytesView base, size_t bytes_max);
  // REQUIRES: both have the same size.
  std::optional<BytesView> make_patch(BytesView value, BytesView base, size_t bytes_max);
  // Frees the copy of the dictionary that was used last.
  void forget_dictionary() { prepared_.reset(); }

  // These return false unless the result has exactly `size` bytes. `base` may lie in `*out`.
  bool decompress(BytesView packed, const Dictionary* dictionary, size_t size, Bytes* out);
  bool decompress_against(BytesView packed, BytesView base, size_t size, Bytes* out);
  static bool apply_patch(BytesView patch, BytesView base, size_t size, Bytes* out);

 private:
  ZSTD_CCtx_s* begin_compression();
  std::optional<BytesView> finish_compression(BytesView value, size_t bytes_max);
  ZSTD_DCtx_s* decompression();

  std::unique_ptr<ZSTD_CCtx_s, FreeZstd> compression_;
  std::unique_ptr<ZSTD_DCtx_s, FreeZstd> decompression_;
  std::unique_ptr<ZSTD_CDict_s, FreeZstd> prepared_;
  uint64_t prepared_hash_ = 0;
  Bytes packed_;
  Bytes spare_;
};

// Encrypted and compressed values are recognized from a sample, for a hundredth of the cost of compressing them.
// REQUIRES: the value has at least 128 bytes.
bool looks_random(BytesView value);

}  // namespace conclave::keys
