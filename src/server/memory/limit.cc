#include "server/memory/limit.h"

#include "server/memory/available.h"

namespace conclave::server {

bool MemoryLimit::refresh() {
  if (now_.bytes_given) return false;
  const size_t available = available_memory(read_);
  if (std::exchange(last_read_, available) != available || available == 0 || available == now_.bytes) return false;
  now_.bytes = available;
  if (!now_.tree_bytes_max_given) now_.tree_bytes_max = tree_share_of(available);
  return true;
}

}  // namespace conclave::server
