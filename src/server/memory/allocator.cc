#include "server/memory/allocator.h"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <dlfcn.h>
#include <malloc.h>
#include <memory>
#include <mimalloc.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>
#include <utility>

#include "base/codec/text.h"
#include "os/read_file.h"

namespace conclave::server {
namespace {

#if MI_MALLOC_VERSION > 210
constexpr mi_option_t kReturnDelay = mi_option_purge_delay;
#else
constexpr mi_option_t kReturnDelay = mi_option_decommit_delay;
#endif
constexpr size_t kSegmentBytes = 32 << 20;
constexpr size_t kAmpleBytes = size_t{1} << 30;
constexpr long kAmpleDelayMs = 60'000;

// The function is not linked directly, since the program may run without mimalloc.
template <class Function, class... Arguments>
auto call(const char* name, Arguments... arguments) {
  auto* const function = reinterpret_cast<Function*>(dlsym(RTLD_DEFAULT, name));
  using Returned = decltype(function(arguments...));
  return function == nullptr ? Returned() : function(arguments...);
}

void allow_huge_pages(bool allowed) {
  prctl(PR_SET_THP_DISABLE, allowed ? 0UL : 1UL, 0UL, 0UL, 0UL);
}

// With its own option for huge pages, mimalloc never returns any of them. So it gets a range of addresses that asks for
// them, and takes it for ordinary memory. If that cannot be reserved, it uses small pages.
void reserve_huge_pages(size_t bytes) {
  static bool is_reserved = false;  // A program may load its first state before the server's own Allocator exists.
  if (std::exchange(is_reserved, true) || dlsym(RTLD_DEFAULT, "mi_manage_os_memory") == nullptr) return;
  const auto in_first_segment = std::make_unique<char>();
  char* const first = in_first_segment.get() - reinterpret_cast<uintptr_t>(in_first_segment.get()) % kSegmentBytes;
  madvise(first, kSegmentBytes, MADV_HUGEPAGE);
  size_t size = bytes + 2 * kSegmentBytes;
  void* range = mmap(nullptr, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (range == MAP_FAILED) return;
  madvise(range, size, MADV_HUGEPAGE);
  std::align(2 * kSegmentBytes, bytes, range, size);
  call<decltype(mi_manage_os_memory)>("mi_manage_os_memory", range, bytes, /*is_committed=*/false, /*is_large=*/false,
                                      /*is_zero=*/true, /*numa_node=*/-1);
}

}  // namespace

Allocator::Allocator(size_t huge_bytes)
    : uses_huge_pages_(huge_bytes > 0), usual_delay_ms_(call<decltype(mi_option_get)>("mi_option_get", kReturnDelay)) {
  call<decltype(mi_option_disable)>("mi_option_disable", mi_option_large_os_pages);
  const char* const wanted = std::getenv("MIMALLOC_LARGE_OS_PAGES");
  if (!uses_huge_pages_) {
    allow_huge_pages(false);
  } else if (wanted == nullptr || std::string_view(wanted) != "0") {
    reserve_huge_pages(huge_bytes);
  }
  // By default, mimalloc returns free pages after 25 ms or less. A busy server frees and allocates buffers for its log
  // all the time, so it would keep faulting them in again, and each return splits a huge page.
  if (huge_bytes < kAmpleBytes) return;
  usual_delay_ms_ = std::max(usual_delay_ms_, kAmpleDelayMs);
  call<decltype(mi_option_set)>("mi_option_set", kReturnDelay, usual_delay_ms_);
}

void Allocator::set_mode(bool is_thrifty, bool is_releasing) {
  call<decltype(mi_option_set)>("mi_option_set", kReturnDelay, is_thrifty || is_releasing ? 0 : usual_delay_ms_);
  if (std::exchange(is_thrifty_, is_thrifty) != is_thrifty && uses_huge_pages_) allow_huge_pages(!is_thrifty);
}

void Allocator::trim() {
  call<decltype(mi_thread_init)>("mi_thread_init");  // mi_collect() does nothing on a thread without a heap.
  call<decltype(mi_collect)>("mi_collect", true);
  malloc_trim(0);  // for a build without mimalloc
}

void Allocator::collect() {
  call<decltype(mi_collect)>("mi_collect", false);
}

size_t Allocator::resident_bytes() {
  const std::string text = os::read_whole_file("/proc/self/statm").value_or("");
  std::string_view fields = text;
  const auto next = [&] { return parse_number<size_t>(take_until(' ', &fields)).value_or(0); };
  next();
  const size_t resident = next(), of_files = next();
  return (resident - std::min(resident, of_files)) * static_cast<size_t>(sysconf(_SC_PAGESIZE));
}

}  // namespace conclave::server
