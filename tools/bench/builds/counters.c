// A library to preload into a server. It counts the bytes that memcpy and memmove copy, and the calls of malloc and
// operator new. The counters are two 64-bit integers in the file "counters" of the working directory.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

enum { kCopiedBytes, kAllocations, kCounters };

static uint64_t before_start[kCounters];
static uint64_t* counters = before_start;

__attribute__((constructor)) static void map_counters(void) {
  const int file = open("counters", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (file < 0 || ftruncate(file, sizeof(before_start)) != 0) _exit(1);
  counters = mmap(NULL, sizeof(before_start), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (counters == MAP_FAILED) _exit(1);
  close(file);
}

#define COUNT(name, counter, amount, parameters, arguments)           \
  void* name parameters {                                             \
    static __typeof__(name)* real;                                    \
    if (real == NULL) real = dlsym(RTLD_NEXT, #name);                 \
    __atomic_fetch_add(&counters[counter], amount, __ATOMIC_RELAXED); \
    return real arguments;                                            \
  }

COUNT(memcpy, kCopiedBytes, size, (void* to, const void* from, size_t size), (to, from, size))
COUNT(memmove, kCopiedBytes, size, (void* to, const void* from, size_t size), (to, from, size))
COUNT(malloc, kAllocations, 1, (size_t size), (size))
COUNT(_Znwm, kAllocations, 1, (size_t size), (size))  // operator new
COUNT(_Znam, kAllocations, 1, (size_t size), (size))  // operator new[]
