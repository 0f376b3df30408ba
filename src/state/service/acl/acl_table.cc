#include "state/service/acl/acl_table.h"

#include <algorithm>

#include "base/assert.h"
#include "base/checksum.h"
#include "base/codec/codec.h"

namespace conclave::state {

Bytes AclTable::key_of(const Acl& acl) {
  Bytes key;
  Encoder out(&key);
  for (const AclEntry& entry : acl) {
    out.varint(entry.permissions);
    out.bytes(entry.scheme);
    out.bytes(entry.id);
  }
  return key;
}

uint64_t AclTable::hash_of(const Acl& acl) {
  return xxh3_64(key_of(acl));
}

// Its texts are there twice: in the list, and in its key.
uint64_t AclTable::memory_bytes_of(const Acl& acl) {
  constexpr uint64_t kListBytes = 192;
  uint64_t bytes = kListBytes + (AclIndex::pays_for(acl) ? sizeof(AclIndex) + acl.size() * AclIndex::kEntryBytes : 0);
  for (const AclEntry& entry : acl) bytes += sizeof(AclEntry) + 2 * (entry.scheme.size() + entry.id.size());
  return bytes;
}

uint32_t AclTable::acquire(const Acl& acl) {
  if (last_ != 0 && *entry(last_).acl == acl) {
    ++entry(last_).uses;
    return last_;
  }
  last_ = look_up(acl);
  return last_;
}

uint32_t AclTable::look_up(const Acl& acl) {
  Bytes key = key_of(acl);
  if (const auto it = ids_.find(key); it != ids_.end()) {
    ++entry(it->second).uses;
    return it->second;
  }
  const uint32_t id = take_free_id();
  add(id, std::move(key), acl);
  return id;
}

uint32_t AclTable::take_free_id() {
  if (free_.empty()) return end_++;
  IdRange& range = free_.back();
  const uint32_t id = range.first++;
  if (range.first == range.end) free_.pop_back();
  return id;
}

void AclTable::add(uint32_t id, Bytes key, const Acl& acl) {
  const size_t block = id / kBlock;
  if (block >= blocks_.size()) blocks_.resize(block + 1);
  if (blocks_[block] == nullptr) blocks_[block] = std::make_unique<Block>();
  entry(id) = {std::make_shared<const Acl>(acl), xxh3_64(key), 1};
  ids_.emplace(std::move(key), id);
  if (AclIndex::pays_for(acl)) indexes_.emplace(get(id).get(), std::make_unique<AclIndex>(*get(id)));
  memory_bytes_ += memory_bytes_of(acl);
}

bool AclTable::restore(uint32_t id, const Acl& acl) {
  Bytes key = key_of(acl);
  if (id < end_ || ids_.contains(key)) return false;
  if (end_ < id) free_.push_back({end_, id});
  end_ = id + 1;
  add(id, std::move(key), acl);
  return true;
}

void AclTable::release(uint32_t id) {
  Entry& released = entry(id);
  CONCLAVE_ASSERT(released.uses > 0);
  if (--released.uses > 0) return;
  ids_.erase(key_of(*released.acl));
  memory_bytes_ -= memory_bytes_of(*released.acl);
  indexes_.erase(released.acl.get());
  released = {};
  if (last_ == id) last_ = 0;
  free_.push_back({id, id + 1});
}

const AclIndex* AclTable::index_of(const Acl& acl) const {
  const auto found = indexes_.find(&acl);
  return found == indexes_.end() ? nullptr : found->second.get();
}

uint32_t AclTable::after(uint32_t id) const {
  while (++id < end_) {
    if (holds(id)) return id;
    if (blocks_[id / kBlock] == nullptr) id |= kBlock - 1;
  }
  return 0;
}

bool AclTable::is_intact(uint32_t id) const {
  return hash_of(*get(id)) == hash(id);
}

void AclTable::clear(Discarded& discarded) {
  std::vector<std::unique_ptr<Block>> blocks = std::move(blocks_);
  discarded.take(blocks, [](const std::unique_ptr<Block>& block, Discarded& all) {
    if (block == nullptr) return;
    std::vector<Entry> entries(std::make_move_iterator(block->begin()), std::make_move_iterator(block->end()));
    all.take(entries);
  });
  discarded.take(ids_);
  discarded.take(indexes_);
  *this = {};
}

}  // namespace conclave::state
