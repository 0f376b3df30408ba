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

// Its texts are there twice: in the list, and in its key.
uint64_t AclTable::memory_bytes_of(const Acl& acl) {
  constexpr uint64_t kListBytes = 192;
  uint64_t bytes = kListBytes;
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
  released = {};
  if (last_ == id) last_ = 0;
  free_.push_back({id, id + 1});
}

std::vector<std::pair<uint32_t, std::shared_ptr<const Acl>>> AclTable::all() const {
  std::vector<std::pair<uint32_t, std::shared_ptr<const Acl>>> out;
  out.reserve(ids_.size());
  for (size_t block = 0; block < blocks_.size(); ++block) {
    if (blocks_[block] == nullptr) continue;
    for (uint32_t i = 0; i < kBlock; ++i) {
      const Entry& held = (*blocks_[block])[i];
      if (held.uses > 0) out.emplace_back(static_cast<uint32_t>(block) * kBlock + i, held.acl);
    }
  }
  return out;
}

bool AclTable::intact() const {
  return std::ranges::all_of(all(),
                             [this](const auto& held) { return xxh3_64(key_of(*held.second)) == hash(held.first); });
}

void AclTable::clear() {
  *this = {};
}

}  // namespace conclave::state
