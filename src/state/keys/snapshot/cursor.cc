#include "state/keys/snapshot/cursor.h"

#include <utility>

#include "base/assert.h"
#include "base/checksum.h"
#include "state/keys/snapshot/record.h"

namespace conclave::keys {
namespace {

constexpr size_t kSinkBytes = 32 << 10;
constexpr size_t kRecordBytes = 16;  // about, without key and value

}  // namespace

Cursor::Cursor(Keyspace& keyspace, uint64_t seed)
    : keyspace_(keyspace),
      seed_(seed),
      base_revision_(keyspace.compacted() - 1),
      imports_(keyspace.imports_),
      change_turn_(keyspace.first_kept_),
      end_of_changes_(keyspace.end_of_changes()) {
  CONCLAVE_ASSERT(keyspace.is_open());
  CONCLAVE_ASSERT(!keyspace.snapshot_needs_);
  keyspace.snapshot_needs_ = change_turn_;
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
  switch (stage_) {
    case Stage::leases:
      emit_leases(size_hint, sink);
      break;
    case Stage::base:
      gather_base(size_hint);
      break;
    case Stage::changes:
      gather_changes(size_hint);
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

void Cursor::gather_base(size_t size_hint) {
  const auto is_later = [this](const Version& version) {
    return version.mod_revision > base_revision_ || version.place > (Version::kImported | imports_);
  };
  size_t steps_left = size_hint / kRecordBytes + 1;  // for versions that are passed over
  bool has_ended = false;
  for (auto key = keyspace_.keys_.lower_bound(BytesView(key_turn_)); key != keyspace_.keys_.end(); ++key) {
    if (has_ended) {
      key_turn_ = (*key)->name();
      return;
    }
    const Version* version = version_turn_ != nullptr ? std::exchange(version_turn_, nullptr) : (*key)->newest;
    for (; version != nullptr && is_later(*version) && steps_left > 0; --steps_left) version = version->previous;
    if (version != nullptr && is_later(*version)) {
      if (version != (*key)->newest) version_turn_ = version;
      key_turn_ = (*key)->name();
      return;
    }
    if (version != nullptr && !version->is_deletion()) {
      has_ended = gather(*version, size_hint);
    } else if (steps_left > 0) {
      --steps_left;
    }
    has_ended = has_ended || steps_left == 0;
  }
  stage_ = Stage::changes;
}

void Cursor::gather_changes(size_t size_hint) {
  while (change_turn_ < end_of_changes_) {
    if (gather(keyspace_.change(change_turn_++), size_hint)) break;
  }
  keyspace_.snapshot_needs_ = change_turn_;
  if (change_turn_ == end_of_changes_) stage_ = Stage::checkpoints;
}

}  // namespace conclave::keys
