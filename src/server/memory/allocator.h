// What the server asks of the kernel and of mimalloc about its memory. Where another allocator has taken its place,
// as under a sanitizer, most of it does nothing.
#pragma once

#include <cstddef>

namespace conclave::server {

class Allocator {
 public:
  // Call it before the state is loaded. `huge_bytes`: up to so much is allocated in transparent huge pages; may be 0.
  explicit Allocator(size_t huge_bytes);

  // While it is thrifty, free pages are returned to the kernel at once, and no new huge pages are used.
  // `is_releasing` has only the first effect.
  void set_mode(bool is_thrifty, bool is_releasing);
  // Returns what the calling thread's heap has cached, and the free memory that all threads share. The kernel takes
  // about 150 ms for each GiB, so a thread with a large heap leaves this to another one.
  static void trim();
  // Hands the free pages of the calling thread's heap over, so that trim() on any thread can return them.
  static void collect();
  // Without files that are mapped, which the kernel can drop. 0: it is not known.
  static size_t resident_bytes();

 private:
  bool uses_huge_pages_;
  bool is_thrifty_ = false;
  long usual_delay_ms_ = 0;
};

}  // namespace conclave::server
