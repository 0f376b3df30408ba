// Postpones SIGINT and SIGTERM while a program starts, until it is able to shut down in order.
#pragma once

#include <array>
#include <csignal>

namespace conclave::os {

// Create it before the first temporary file, child process or listening socket, and destroy it after the program has
// installed its own handlers. A second signal ends the process at once with 128 plus the signal's number, so that a
// startup that hangs can still be interrupted. At most one object exists in a process at a time.
class DeferredStop {
 public:
  DeferredStop();
  // Raises the postponed signal. If the program has installed no handler, the previous action applies.
  ~DeferredStop();
  DeferredStop(const DeferredStop&) = delete;
  DeferredStop& operator=(const DeferredStop&) = delete;

 private:
  static constexpr std::array kSignals{SIGINT, SIGTERM};

  std::array<struct sigaction, kSignals.size()> previous_{};
};

}  // namespace conclave::os
