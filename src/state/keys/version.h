// A key and its versions, as they lie in memory: each is one allocation with its bytes behind it. A value that may be
// compressed has an allocation of its own, because readers point to versions. Pure.
#pragma once

#include <cstdint>
#include <limits>
#include <utility>

#include "base/bytes.h"
#include "base/checksum.h"
#include "state/keys/operations.h"

namespace conclave::keys {

// A version of a key without its memory.
struct Entry {
  BytesView key;
  BytesView value;
  int64_t create_revision = 0;
  int64_t mod_revision = 0;
  int64_t version = 0;  // 0: a deletion, which has only key and mod_revision
  int64_t lease = 0;

  uint64_t digest() const { return digest(xxh3_64(value)); }
  // The same for a value with this hash.
  uint64_t digest(uint64_t value_hash) const;
  KeyValue copy() const { return {Bytes(key), create_revision, mod_revision, version, Bytes(value), lease}; }
  static Entry of(const KeyValue& kv) {
    return {kv.key, kv.value, kv.create_revision, kv.mod_revision, kv.version, kv.lease};
  }
};

// What a version adds to the digest of the history. `of_replaced` is 0 if the key did not exist.
constexpr uint64_t history_digest(uint64_t of_version, uint64_t of_replaced) {
  return of_version + 3 * of_replaced;
}

// A point in the history: after a revision, or after its first few writes.
struct Moment {
  int64_t revision = std::numeric_limits<int64_t>::max();
  uint32_t writes = std::numeric_limits<uint32_t>::max();
};

// How a value is held (packing/values.h). Snapshots contain the numbers of the last two.
enum class Form : uint32_t {
  queued,  // It is plain, and waits to be compressed.
  plain,
  alone,  // It is compressed with zstd, usually with a dictionary.
  delta,  // It is stored as its differences from the next version.
};

struct Version;

struct Key {
  Version* newest = nullptr;
  Key* next_in_bucket = nullptr;  // of the NameIndex
  uint32_t size = 0;
  uint32_t stretch = 0;  // its number in the Census

  BytesView name() const { return {reinterpret_cast<const char*>(this + 1), size}; }
  // Null: the key did not exist then.
  const Version* at(Moment moment) const;
};

struct Version {
  // In `place`, with the number of the import: it was born later than its revision says.
  static constexpr uint32_t kImported = uint32_t{1} << 31;
  static constexpr uint32_t kDeletion = uint32_t{1} << 31;
  static constexpr uint32_t kPackable = uint32_t{1} << 30;

  // Lies behind the version, before the value. A deletion has neither, because each key reserves the room for one.
  struct Put {
    int64_t create_revision;
    int64_t version;
    int64_t lease;
    uint64_t digest;
  };

  // Takes the place of a value that may be compressed.
  struct Held {
    static constexpr uint32_t kSizeMax = (1 << 22) - 1;

    char* bytes = nullptr;
    Version* next = nullptr;  // of the key; null if this is the newest
    uint64_t plain_hash = 0;
    uint32_t check_or_position = 0;  // the checksum of packed bytes, or the position in the queue
    uint32_t size : 22 = 0;          // of `bytes`
    Form form : 2 = Form::plain;
    uint32_t dictionary : 6 = 0;
    bool has_tried_next : 1 = false;  // as a base
  };

  Version* previous;  // null: there was none, or it is compacted
  Key* key;
  int64_t mod_revision;
  uint32_t size_or_check;  // the size of the plain value, maybe with kPackable; or kDeletion, with the lower bits of
                           // the digest
  uint32_t place;          // of its write in its revision; known only to the process that applied it

  bool is_deletion() const { return size_or_check >= kDeletion; }
  // REQUIRES: it is no deletion.
  const Put& put() const { return *reinterpret_cast<const Put*>(this + 1); }
  size_t value_size() const { return is_deletion() ? 0 : size_or_check & ~kPackable; }
  int64_t lease() const { return is_deletion() ? 0 : put().lease; }
  uint64_t digest() const { return is_deletion() ? fields().digest() : put().digest; }
  // The entry without its value, which Keyspace::entry_of() adds.
  Entry fields() const {
    if (is_deletion()) return {.key = key->name(), .value = {}, .mod_revision = mod_revision};
    return {key->name(), {}, put().create_revision, mod_revision, put().version, put().lease};
  }

  bool is_packable() const { return (size_or_check & (kDeletion | kPackable)) == kPackable; }
  // REQUIRES of both: it is packable.
  const Held& held() const { return *reinterpret_cast<const Held*>(&put() + 1); }
  Held& held() { return *reinterpret_cast<Held*>(reinterpret_cast<Put*>(this + 1) + 1); }
  bool is_packed() const { return is_packable() && held().form >= Form::alone; }
  // The bytes in memory, which are the value unless it is packed.
  BytesView stored() const {
    if (is_packable()) return {held().bytes, held().size};
    return is_deletion() ? BytesView() : BytesView(reinterpret_cast<const char*>(&put() + 1), size_or_check);
  }
  size_t allocated_bytes() const {
    return sizeof(Version) + (is_deletion() ? 0 : sizeof(Put) + (is_packable() ? sizeof(Held) : size_or_check));
  }

  // REQUIRES: it is packed.
  uint32_t check_of_packed() const {
    const uint64_t seed = uint64_t{size_or_check} << 16 | held().dictionary << 8 | std::to_underlying(held().form);
    return static_cast<uint32_t>(xxh3_64(stored(), seed));
  }
  // Checks the bytes in memory. It does not decompress them, as the scrub does.
  bool is_intact() const {
    if (is_deletion()) return (static_cast<uint32_t>(fields().digest()) | kDeletion) == size_or_check;
    if (!is_packed()) return fields().digest(xxh3_64(stored())) == put().digest;
    return check_of_packed() == held().check_or_position && fields().digest(held().plain_hash) == put().digest;
  }
  bool is_after(Moment moment) const {
    return mod_revision > moment.revision || (mod_revision == moment.revision && place >= moment.writes);
  }
  // This one or the newest before it, as of then. Null: the key did not exist. Counts those that it passes over.
  const Version* at(Moment moment, size_t* looked_at = nullptr) const {
    const Version* found = this;
    while (found != nullptr && found->is_after(moment)) {
      found = found->previous;
      if (looked_at != nullptr) ++*looked_at;
    }
    return found == nullptr || found->is_deletion() ? nullptr : found;
  }
};

inline const Version* Key::at(Moment moment) const {
  return newest->at(moment);
}

struct ByName {
  using is_transparent = void;
  static BytesView name(const Key* key) { return key->name(); }
  static BytesView name(BytesView key) { return key; }
  bool operator()(const auto& a, const auto& b) const { return name(a) < name(b); }
};

// What they take of memory without compression, with their places in the indexes.
constexpr uint64_t key_bytes(size_t name_size) {
  return sizeof(Key) + name_size + 24;
}
constexpr uint64_t version_bytes(size_t value_size) {
  return sizeof(Version) + sizeof(Version::Put) + value_size + value_size / 16 + 8;
}
inline uint64_t version_bytes(const Version& version) {
  return version.is_deletion() ? sizeof(Version) : version_bytes(version.value_size());
}
// What it really takes.
inline uint64_t memory_bytes(const Version& version) {
  return version.is_packable() ? version_bytes(version.held().size) + sizeof(Version::Held) : version_bytes(version);
}
static_assert(sizeof(Version::Held) == 32);
inline constexpr uint64_t kHistoryEntryBytes = 24;
// What the deletion of a key will add. It counts as used while the key exists, so that deleting never takes more.
inline constexpr uint64_t kDeletionBytes = sizeof(Version) + kHistoryEntryBytes;
inline constexpr uint64_t kLeaseBytes = 192;  // with its clock at the master
inline constexpr uint64_t kCheckpointBytes = 32;

}  // namespace conclave::keys
