#include "state/keys/packing/compressor.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <utility>
#include <zdict.h>
#include <zstd.h>

#include "base/assert.h"
#include "base/checksum.h"
#include "base/codec/codec.h"

namespace conclave::keys {
namespace {

constexpr int kLevel = 1;  // On pods, level 3 gains 4 % and takes half as long again.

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

// --- compression

ZSTD_CCtx* Compressor::begin_compression() {
  if (compression_ == nullptr) compression_.reset(ZSTD_createCCtx());
  ZSTD_CCtx* const context = compression_.get();
  CONCLAVE_ASSERT(context != nullptr);
  ZSTD_CCtx_reset(context, ZSTD_reset_session_and_parameters);
  ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, kLevel);
  ZSTD_CCtx_setParameter(context, ZSTD_c_contentSizeFlag, 0);
  ZSTD_CCtx_setParameter(context, ZSTD_c_dictIDFlag, 0);
  return context;
}

std::optional<BytesView> Compressor::finish_compression(BytesView value, size_t bytes_max) {
  resize_for_overwrite(&packed_, ZSTD_compressBound(value.size()));
  const size_t size = ZSTD_compress2(compression_.get(), packed_.data(), packed_.size(), value.data(), value.size());
  if (ZSTD_isError(size) != 0 || size > bytes_max) return std::nullopt;
  return BytesView(packed_).substr(0, size);
}

std::optional<BytesView> Compressor::compress(BytesView value, const Dictionary* dictionary, size_t bytes_max) {
  ZSTD_CCtx* const context = begin_compression();
  if (dictionary != nullptr) {
    if (prepared_ == nullptr || prepared_hash_ != dictionary->hash()) {
      if (!dictionary->is_intact()) return std::nullopt;
      prepared_.reset(ZSTD_createCDict(dictionary->bytes().data(), dictionary->bytes().size(), kLevel));
      prepared_hash_ = dictionary->hash();
    }
    if (prepared_ == nullptr) return std::nullopt;
    ZSTD_CCtx_refCDict(context, prepared_.get());
  }
  return finish_compression(value, bytes_max);
}

std::optional<BytesView> Compressor::compress_against(BytesView value, BytesView base, size_t bytes_max) {
  ZSTD_CCtx* const context = begin_compression();
  if (base.size() > (128 << 10)) {  // With the defaults of this level, zstd would not find the matches in a large base.
    ZSTD_CCtx_setParameter(context, ZSTD_c_windowLog, 22);
    ZSTD_CCtx_setParameter(context, ZSTD_c_hashLog, 17);
  }
  ZSTD_CCtx_refPrefix(context, base.data(), base.size());
  return finish_compression(value, bytes_max);
}

// A patch is a list of the number of bytes to keep, and the bytes that replace those after them.
std::optional<BytesView> Compressor::make_patch(BytesView value, BytesView base, size_t bytes_max) {
  CONCLAVE_ASSERT(value.size() == base.size());
  constexpr size_t kWord = 8;
  const auto differs_at = [&](size_t at) {
    return at + kWord <= value.size() ? std::memcmp(&value[at], &base[at], kWord) != 0
                                      : value.substr(at) != base.substr(at);
  };
  packed_.clear();
  Encoder out(&packed_);
  for (size_t done = 0, at = 0; at < value.size(); at += kWord) {
    if (!differs_at(at)) continue;
    const size_t first = at;
    while (at < value.size() && at - first <= bytes_max && differs_at(at)) at += kWord;
    out.varint(first - done);
    out.bytes(value.substr(first, at - first));
    if (packed_.size() > bytes_max) return std::nullopt;
    done = at;
  }
  return packed_;
}

// --- decompression

ZSTD_DCtx* Compressor::decompression() {
  if (decompression_ == nullptr) decompression_.reset(ZSTD_createDCtx());
  CONCLAVE_ASSERT(decompression_ != nullptr);
  return decompression_.get();
}

bool Compressor::decompress(BytesView packed, const Dictionary* dictionary, size_t size, Bytes* out) {
  resize_for_overwrite(out, size);
  return ZSTD_decompress_usingDDict(decompression(), out->data(), size, packed.data(), packed.size(),
                                    dictionary == nullptr ? nullptr : dictionary->tables_.get()) == size;
}

bool Compressor::decompress_against(BytesView packed, BytesView base, size_t size, Bytes* out) {
  ZSTD_DCtx* const context = decompression();
  resize_for_overwrite(&spare_, size);
  const bool is_whole = ZSTD_DCtx_refPrefix(context, base.data(), base.size()) == 0 &&
                        ZSTD_decompressDCtx(context, spare_.data(), size, packed.data(), packed.size()) == size;
  out->swap(spare_);
  return is_whole;
}

bool Compressor::apply_patch(BytesView patch, BytesView base, size_t size, Bytes* out) {
  if (base.size() != size) return false;
  if (base.data() != out->data()) out->assign(base);
  Decoder in(patch);
  for (size_t at = 0; !in.rest().empty();) {
    const uint64_t kept = in.varint();
    const BytesView bytes = in.bytes();
    if (kept > size - at || bytes.size() > size - at - kept) return false;
    at += kept;
    at += bytes.copy(out->data() + at, bytes.size());
  }
  return in.ok();
}

// Among 128 random bytes, 101 are distinct on average. Base64 has at most 65, and pods have about 45.
bool looks_random(BytesView value) {
  constexpr size_t kPlaces = 4, kBytesPerPlace = 32, kDistinctMin = 84;
  CONCLAVE_ASSERT(value.size() >= kPlaces * kBytesPerPlace);
  std::array<bool, 256> is_seen{};
  const size_t step = value.size() / kPlaces;
  for (size_t place = 1; place <= kPlaces; ++place) {
    for (const char byte : value.substr(place * step - kBytesPerPlace, kBytesPerPlace)) {
      is_seen[static_cast<uint8_t>(byte)] = true;
    }
  }
  return std::cmp_greater_equal(std::ranges::count(is_seen, true), kDistinctMin);
}

}  // namespace conclave::keys
