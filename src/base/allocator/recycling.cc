// Replaces operator new and delete in Conclave's own programs. Each thread keeps a few freed blocks of each small size,
// and reuses the newest one first, because it is still in the processor's cache. mimalloc instead goes through a whole
// page before it reuses a block.
//
// Only the sized operator delete keeps a block. Code that moves data to undo fragmentation uses the unsized one.
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdlib>
#include <new>

namespace {

constexpr size_t kStepBytes = 8;
constexpr size_t kSizes = 256;
constexpr size_t kKeptBytesPerSize = 8 << 10;

struct Block {
  Block* next;
};
struct FreeList {
  Block* newest;
  size_t room;  // It is 0 before the thread's first allocation, and after the thread has ended.
};

constinit thread_local std::array<FreeList, kSizes> free_lists{};

class ThreadLifetime {
 public:
  ThreadLifetime() {
    for (size_t size = 0; size < kSizes; ++size) free_lists[size].room = kKeptBytesPerSize / kStepBytes / (size + 1);
  }
  ~ThreadLifetime() {
    for (FreeList& list : free_lists) {
      list.room = 0;
      while (Block* const block = list.newest) {
        list.newest = block->next;
        std::free(block);
      }
    }
  }
};

// Requests for 0 bytes wrap around, and so have no list.
FreeList* list_for(size_t bytes) {
  const size_t size = (bytes - 1) / kStepBytes;
  return size < kSizes ? &free_lists[size] : nullptr;
}

[[gnu::noinline]] void* allocate_fresh(size_t bytes) {
  static thread_local const ThreadLifetime lifetime;
  const size_t rounded =
      list_for(bytes) == nullptr ? std::max<size_t>(bytes, 1) : (bytes + kStepBytes - 1) & -kStepBytes;
  while (true) {
    if (void* const block = std::malloc(rounded)) return block;
    const std::new_handler handler = std::get_new_handler();
    if (handler == nullptr) throw std::bad_alloc();
    handler();
  }
}

}  // namespace

void* operator new(size_t bytes) {
  FreeList* const list = list_for(bytes);
  if (list == nullptr || list->newest == nullptr) return allocate_fresh(bytes);
  Block* const block = list->newest;
  list->newest = block->next;
  ++list->room;
  return block;
}

void operator delete(void* block) noexcept {
  std::free(block);
}

void operator delete(void* block, size_t bytes) noexcept {
  FreeList* const list = list_for(bytes);
  if (list == nullptr || list->room == 0 || block == nullptr) return std::free(block);
  list->newest = new (block) Block{list->newest};
  --list->room;
}
