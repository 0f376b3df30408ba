// The network threads of a process. Loop thread only.
#pragma once

#include <memory>
#include <vector>

#include "os/network/network.h"

namespace conclave::os::threads {

class Link;

class Pool {
 public:
  // Starts `count` threads, which serve the connections of later calls of network.listen(address, accept). Those
  // listeners must not accept after the pool is destroyed. Error: a thread cannot be started.
  static Result<std::unique_ptr<Pool>> start(Loop& loop, Network& network, size_t count);
  ~Pool();

  // Each thread calls the function soon.
  void run_on_all(void (*function)());

 private:
  Pool();

  std::vector<std::unique_ptr<Link>> links_;
};

}  // namespace conclave::os::threads
