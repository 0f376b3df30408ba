#include "state/keys/snapshot/cursor.h"

#include <functional>
#include <utility>

#include "base/assert.h"
#include "base/checksum.h"
#include "state/keys/snapshot/record.h"

namespace conclave::keys {
namespace {

constexpr size_t kSinkBytes = 32 << 10;
constexpr size_t kRecordBytes = 16;  // about, without key and value

}  // namespace

Cursor::Cursor(Keyspace& keyspace, uint64_t seed) : keyspace_(keyspace), seed_(seed) {
  CONCLAVE_ASSERT(keyspace.is_open());
  CONCLAVE_ASSERT(!keyspace.unwritten_);
  const Unwritten::Extent extent{.base_revision = keyspace.compacted() - 1,
                                 .last_revision = keyspace.revision(),
                                 .imports = keyspace.imports_,
                                 .first_change = keyspace.first_kept_,
                                 .end_of_changes = keyspace.end_of_changes()};
  keyspace.unwritten_.emplace(extent, keyspace.garbage_);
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
  if (name_ != 0 && is_stored(name_)) return true;
  for (const Version* const version : versions_) {
    intact_ = intact_ && version->is_intact();
    emit(sink, [&](Encoder& out) {
      codec::put(out, record);
      put_entry(out, version->entry());
    });
  }
  if (!records_.empty()) sink(records_);
  records_.clear();
  return stage_ != Stage::done;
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
  const uint64_t words[] = {name_, static_cast<uint64_t>(version.mod_revision), digest};
  name_ = xxh3_64({reinterpret_cast<const char*>(words), sizeof(words)}, seed_);
  versions_.push_back(&version);
  const size_t bytes = kRecordBytes + version.key->size + version.value_size();
  bytes_ += bytes;
  return bytes_ >= size_hint || (bytes_ >= size_hint / 4 && digest % (size_hint / 2 + 1) < bytes);
}

}  // namespace conclave::keys
