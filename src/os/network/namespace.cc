#include "os/network/namespace.h"

#include <sys/stat.h>

#include "base/checksum.h"
#include "os/read_file.h"

namespace conclave::os {

uint64_t network_namespace_id() {
  const auto boot = read_whole_file("/proc/sys/kernel/random/boot_id");
  struct stat space{};
  if (!boot || stat("/proc/thread-self/ns/net", &space) != 0) return 0;
  return xxh3_64(*boot, space.st_ino);
}

}  // namespace conclave::os
