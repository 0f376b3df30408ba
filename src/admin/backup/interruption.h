// A step that is interrupted leaves nothing half done, however deep in a blocking call the program is.
#pragma once

#include <csignal>
#include <string>
#include <thread>

namespace conclave::cli {

// While this lives SIGINT, SIGTERM and SIGHUP remove a directory first, and then end the process as ever. Make it
// before any thread that goes on meanwhile.
class RemovedWhenInterrupted {
 public:
  explicit RemovedWhenInterrupted(std::string directory);
  RemovedWhenInterrupted(const RemovedWhenInterrupted&) = delete;
  RemovedWhenInterrupted& operator=(const RemovedWhenInterrupted&) = delete;
  ~RemovedWhenInterrupted();

 private:
  void wait();

  const std::string directory_;
  sigset_t signals_;   // waited for
  sigset_t before_{};  // what this thread had blocked
  std::thread thread_;
};

}  // namespace conclave::cli
