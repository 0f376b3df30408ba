// Detects that a child process has ended: by a descriptor of the process (pidfd), or by polling if the kernel has none
// (before 5.3, or if a system call filter refuses it). Loop thread only.
#pragma once

#include <functional>
#include <sys/types.h>

#include "os/loop.h"

namespace conclave::os {

class ChildWatch final : private Watcher {
 public:
  static constexpr Duration kPause = Duration::millis(20);

  // `look` is called from the loop when the child may have ended: it waits for it (WNOHANG), and may destroy the watch.
  ChildWatch(Loop& loop, pid_t child, std::function<void()> look);
  ~ChildWatch() override;

 private:
  void on_ready(uint32_t events) override;
  void look_later();

  Loop& loop_;
  std::function<void()> look_;
  Fd pidfd_;
  env::TimerId timer_ = 0;
};

}  // namespace conclave::os
