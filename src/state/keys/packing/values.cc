#include "state/keys/packing/values.h"

#include <algorithm>
#include <cstring>
#include <new>
#include <utility>

#include "base/assert.h"
#include "base/checksum.h"
#include "base/plant.h"
#include "base/probe.h"

namespace conclave::keys {
namespace {

constexpr size_t kZstdBytesMin = 512;  // Smaller values are only stored as deltas, which cost far less.
constexpr size_t kLargeBytes = 128 << 10;
constexpr int64_t kLargeChainMax = Values::kChainMax / 4;
constexpr size_t kCacheBytesMax = 2 << 20;

constexpr size_t cost_of_compression(size_t bytes) {
  return 2 * cost::kUpdate + 4 * bytes;
}
constexpr size_t cost_of_decompression(size_t bytes) {
  return cost::kUpdate + bytes * 3 / 2;
}

bool is_packable(size_t bytes) {
  return bytes >= Values::kPackableBytesMin && bytes <= Values::kPackableBytesMax;
}

}  // namespace

// --- allocation

Version* Values::allocate(Key* key, const Entry& entry, uint32_t size_or_check, uint32_t place) {
  const Version head{key->newest, key, entry.mod_revision, size_or_check, place};
  auto* const version = new (blocks_.allocate(head.allocated_bytes())) Version(head);
  if (Version* const replaced = version->previous; replaced != nullptr && replaced->is_packable()) {
    count(*replaced, -1);
    replaced->held().next = version;
    count(*replaced, 1);
  }
  return version;
}

Version* Values::make_version(Key* key, const Entry& entry, uint32_t place) {
  if (entry.version == 0)
    return allocate(key, entry, static_cast<uint32_t>(entry.digest()) | Version::kDeletion, place);
  CONCLAVE_ASSERT(entry.value.size() < Version::kPackable);
  const auto size = static_cast<uint32_t>(entry.value.size());
  const uint64_t hash = xxh3_64(entry.value);
  const bool may_pack = is_packable(size) && !looks_random(entry.value);
  Version* const version = allocate(key, entry, may_pack ? size | Version::kPackable : size, place);
  auto* const put =
      new (version + 1) Version::Put{entry.create_revision, entry.version, entry.lease, entry.digest(hash)};
  if (!version->is_packable()) {
    entry.value.copy(reinterpret_cast<char*>(put + 1), size);
    return version;
  }
  new (put + 1) Version::Held{.plain_hash = hash};
  store(*version, Form::queued, entry.value);
  count(*version, 1);
  return version;
}

bool Values::accepts(const Entry& entry, const PackedValue& value) const {
  if (entry.version == 0 || !is_packable(value.plain_size) || value.bytes.size() > value.plain_size) return false;
  if (value.dictionary != Dictionaries::kNone) {
    return value.form == Form::alone && dictionaries_.all().contains(value.dictionary);
  }
  return value.form == Form::alone || (value.form == Form::delta && entry.version % kChainMax != 0);
}

Version* Values::make_version(Key* key, const Entry& entry, const PackedValue& value) {
  Version* const version = allocate(key, entry, static_cast<uint32_t>(value.plain_size) | Version::kPackable, 0);
  auto* const put =
      new (version + 1) Version::Put{entry.create_revision, entry.version, entry.lease, entry.digest(value.plain_hash)};
  new (put + 1) Version::Held{.plain_hash = value.plain_hash, .has_tried_next = value.form == Form::delta};
  store(*version, value.form, value.bytes, value.dictionary);
  count(*version, 1);
  return version;
}

void Values::store(Version& version, Form form, BytesView bytes, uint8_t dictionary) {
  Version::Held& held = version.held();
  auto* const block = static_cast<char*>(blocks_.allocate(bytes.size()));
  bytes.copy(block, bytes.size());
  if (held.bytes != nullptr) ValueBlocks::free(held.bytes, held.size);
  held.bytes = block;
  held.size = bytes.size() & Version::Held::kSizeMax;
  held.form = form;
  held.dictionary = dictionary & Dictionaries::kNumberMax;
  if (form == Form::queued) {
    held.check_or_position = static_cast<uint32_t>(end_of_queue());
    queue_.push_back(&version);
  } else if (version.is_packed()) {
    held.check_or_position = version.check_of_packed();
  }
}

void Values::repack(Version& version, Form form, BytesView bytes, uint8_t dictionary) {
  count(version, -1);
  store(version, form, bytes, dictionary);
  count(version, 1);
}

void Values::count(const Version& version, int sign) {
  const Version::Held& held = version.held();
  Savings& saved = figures_.saved;
  int64_t& sum = held.next == nullptr ? saved.live : held.next->is_deletion() ? saved.deleted : saved.overwritten;
  sum += sign * static_cast<int64_t>(version_bytes(version) - memory_bytes(version));
  const auto factor = static_cast<uint64_t>(int64_t{sign});
  if (held.form == Form::queued) figures_.backlog_bytes += factor * held.size;
  if (!version.is_packed()) return;
  figures_.packed_bytes += factor * held.size;
  figures_.packed_plain_bytes += factor * version.value_size();
  dictionaries_.count_use(held.dictionary, sign * static_cast<int64_t>(version.value_size()));
}

Version* Values::move_version(Version* version) {
  const size_t bytes = version->allocated_bytes();
  auto* const moved = static_cast<Version*>(std::memcpy(blocks_.allocate(bytes), version, bytes));
  ValueBlocks::free(version, bytes);
  if (moved->is_packable() && moved->held().form == Form::queued) place_in_queue(*moved) = moved;
  return moved;
}

void Values::move_value(Version& version) {
  Version::Held& held = version.held();
  auto* const block = static_cast<char*>(std::memcpy(blocks_.allocate(held.size), held.bytes, held.size));
  ValueBlocks::free(std::exchange(held.bytes, block), held.size);
}

Version*& Values::place_in_queue(const Version& version) {
  return queue_.at(version.held().check_or_position - static_cast<uint32_t>(first_queued_));
}

void Values::forget(Version& version) {
  if (!version.is_packable()) return;
  count(version, -1);
  if (version.held().form != Form::queued) return;
  place_in_queue(version) = nullptr;
  version.held().form = Form::plain;
}

void Values::unpack_forgotten(Version& version) {
  Budget all = Budget::unlimited();
  if (const auto value = read(version, buffers_.data(), all)) return store(version, Form::plain, *value);
  store(version, Form::plain, Bytes(version.value_size(), '\0'));  // The snapshot will find that it is damaged.
}

void Values::clear(Discarded& discarded) {
  blocks_.keep_alive_in(discarded);
  first_queued_ = end_of_queue();
  queue_ = {};
  compressor_ = {};
  dictionaries_ = {};
  clear_cache();
  figures_ = {};
  secrecy_ = {};
}

// --- reading

// V2 bounds the recursion. A base is missing only while a snapshot is being loaded.
std::optional<BytesView> Values::read(const Version& version, Bytes* buffer, Budget& budget) const {
  if (!version.is_packed()) return version.stored();
  const Version::Held& held = version.held();
  const size_t size = version.value_size();
  bool is_whole = false;
  if (held.form == Form::alone) {
    budget.spend(cost_of_decompression(size));
    is_whole = compressor_.decompress(version.stored(), dictionaries_.find(held.dictionary), size, buffer);
  } else if (const auto base = held.next == nullptr ? std::nullopt : read(*held.next, buffer, budget)) {
    budget.spend(cost::kItem + size / 8);
    is_whole = apply_delta(version.stored(), *base, size, &spare_);
    buffer->swap(spare_);
  }
  return is_whole ? std::optional<BytesView>(*buffer) : std::nullopt;
}

std::optional<BytesView> Values::read_cached(const Version& version, Bytes* buffer, Budget& budget) const {
  if (!version.is_packed() || version.value_size() > kCacheBytesMax / 8) return read(version, buffer, budget);
  if (const auto cached = cache_.find(id_of(version)); cached != cache_.end()) return *buffer = cached->second;
  const auto value = read(version, buffer, budget);
  if (!value) return std::nullopt;
  if (cache_bytes_ > kCacheBytesMax) clear_cache();
  cache_bytes_ += value->size();
  cache_.emplace(id_of(version), *value);
  return value;
}

void Values::clear_cache() const {
  cache_.clear();
  cache_bytes_ = 0;
}

// --- packing

void Values::pack_next(Budget& budget) {
  CONCLAVE_ASSERT(!queue_.empty());
  Version* const version = queue_.front();
  queue_.pop_front();
  ++first_queued_;
  budget.spend(cost::kItem);
  if (version == nullptr) return;
  follow_users(budget);
  count(*version, -1);
  version->held().form = Form::plain;
  count(*version, 1);

  if (version->previous != nullptr && version->previous->is_packable()) pack_against_next(*version->previous, budget);
  if (pack_against_next(*version, budget)) return;
  const BytesView value = version->stored();
  const auto packed = pack_alone(*version, value, dictionaries_.current(), budget);
  if (!packed) return;
  buffers_[0] = packed->bytes;  // Training reuses the compressor.
  if (is_shared(*version, budget)) dictionaries_.offer(value, buffers_[0].size(), compressor_, budget);
  repack(*version, Form::alone, buffers_[0], packed->dictionary);
}

std::optional<PackedValue> Values::pack_alone(const Version& version, BytesView value, uint8_t dictionary,
                                              Budget& budget) const {
  if (value.size() < kZstdBytesMin) return std::nullopt;
  budget.spend(cost_of_compression(value.size()));
  const uint64_t hash = version.held().plain_hash;
  const uint8_t number = is_shared(version, budget) ? dictionary : Dictionaries::kNone;
  const auto bytes = compressor_.compress(value, dictionaries_.find(number), value.size() - value.size() / 8);
  if (!bytes || xxh3_64(value) != hash) return std::nullopt;
  return PackedValue{.dictionary = number, .plain_size = value.size(), .plain_hash = hash, .bytes = *bytes};
}

bool Values::pack_against_next(Version& version, Budget& budget) {
  Version::Held& held = version.held();
  if (held.next == nullptr || held.form == Form::queued || held.has_tried_next) return false;
  held.has_tried_next = true;
  const size_t size = version.value_size();
  const bool ends_chain = version.put().version % (size > kLargeBytes ? kLargeChainMax : kChainMax) == 0;
  if (ends_chain || !held.next->is_packable() || !secrecy_.allows_deltas()) return false;
  const Version& next =
      CONCLAVE_PLANT(delta_against_newest) && version.key->newest->is_packable() ? *version.key->newest : *held.next;
  const auto value = read(version, buffers_.data(), budget), base = read(next, &buffers_[1], budget);
  if (!value || !base) return false;

  const size_t bytes_max = std::min<size_t>(held.size - held.size / 8, size < kZstdBytesMin ? size / 2 : size / 4);
  const auto bytes = deltas_.encode(*value, *base, bytes_max);
  budget.spend(cost::kItem + (size + base->size()) / 4 + 8 * (bytes ? bytes->size() : bytes_max));
  // A value that does not match its hash stays as it is, so that the next snapshot or scrub finds the damage.
  if (!bytes || xxh3_64(*value) != held.plain_hash || xxh3_64(*base) != next.held().plain_hash) return false;
  CONCLAVE_PROBE("keys.packed-against-next");
  if (before_delta_ && version.is_packed()) before_delta_(version);
  repack(version, Form::delta, *bytes);
  return true;
}

void Values::recompress(Version& version, uint8_t dictionary, Budget& budget) {
  CONCLAVE_ASSERT(version.held().form == Form::alone);
  const auto value = read(version, buffers_.data(), budget);
  if (!value) return;
  const auto packed = pack_alone(version, *value, dictionary, budget);
  packed ? repack(version, Form::alone, packed->bytes, packed->dictionary) : repack(version, Form::plain, *value);
}

}  // namespace conclave::keys
