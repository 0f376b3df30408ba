#include "state/keys/packing/compressor.h"

#include <array>
#include <utility>
#include <zdict.h>
#include <zstd.h>

#include "base/assert.h"
#include "base/checksum.h"

namespace conclave::keys {
namespace {

constexpr int kLevel = 1;  // On pods, level 3 gains 5 % and takes half as long again.

void resize_for_overwrite(Bytes* bytes, size_t size) {
  bytes->clear();
  bytes->resize_and_overwrite(size, [size](char* /*begin*/, size_t /*room*/) { return size; });
}

}  // namespace

void FreeZstd::operator()(ZSTD_CCtx* context) const {
  ZSTD_freeCCtx(context);
}
void FreeZstd::operator()(ZSTD_CDict* dictionary) const {
  ZSTD_freeCDict(dictionary);
}
void FreeZstd::operator()(ZSTD_DCtx* context) const {
  ZSTD_freeDCtx(context);
}
void FreeZstd::operator()(ZSTD_DDict* dictionary) const {
  ZSTD_freeDDict(dictionary);
}

// zstd's own trainers, which also select the content, take 40 times as long and compress pods no better.
std::optional<Dictionary> Dictionary::train(BytesView content, BytesView samples, std::span<const size_t> sizes) {
  Bytes bytes(content.size() + (1 << 10), '\0');
  const size_t size = ZDICT_finalizeDictionary(bytes.data(), bytes.size(), content.data(), content.size(),
                                               samples.data(), sizes.data(), static_cast<unsigned>(sizes.size()),
                                               {.compressionLevel = kLevel, .notificationLevel = 0, .dictID = 0});
  return ZDICT_isError(size) != 0 ? std::nullopt : load(BytesView(bytes).substr(0, size));
}

std::optional<Dictionary> Dictionary::load(BytesView bytes) {
  Dictionary dictionary;
  dictionary.bytes_ = bytes;
  dictionary.hash_ = xxh3_64(bytes);
  dictionary.tables_.reset(ZSTD_createDDict(bytes.data(), bytes.size()));
  return dictionary.tables_ == nullptr ? std::nullopt : std::optional(std::move(dictionary));
}

bool Dictionary::is_intact() const {
  return xxh3_64(bytes_) == hash_;
}

std::optional<BytesView> Compressor::compress(BytesView value, const Dictionary* dictionary, size_t bytes_max) {
  if (compression_ == nullptr) {
    compression_.reset(ZSTD_createCCtx());
    CONCLAVE_ASSERT(compression_ != nullptr);
    ZSTD_CCtx_setParameter(compression_.get(), ZSTD_c_compressionLevel, kLevel);
    ZSTD_CCtx_setParameter(compression_.get(), ZSTD_c_contentSizeFlag, 0);
    ZSTD_CCtx_setParameter(compression_.get(), ZSTD_c_dictIDFlag, 0);
  }
  if (dictionary != nullptr && (prepared_ == nullptr || prepared_hash_ != dictionary->hash())) {
    if (!dictionary->is_intact()) return std::nullopt;
    prepared_.reset(ZSTD_createCDict(dictionary->bytes().data(), dictionary->bytes().size(), kLevel));
    prepared_hash_ = dictionary->hash();
    if (prepared_ == nullptr) return std::nullopt;
  }
  ZSTD_CCtx_reset(compression_.get(), ZSTD_reset_session_only);
  ZSTD_CCtx_refCDict(compression_.get(), dictionary == nullptr ? nullptr : prepared_.get());
  resize_for_overwrite(&packed_, ZSTD_compressBound(value.size()));
  const size_t size = ZSTD_compress2(compression_.get(), packed_.data(), packed_.size(), value.data(), value.size());
  if (ZSTD_isError(size) != 0 || size > bytes_max) return std::nullopt;
  return BytesView(packed_).substr(0, size);
}

bool Compressor::decompress(BytesView packed, const Dictionary* dictionary, size_t size, Bytes* out) {
  if (decompression_ == nullptr) decompression_.reset(ZSTD_createDCtx());
  CONCLAVE_ASSERT(decompression_ != nullptr);
  resize_for_overwrite(out, size);
  return ZSTD_decompress_usingDDict(decompression_.get(), out->data(), size, packed.data(), packed.size(),
                                    dictionary == nullptr ? nullptr : dictionary->tables_.get()) == size;
}

// Among 128 random bytes, 101 are distinct on average. Base64 has at most 65, and pods have about 45.
bool looks_random(BytesView value) {
  constexpr size_t kPlaces = 4, kBytesPerPlace = 32, kDistinctMin = 84;
  CONCLAVE_ASSERT(value.size() >= kPlaces * kBytesPerPlace);
  std::array<bool, 256> is_seen{};
  size_t distinct = 0;
  const size_t step = value.size() / kPlaces;
  for (size_t place = 1; place <= kPlaces; ++place) {
    for (const char byte : value.substr(place * step - kBytesPerPlace, kBytesPerPlace)) {
      distinct += std::exchange(is_seen[static_cast<uint8_t>(byte)], true) ? 0U : 1U;
    }
  }
  return distinct >= kDistinctMin;
}

}  // namespace conclave::keys
