#include "state/keys/snapshot/cursor.h"

#include <utility>

#include "base/assert.h"
#include "state/keys/snapshot/record.h"

namespace conclave::keys {

Cursor::Cursor(Keyspace& keyspace)
    : keyspace_(keyspace),
      base_revision_(keyspace.compacted() - 1),
      imports_(keyspace.imports_),
      change_turn_(keyspace.first_kept_),
      end_of_changes_(keyspace.end_of_changes()) {
  CONCLAVE_ASSERT(keyspace.is_open());
  CONCLAVE_ASSERT(!keyspace.snapshot_needs_);
  keyspace.snapshot_needs_ = change_turn_;
  Encoder out(&head_);
  codec::put(out, Record::head);
  out.zigzag(keyspace.revision());
  out.zigzag(keyspace.compacted());
  out.raw(keyspace.users().encoded());
  out.varint(keyspace.urls().size());
  for (const auto& [member, url] : keyspace.urls()) codec::put(out, AnnounceRequest{member, url});
}

bool Cursor::next(size_t size_hint, Bytes* out) {
  const size_t end = out->size() + size_hint;
  out->append(std::exchange(head_, {}));
  if (!emit_leases(size_hint, out)) return true;
  if (key_turn_) emit_base(end, out);
  if (key_turn_) return true;
  for (bool first = true; change_turn_ < end_of_changes_ && (first || out->size() < end); first = false) {
    emit(false, keyspace_.change(change_turn_++), out);
  }
  keyspace_.snapshot_needs_ = change_turn_;
  return change_turn_ < end_of_changes_;
}

bool Cursor::emit_leases(size_t bytes, Bytes* out) {
  constexpr size_t kLeaseRecordBytes = 16;
  Encoder encoder(out);
  for (size_t emitted = 0; emitted <= bytes; emitted += kLeaseRecordBytes) {
    const auto lease = leases_.next();
    if (!lease) return true;
    if (lease->ttl_seconds == 0) continue;
    codec::put(encoder, Record::lease);
    codec::put(encoder, *lease);
  }
  return false;
}

void Cursor::emit_base(size_t end, Bytes* out) {
  constexpr size_t kStepBytes = 16;  // a version that is passed over takes about the time of so many
  const auto is_later = [this](const Version& version) {
    return version.mod_revision > base_revision_ || version.place > (Version::kImported | imports_);
  };
  size_t passed_over = 0;
  auto key = keyspace_.keys_.lower_bound(BytesView(*key_turn_));
  for (bool first = true; key != keyspace_.keys_.end() && (first || out->size() + passed_over < end); first = false) {
    const Version* version = version_turn_ != nullptr ? std::exchange(version_turn_, nullptr) : (*key)->newest;
    while (version != nullptr && is_later(*version)) {
      version = version->previous;
      passed_over += kStepBytes;
      if (version == nullptr || out->size() + passed_over < end) continue;
      version_turn_ = version;
      key_turn_ = (*key)->name();
      return;
    }
    ++key;
    if (version != nullptr && !version->is_deletion()) emit(true, *version, out);
  }
  key_turn_ = key == keyspace_.keys_.end() ? std::nullopt : std::optional(Bytes((*key)->name()));
}

void Cursor::emit(bool of_base, const Version& version, Bytes* out) {
  intact_ = intact_ && version.is_intact();
  Encoder encoder(out);
  codec::put(encoder, of_base ? Record::base : Record::change);
  put_entry(encoder, version.entry());
}

}  // namespace conclave::keys
