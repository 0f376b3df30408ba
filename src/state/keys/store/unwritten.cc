#include "state/keys/store/unwritten.h"

#include <utility>

#include "state/keys/store/allocation.h"

namespace conclave::keys {

Unwritten::~Unwritten() {
  garbage_.take(base_, [](Key* key, Discarded&) { free_key(key); });
  garbage_.take(changes_, [](const auto& change, Discarded&) { free_key(change.second); });
}

// Merges the retained keys with those of the keyspace. If both have a name, the base is the retained version.
bool Unwritten::take_base(const Index& keys, size_t steps, Take take) {
  auto live = keys.lower_bound(BytesView(*next_key_));
  auto retained = base_.lower_bound(BytesView(*next_key_));
  for (bool has_enough = false; live != keys.end() || retained != base_.end();) {
    const bool is_retained = retained != base_.end() && (live == keys.end() || (*retained)->name() <= (*live)->name());
    const Key& key = is_retained ? **retained++ : **live++;
    if (is_retained && live != keys.end() && (*live)->name() == key.name()) ++live;
    if (has_enough || steps == 0) return next_key_ = key.name(), false;

    const auto resumed = std::exchange(next_version_, std::nullopt);
    const Version* version = resumed && !is_retained && key.name() == *next_key_ ? *resumed : key.newest;
    for (; version != nullptr && is_after_base(*version); version = version->previous, --steps) {
      if (steps > 0) continue;
      next_version_ = version;  // It is not the newest one, so defragmentation does not move it.
      return next_key_ = key.name(), false;
    }
    if (version != nullptr && !version->is_deletion()) {
      has_enough = take(*version);
    } else if (steps > 0) {
      --steps;
    }
  }
  next_key_.reset();
  return true;
}

bool Unwritten::take_changes(absl::FunctionRef<const Version&(uint64_t)> change_at, Take take) {
  for (bool has_enough = false; !has_enough && next_change_ < extent_.end_of_changes; ++next_change_) {
    const Version& change = swept_.empty() ? change_at(next_change_) : *swept_.front();
    if (!swept_.empty()) swept_.pop_front();
    taken_revision_ = change.mod_revision;
    has_enough = take(change);
  }
  return next_change_ == extent_.end_of_changes;
}

void Unwritten::free_taken(size_t count) {
  for (; count > 0 && !base_.empty() && (!next_key_ || (*base_.begin())->name() < *next_key_); --count) {
    release(base_.extract(base_.begin()).value());
  }
  for (; count > 0 && !changes_.empty() && changes_.begin()->first < taken_revision_; --count) {
    release(changes_.extract(changes_.begin()).mapped());
  }
}

void Unwritten::on_swept(uint64_t position, const Version& change) {
  if (position >= next_change_ && position < extent_.end_of_changes) swept_.push_back(&change);
}

bool Unwritten::retain(uint64_t position, Version* version) {
  if (position < extent_.first_change) return false;  // It was compacted before the snapshot began.
  const BytesView name = version->key->name();
  if (next_version_ && name == next_key_) next_version_ = nullptr;  // The sweep drops the oldest versions first.
  if (is_after_base(*version)) {
    if (version->mod_revision < taken_revision_ || version->mod_revision > extent_.last_revision) return false;
    changes_.emplace(version->mod_revision, adopt(version));
  } else {
    if (version->is_deletion() || !next_key_ || name < *next_key_) return false;
    base_.insert(adopt(version));
  }
  return true;
}

Key* Unwritten::adopt(Version* version) {
  if (version->is_packed() && !takes_packed(*version)) values_.unpack_forgotten(*version);
  if (version->is_packable()) version->held().next = nullptr;
  version->previous = nullptr;
  version->key = make_key(version->key->name());
  version->key->newest = version;
  bytes_ += key_bytes(version->key->size) + memory_bytes(*version);
  return version->key;
}

void Unwritten::release(Key* retained) {
  bytes_ -= key_bytes(retained->size) + memory_bytes(*retained->newest);
  free_key(retained);
}

}  // namespace conclave::keys
