#include "base/memory/value_blocks.h"

#include <algorithm>
#include <bit>
#include <map>
#include <new>
#include <set>
#include <utility>
#include <vector>

namespace conclave {
namespace {

constexpr size_t kPooledBytesMin = 512, kPooledBytesMax = 17 << 10;
// mimalloc returns a block of this size to the kernel by itself. Smaller ones share their pages with others.
constexpr size_t kSlabBytes = 256 << 10;
// Rare sizes get no slab, because it would be mostly empty.
constexpr size_t kBytesBeforeSlabs = 4 * kSlabBytes;

bool is_pooled(size_t bytes) {
  return bytes > kPooledBytesMin && bytes <= kPooledBytesMax;
}

size_t rounded_up(size_t bytes, size_t sizes_per_doubling) {
  const size_t step = std::max<size_t>(std::bit_floor(bytes - 1) / sizes_per_doubling, 16);
  return (bytes + step - 1) & ~(step - 1);
}

}  // namespace

// It precedes each block of a pooled size.
union ValueBlocks::Slot {
  Slab* slab;  // while the block is in use
  Slot* next_free;
};

// Its slots follow it.
struct ValueBlocks::Slab {
  bool is_full(size_t slot_bytes) const { return sizeof(Slab) + (used + 1) * slot_bytes > kSlabBytes; }

  SizeClass* size;
  Slot* free = nullptr;
  size_t used = 0;
};

struct ValueBlocks::SizeClass {
  size_t blocks = 0;
  size_t slabs = 0;
  std::set<Slab*> with_room;
  Slab none{this};  // Blocks from the general allocator point to it.
};

struct ValueBlocks::Sizes : std::map<size_t, SizeClass> {};

ValueBlocks::ValueBlocks() : sizes_(std::make_shared<Sizes>()) {}

size_t ValueBlocks::block_bytes(size_t bytes) {
  return is_pooled(bytes) ? rounded_up(bytes + sizeof(Slot), 16) : rounded_up(bytes, 4);
}

void* ValueBlocks::allocate(size_t bytes) {
  if (!is_pooled(bytes)) return ::operator new(bytes);
  const size_t slot_bytes = block_bytes(bytes);
  SizeClass& size = (*sizes_)[slot_bytes];
  if (++size.blocks * slot_bytes < kBytesBeforeSlabs)
    return new (::operator new(sizeof(Slot) + bytes)) Slot{&size.none} + 1;
  if (size.with_room.empty()) {
    size.with_room.insert(new (::operator new(kSlabBytes)) Slab{&size});
    ++size.slabs;
  }
  Slab* const slab = *size.with_room.begin();
  void* slot = reinterpret_cast<char*>(slab + 1) + slab->used++ * slot_bytes;
  if (slab->free != nullptr) slot = std::exchange(slab->free, slab->free->next_free);
  if (slab->is_full(slot_bytes)) size.with_room.erase(size.with_room.begin());
  return new (slot) Slot{slab} + 1;
}

void ValueBlocks::free(void* block, size_t bytes) {
  if (!is_pooled(bytes)) return ::operator delete(block);
  Slot* const slot = static_cast<Slot*>(block) - 1;
  Slab* const slab = slot->slab;
  SizeClass& size = *slab->size;
  --size.blocks;
  if (slab == &size.none) return ::operator delete(slot);
  if (slab->is_full(block_bytes(bytes))) size.with_room.insert(slab);
  slot->next_free = std::exchange(slab->free, slot);
  if (--slab->used > 0) return;
  size.with_room.erase(slab);
  --size.slabs;
  ::operator delete(slab);
}

// Discarded frees first what it has taken last.
void ValueBlocks::keep_alive_in(Discarded& discarded) const {
  std::vector owners{sizes_};
  discarded.take(owners);
}

size_t ValueBlocks::slab_bytes() const {
  size_t slabs = 0;
  for (const auto& [bytes, size] : *sizes_) slabs += size.slabs;
  return slabs * kSlabBytes;
}

}  // namespace conclave
