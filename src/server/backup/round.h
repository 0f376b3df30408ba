// One run of `conclave backup scheduled` as a child of the server. A process of its own keeps a hanging file system
// away from the replica (ADR 31). Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <sys/types.h>
#include <vector>

#include "base/result.h"
#include "os/fd.h"
#include "os/loop.h"
#include "os/process/child_watch.h"

namespace conclave::server {

class BackupRound {
 public:
  // Gets what the process printed, or why it failed. It may destroy the round.
  using Done = std::function<void(const Result<std::string>&)>;

  // `arguments` follow the name of this program.
  static Result<std::unique_ptr<BackupRound>> start(os::Loop& loop, std::vector<std::string> arguments, Done done);
  ~BackupRound() { terminate(); }
  BackupRound(const BackupRound&) = delete;
  BackupRound& operator=(const BackupRound&) = delete;

  void terminate() const;

 private:
  BackupRound(os::Loop& loop, pid_t pid, os::Fd output, Done done);
  void reap();

  pid_t pid_;  // 0: it has ended
  os::Fd output_;
  Done done_;
  os::ChildWatch watch_;
};

}  // namespace conclave::server
