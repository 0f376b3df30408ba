// Finds a key by its name with a hash table. A search of the ordered index reads about twenty keys, each of which may
// miss the cache. The table uses linear hashing: each insertion splits one bucket, so growing never takes long. It does
// not own the keys. Pure.
#pragma once

#include <array>
#include <bit>
#include <cstdint>
#include <deque>
#include <utility>

#include "base/checksum.h"
#include "base/work/discarded.h"
#include "base/work/prefetch.h"
#include "state/keys/version.h"

namespace conclave::keys {

class NameIndex {
 public:
  NameIndex() = default;
  NameIndex(const NameIndex&) = delete;
  NameIndex& operator=(const NameIndex&) = delete;

  Key* find(BytesView name) const {
    Key* key = buckets_[bucket_of(name)];
    while (key != nullptr && key->name() != name) key = key->next_in_bucket;
    return key;
  }
  // Call it for each key of a batch before the first find(), so that their cache misses overlap. Each call loads the
  // bucket of its own name, the key of an earlier name, and the version of a still earlier one.
  void prefetch(BytesView name) const {
    const auto first_in = [this](size_t age) {
      const size_t bucket = expected_[(prefetches_ - age) % expected_.size()];
      return bucket < buckets_.size() ? buckets_[bucket] : nullptr;
    };
    const size_t own = expected_[++prefetches_ % expected_.size()] = bucket_of(name);
    __builtin_prefetch(static_cast<const void*>(&buckets_[own]));
    prefetch_start(first_in(2));
    if (const Key* const key = first_in(4)) {
      prefetch_start(key->newest);
      prefetch_start(key->next_in_bucket);
    }
  }
  // REQUIRES: no key has that name.
  void insert(Key* key) {
    Key* const split = std::exchange(buckets_[buckets_.size() - std::bit_floor(buckets_.size())], nullptr);
    buckets_.push_back(nullptr);
    key->next_in_bucket = split;
    link_all(key);
  }
  void erase(const Key* key) {
    link_to(key) = key->next_in_bucket;
    Key* const merged = buckets_.back();
    buckets_.pop_back();
    link_all(merged);
  }
  // `copy` has the same bytes as `key`.
  void replace(const Key* key, Key* copy) { link_to(key) = copy; }
  void clear(Discarded& discarded) {
    discarded.take(buckets_);
    buckets_.push_back(nullptr);
  }

 private:
  // The address of the table seeds the hash, so that clients cannot choose names that collide. Nothing depends on the
  // order within the table.
  size_t bucket_of(BytesView name) const {
    const size_t half = std::bit_floor(buckets_.size());
    const size_t bucket = xxh3_64(name, reinterpret_cast<uintptr_t>(this)) & (2 * half - 1);
    return bucket < buckets_.size() ? bucket : bucket - half;
  }
  static void prefetch_start(const void* object) {
    if (object != nullptr) conclave::prefetch({static_cast<const char*>(object), kCacheLineBytes});
  }
  Key*& link_to(const Key* key) {
    Key** link = &buckets_[bucket_of(key->name())];
    while (*link != key) link = &(*link)->next_in_bucket;
    return *link;
  }
  void link_all(Key* chain) {
    while (chain != nullptr) {
      Key* const key = std::exchange(chain, chain->next_in_bucket);
      key->next_in_bucket = std::exchange(buckets_[bucket_of(key->name())], key);
    }
  }

  std::deque<Key*> buckets_{nullptr};         // There is one more bucket than there are keys.
  mutable std::array<size_t, 8> expected_{};  // the buckets of the last prefetches
  mutable size_t prefetches_ = 0;
};

}  // namespace conclave::keys
