// A step that is interrupted leaves nothing half done, however deep in a blocking call the program is.
#pragma once

#include <array>
#include <csignal>
#include <string>

namespace conclave::cli {

// While this object exists, SIGINT, SIGTERM and SIGHUP remove a file or directory and then terminate the process.
// Signals that are ignored, as under nohup, stay ignored.
//
// Create it before the path, on the thread that writes there. The signal handler runs on that thread and never returns,
// so the thread cannot recreate the path, publish a partly removed directory, or exit with an error. Objects may be
// nested on one thread.
class RemovedWhenInterrupted {
 public:
  explicit RemovedWhenInterrupted(std::string path);
  RemovedWhenInterrupted(const RemovedWhenInterrupted&) = delete;
  RemovedWhenInterrupted& operator=(const RemovedWhenInterrupted&) = delete;
  ~RemovedWhenInterrupted();

 private:
  static constexpr std::array kSignals{SIGINT, SIGTERM, SIGHUP};
  static void on_signal(int signal);

  const std::string path_;
  const RemovedWhenInterrupted* const outer_;
  std::array<struct sigaction, kSignals.size()> previous_{};
};

}  // namespace conclave::cli
