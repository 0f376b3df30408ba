#include "state/keys/packing/delta.h"

#include <algorithm>
#include <bit>
#include <cstring>

#include "base/assert.h"
#include "base/codec/codec.h"

namespace conclave::keys {
namespace {

constexpr size_t kWord = sizeof(uint64_t);
constexpr size_t kIndexStep = 16;   // Every common part of 23 bytes or more covers an indexed word.
constexpr size_t kFarCopyMin = 24;  // Shorter matches elsewhere are mostly chance, and lead away from the real one.

uint64_t word_at(BytesView bytes, size_t at) {
  uint64_t word = 0;
  std::memcpy(&word, bytes.data() + at, kWord);
  return word;
}

size_t common_prefix(BytesView a, BytesView b) {
  const size_t most = std::min(a.size(), b.size());
  size_t length = 0;
  while (length + kWord <= most && word_at(a, length) == word_at(b, length)) length += kWord;
  while (length < most && a[length] == b[length]) ++length;
  return length;
}

}  // namespace

// After a difference, the value usually continues at the same distance from the base. If not, the index finds it.
std::optional<BytesView> DeltaEncoder::encode(BytesView value, BytesView base, size_t bytes_max) {
  CONCLAVE_ASSERT(base.size() >= kWord && base.size() <= UINT32_MAX);
  places_.assign(std::bit_ceil(2 * (base.size() / kIndexStep + 1)), 0);
  const auto place_of = [this, shift = 64 - std::countr_zero(places_.size())](uint64_t word) -> uint32_t& {
    return places_[word * 0x9E37'79B9'7F4A'7C15 >> shift];
  };
  for (size_t at = 0; at + kWord <= base.size(); at += kIndexStep)
    place_of(word_at(base, at)) = static_cast<uint32_t>(at);

  delta_.clear();
  Encoder out(&delta_);
  size_t done = 0, base_done = 0;  // where the last copy has ended
  for (size_t at = 0; at + kWord <= value.size(); ++at) {
    if (delta_.size() + (at - done) > bytes_max) return std::nullopt;
    const uint64_t word = word_at(value, at);
    const size_t expected = base_done + (at - done);
    const bool is_near = expected + kWord <= base.size() && word_at(base, expected) == word;
    const size_t from = is_near ? expected : place_of(word);
    if (word_at(base, from) != word) continue;
    size_t before = 0;
    while (before < std::min(at - done, from) && value[at - before - 1] == base[from - before - 1]) ++before;
    const size_t length = before + common_prefix(value.substr(at), base.substr(from));
    if (!is_near && length < kFarCopyMin) continue;
    out.bytes(value.substr(done, at - before - done));
    out.varint(length);
    out.zigzag(static_cast<int64_t>(from - expected));
    done = at - before + length;
    base_done = from - before + length;
    at = done - 1;
  }
  if (done < value.size()) out.bytes(value.substr(done));
  return delta_.size() > bytes_max ? std::nullopt : std::optional<BytesView>(delta_);
}

bool apply_delta(BytesView delta, BytesView base, size_t size, Bytes* out) {
  out->clear();
  out->reserve(size);
  Decoder in(delta);
  for (uint64_t from = 0; !in.rest().empty();) {
    const BytesView inserted = in.bytes();
    out->append(inserted);
    if (in.rest().empty()) break;
    const uint64_t length = in.varint();
    from += inserted.size() + static_cast<uint64_t>(in.zigzag());
    if (from > base.size() || length > base.size() - from || out->size() + length > size) return false;
    out->append(base.substr(from, length));
    from += length;
  }
  return in.ok() && out->size() == size;
}

}  // namespace conclave::keys
