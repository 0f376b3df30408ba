#include "state/keys/snapshot/cursor.h"

#include <functional>
#include <utility>

#include "base/assert.h"
#include "base/checksum.h"
#include "base/plant.h"
#include "base/probe.h"
#include "state/keys/snapshot/record.h"

namespace conclave::keys {
namespace {

constexpr size_t kSinkBytes = 32 << 10;
constexpr size_t kRecordBytes = 16;  // about, without key and value

}  // namespace

Cursor::Cursor(Keyspace& keyspace, Measure measure, uint64_t seed)
    : keyspace_(keyspace), is_packed_(measure == Measure::packed), seed_(seed) {
  CONCLAVE_ASSERT(keyspace.is_open());
  CONCLAVE_ASSERT(!keyspace.unwritten_);
  const Unwritten::Extent extent{.base_revision = keyspace.compacted() - 1,
                                 .last_revision = keyspace.revision(),
                                 .imports = keyspace.imports_,
                                 .first_change = keyspace.first_kept_,
                                 .end_of_changes = keyspace.end_of_changes(),
                                 .is_packed = is_packed_};
  keyspace.values_.drop_unused_dictionaries();
  keyspace.unwritten_.emplace(extent, keyspace.values_, keyspace.garbage_);
  checkpoints_.reserve(keyspace.checkpoints().size());
  for (const auto& [lease, seconds_left] : keyspace.checkpoints()) checkpoints_.push_back({lease, seconds_left});
  Encoder out(&records_);
  codec::put(out, Record::head);
  out.zigzag(keyspace.revision());
  out.zigzag(keyspace.compacted());
  out.raw(keyspace.users().encoded());
  out.varint(keyspace.urls().size());
  for (const auto& [member, url] : keyspace.urls()) codec::put(out, AnnounceRequest{member, url});
}

template <class Put>
void Cursor::emit(Sink sink, Put put) {
  Encoder encoder(&records_);
  put(encoder);
  if (records_.size() < kSinkBytes) return;
  sink(records_);
  records_.clear();
}

bool Cursor::next(size_t size_hint, Sink sink, absl::FunctionRef<bool(uint64_t)> is_stored) {
  name_ = 0;
  if (emit_dictionary(sink)) return true;
  const Record record = stage_ == Stage::base ? Record::base : Record::change;
  versions_.clear();
  bytes_ = 0;
  name_ = std::to_underlying(record);
  Unwritten& unwritten = *keyspace_.unwritten_;
  const size_t steps = size_hint / kRecordBytes + 1;
  unwritten.free_taken(steps);
  const auto take = [&](const Version& version) { return gather(version, size_hint); };
  switch (stage_) {
    case Stage::leases:
      emit_leases(size_hint, sink);
      break;
    case Stage::base:
      if (unwritten.take_base(keyspace_.keys_, steps, take)) stage_ = Stage::changes;
      break;
    case Stage::changes:
      if (unwritten.take_changes(std::bind_front(&Keyspace::change, &keyspace_), take)) stage_ = Stage::checkpoints;
      break;
    default:
      emit_checkpoints(size_hint, sink);
  }
  name_ = versions_.empty() ? 0 : name_ | 1;
  const bool is_left_out = name_ != 0 && is_stored(name_);
  for (const Version* const version : versions_) {
    if (!is_left_out) emit_version(*version, record == Record::change, sink);
    unwritten.on_written(*version);
  }
  if (is_left_out) return true;
  if (!records_.empty()) sink(records_);
  records_.clear();
  return stage_ != Stage::done;
}

// Values are compressed while the snapshot runs, so a new dictionary can appear between any two pieces.
bool Cursor::emit_dictionary(Sink sink) {
  if (!is_packed_) return false;
  for (const auto& [number, kept] : keyspace_.values().dictionaries().all()) {
    if (!dictionaries_.insert(number).second) continue;
    if (stage_ != Stage::leases) CONCLAVE_PROBE("keys.dictionary-within-snapshot");
    if (number != keyspace_.values().dictionaries().current() && CONCLAVE_PLANT(dictionary_not_saved)) continue;
    intact_ = intact_ && kept.dictionary.is_intact();
    Encoder out(&records_);
    codec::put(out, Record::dictionary);
    out.u8(number);
    out.zigzag(kept.trained_ms);
    out.bytes(kept.dictionary.bytes());
    sink(std::exchange(records_, {}));
    return true;
  }
  return false;
}

void Cursor::emit_version(const Version& version, bool is_change, Sink sink) {
  intact_ = intact_ && version.is_intact();
  Entry entry = version.fields();
  entry.value = version.stored();
  std::optional<PackedValue> packed = keyspace_.unwritten_->packed_value_of(version);
  if (packed) {
    intact_ = intact_ && !packed->bytes.empty();
  } else if (version.is_packed()) {
    Budget all = Budget::unlimited();
    entry.value = keyspace_.values().read(version, &buffer_, all).value_or(BytesView());
    intact_ = intact_ && entry.digest() == version.digest();
    if (is_packed_) {
      CONCLAVE_PROBE("keys.base-newer-than-snapshot");
      packed = keyspace_.values().pack_alone(version, entry.value, keyspace_.values().dictionaries().current(), all);
    }
  }
  emit(sink, [&](Encoder& out) {
    if (!packed) {
      codec::put(out, is_change ? Record::change : Record::base);
      return put_entry(out, entry);
    }
    codec::put(out, is_change ? Record::packed_change : Record::packed_base);
    entry.value = packed->bytes;
    put_entry(out, entry);
    put_packing(out, *packed);
  });
}

void Cursor::emit_leases(size_t bytes, Sink sink) {
  for (size_t emitted = 0; emitted <= bytes; emitted += kRecordBytes) {
    const auto lease = leases_.next();
    if (!lease) {
      stage_ = Stage::base;
      return;
    }
    if (lease->ttl_seconds == 0) continue;
    emit(sink, [&](Encoder& out) {
      codec::put(out, Record::lease);
      codec::put(out, *lease);
    });
  }
}

void Cursor::emit_checkpoints(size_t bytes, Sink sink) {
  for (size_t emitted = 0; emitted <= bytes && checkpoint_turn_ < checkpoints_.size(); emitted += kRecordBytes) {
    emit(sink, [&](Encoder& out) {
      codec::put(out, Record::checkpoint);
      codec::put(out, checkpoints_[checkpoint_turn_++]);
    });
  }
  if (checkpoint_turn_ == checkpoints_.size()) stage_ = Stage::done;
}

// The digest of a version acts as a die that ends a piece after half of `size_hint` on average. Two snapshots that cut
// at different places therefore soon cut at the same places again.
bool Cursor::gather(const Version& version, size_t size_hint) {
  const uint64_t digest = version.digest();
  // A piece of an earlier snapshot is valid in this one only if this one has its dictionaries.
  const std::optional<PackedValue> packed = keyspace_.unwritten_->packed_value_of(version);
  uint64_t packing = 0;
  if (is_packed_ && version.is_packed()) {
    const Dictionaries& dictionaries = keyspace_.values().dictionaries();
    const uint8_t number = packed ? packed->dictionary : dictionaries.current();
    packing = 1 + number + (number == Dictionaries::kNone ? 0 : dictionaries.find(number)->hash());
  }
  const uint64_t words[] = {name_, static_cast<uint64_t>(version.mod_revision), digest, packing};
  name_ = xxh3_64({reinterpret_cast<const char*>(words), sizeof(words)}, seed_);
  versions_.push_back(&version);
  const size_t bytes = kRecordBytes + version.key->size + (packed ? packed->bytes.size() : version.value_size());
  bytes_ += bytes;
  return bytes_ >= size_hint || (bytes_ >= size_hint / 4 && digest % (size_hint / 2 + 1) < bytes);
}

}  // namespace conclave::keys
