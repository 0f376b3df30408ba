// Allocates versions, and compresses their values. Packing is local to a replica: the log, the responses and the
// digests have plain values, so two replicas may hold the same version in different forms. Pure.
//
// A new value waits in a queue, uncompressed. When its turn comes, the version before it becomes a delta against it,
// and then the value itself is compressed with a dictionary.
//
// Invariants:
//   V1  A delta is based on the next version of its key. The sweep frees the oldest versions first, so a base
//       outlives the values that need it.
//   V2  No version whose number is a multiple of kChainMax is a delta, which bounds the cost of a read.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/memory/value_blocks.h"
#include "base/work/budget.h"
#include "state/keys/packing/compressor.h"
#include "state/keys/packing/delta.h"
#include "state/keys/packing/dictionaries.h"
#include "state/keys/packing/secrecy.h"
#include "state/keys/users.h"
#include "state/keys/version.h"

namespace conclave::keys {

// A compressed value, as a snapshot has it.
struct PackedValue {
  Form form = Form::alone;
  uint8_t dictionary = Dictionaries::kNone;
  uint64_t plain_size = 0;
  uint64_t plain_hash = 0;
  BytesView bytes;
};

// Unlike its address alone, it does not stand for another version after this one is freed.
using VersionId = std::pair<const Version*, uint64_t>;
inline VersionId id_of(const Version& version) {
  return {&version, version.digest()};
}

class Values {
 public:
  static constexpr int64_t kChainMax = 16;
  static constexpr size_t kPackableBytesMin = 256, kPackableBytesMax = 2 << 20;

  // The memory that compression saves. Each value that it may compress takes a little more, so it can be negative.
  struct Savings {
    int64_t live = 0, overwritten = 0, deleted = 0;
    int64_t total() const { return live + overwritten + deleted; }
  };
  struct Figures {
    Savings saved;
    uint64_t packed_bytes = 0, packed_plain_bytes = 0;  // of the values that are compressed
    uint64_t backlog_bytes = 0;                         // of those that wait
  };

  // `users` are those of the same keyspace.
  explicit Values(const Users& users) : users_(users) {}

  // The version follows the newest one of the key. The key does not change.
  Version* make_version(Key* key, const Entry& entry, uint32_t place);
  // Likewise with another value than the entry's. REQUIRES: accepts(entry, value).
  Version* make_version(Key* key, const Entry& entry, const PackedValue& value);
  // Whether it can be read, provided that a delta gets its base.
  bool accepts(const Entry& entry, const PackedValue& value) const;
  // Moves the version to a new allocation. REQUIRES: only its key points to it.
  Version* move_version(Version* version);
  // Moves only the value. REQUIRES: it is packable.
  void move_value(Version& version);
  // The version has left the keyspace, and may be freed.
  void forget(Version& version);
  // Makes a forgotten version independent of its base and its dictionary.
  void unpack_forgotten(Version& version);
  // The versions are about to be discarded.
  void clear(Discarded& discarded);

  // Returns the plain value, which is valid until the keyspace or `*buffer` changes. It returns nothing if the memory
  // is damaged. REQUIRES: it is no deletion.
  std::optional<BytesView> read(const Version& version, Bytes* buffer, Budget& budget) const;
  // The same for a value that is likely to be read again soon.
  std::optional<BytesView> read_cached(const Version& version, Bytes* buffer, Budget& budget) const;
  void clear_cache() const;
  // Compresses the plain value of a version without keeping the result, which is valid until the next call of this
  // object.
  std::optional<PackedValue> pack_alone(const Version& version, BytesView value, uint8_t dictionary,
                                        Budget& budget) const;

  // The queue has positions that only grow.
  uint64_t end_of_queue() const { return first_queued_ + queue_.size(); }
  bool has_queued_before(uint64_t position) const { return first_queued_ < position; }
  // REQUIRES: the queue is not empty.
  void pack_next(Budget& budget);
  // Compresses a value again, which stands alone, with another dictionary.
  void recompress(Version& version, uint8_t dictionary, Budget& budget);
  // As Secrecy::is_shared().
  bool is_shared(const Version& version, Budget& budget) const {
    return secrecy_.is_shared(users_, version.key->name(), budget);
  }
  // Call it before values are compressed.
  void follow_users(Budget& budget) {
    if (secrecy_.follow(users_, budget)) dictionaries_.start_over();
  }
  void drop_unused_dictionaries() { dictionaries_.drop_unused(compressor_); }

  const Figures& figures() const { return figures_; }
  Dictionaries& dictionaries() { return dictionaries_; }
  const Dictionaries& dictionaries() const { return dictionaries_; }
  // `observer` gets each version whose compressed value is about to be replaced by a delta. It may be null.
  void before_delta(std::function<void(const Version&)> observer) { before_delta_ = std::move(observer); }

 private:
  Version* allocate(Key* key, const Entry& entry, uint32_t size_or_check, uint32_t place);
  // Adds the version to the figures, or with -1 removes it. Nothing that they depend on may change in between.
  void count(const Version& version, int sign);
  // Replaces the bytes and the form of a version that is not counted.
  void store(Version& version, Form form, BytesView bytes, uint8_t dictionary = Dictionaries::kNone);
  void repack(Version& version, Form form, BytesView bytes, uint8_t dictionary = Dictionaries::kNone);
  Version*& place_in_queue(const Version& version);
  bool pack_against_next(Version& version, Budget& budget);

  const Users& users_;
  ValueBlocks blocks_;
  mutable Compressor compressor_;
  DeltaEncoder deltas_;
  Dictionaries dictionaries_;
  Figures figures_;
  std::deque<Version*> queue_;  // A version that was freed leaves a null.
  uint64_t first_queued_ = 0;
  std::array<Bytes, 2> buffers_;
  mutable Bytes spare_;
  mutable absl::flat_hash_map<VersionId, Bytes> cache_;
  mutable size_t cache_bytes_ = 0;
  std::function<void(const Version&)> before_delta_;
  Secrecy secrecy_;
};

}  // namespace conclave::keys
