#include "state/keys/store/unwritten.h"

#include <utility>

#include "state/keys/store/allocation.h"

namespace conclave::keys {

Unwritten::Unwritten(const Extent& extent, Values& values, Discarded& garbage)
    : extent_(extent), values_(values), garbage_(garbage) {
  if (extent.is_packed) values_.before_delta([this](const Version& version) { keep_former_value(version); });
}

Unwritten::~Unwritten() {
  values_.before_delta(nullptr);
  garbage_.take(former_values_);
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

// Otherwise the snapshot would have to compress the value again, which takes several times as long as writing it.
void Unwritten::keep_former_value(const Version& version) {
  const Version::Held& held = version.held();
  if (version.mod_revision > extent_.last_revision || held.next->mod_revision <= extent_.last_revision) return;
  const bool is_due =
      is_after_base(version) ? version.mod_revision >= taken_revision_ : next_key_ && version.key->name() >= *next_key_;
  if (!is_due) return;
  FormerValue former{static_cast<uint8_t>(held.dictionary), xxh3_64(version.stored()), Bytes(version.stored())};
  bytes_ += former.memory_bytes();
  former_values_.emplace(id_of(version), std::move(former));
}

std::optional<PackedValue> Unwritten::packed_value_of(const Version& version) const {
  if (!extent_.is_packed || !version.is_packed()) return std::nullopt;
  const Version::Held& held = version.held();
  PackedValue value{held.form, static_cast<uint8_t>(held.dictionary), version.value_size(), held.plain_hash,
                    version.stored()};
  if (held.form == Form::alone || (held.next != nullptr && held.next->mod_revision <= extent_.last_revision))
    return value;
  const auto found = former_values_.find(id_of(version));
  if (found == former_values_.end()) return held.next == nullptr ? std::optional(value) : std::nullopt;
  const FormerValue& former = found->second;
  value.form = Form::alone;
  value.dictionary = former.dictionary;
  value.bytes = xxh3_64(former.bytes) == former.check ? BytesView(former.bytes) : BytesView();
  return value;
}

void Unwritten::on_written(const Version& version) {
  if (former_values_.empty()) return;
  if (const auto former = former_values_.extract(id_of(version))) bytes_ -= former.mapped().memory_bytes();
}

Key* Unwritten::adopt(Version* version) {
  if (version->is_packed() && !packed_value_of(*version)) values_.unpack_forgotten(*version);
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
