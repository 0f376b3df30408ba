// Memory for stored values. General allocators have four block sizes for each power of two, so a value of 2 KiB and its
// header would take 2.5 KiB. Here, blocks from 512 B to 17 KiB have sixteen sizes for each power of two. They are cut
// from slabs, and a slab returns to the general allocator as soon as it is empty. Pure.
#pragma once

#include <cstddef>
#include <memory>

#include "base/work/discarded.h"

namespace conclave {

// It must outlive its blocks.
class ValueBlocks {
 public:
  ValueBlocks();

  // The block is aligned to 8 bytes. It comes from the lowest slab that has room, so moving every value to a new block
  // leaves no more slabs than the values need.
  void* allocate(size_t bytes);
  // REQUIRES: `bytes` is what the block was allocated with.
  static void free(void* block, size_t bytes);
  // Blocks in the containers that `discarded` takes next may outlive this object.
  void keep_alive_in(Discarded& discarded) const;

  // Returns the memory that such a block takes.
  static size_t block_bytes(size_t bytes);
  size_t slab_bytes() const;

 private:
  union Slot;
  struct Slab;
  struct SizeClass;
  struct Sizes;

  std::shared_ptr<Sizes> sizes_;
};

}  // namespace conclave
