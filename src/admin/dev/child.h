// One replica process under the eyes of `conclave dev`: started from this very program, its standard error read line by
// line, its end noticed. It dies with us, even if we are killed. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <sys/types.h>
#include <vector>

#include "admin/dev/plan.h"
#include "base/result.h"
#include "os/fd.h"
#include "os/loop.h"
#include "os/process/child_watch.h"

namespace conclave::cli {

class Child {
 public:
  struct Callbacks {
    std::function<void(const std::string& line)> on_line;
    std::function<void(const std::string& how)> on_exit;  // "exit code 1", "signal 9 (Killed)"; after its last line
  };

  // Runs this program with the arguments, in a process group of its own so that Ctrl-C reaches us alone.
  static Result<std::unique_ptr<Child>> start(os::Loop& loop, std::vector<std::string> arguments, Callbacks callbacks);
  ~Child();  // kills what still runs

  pid_t pid() const { return pid_; }
  bool running() const { return running_; }
  void signal(int number);

 private:
  class PipeWatcher;
  Child(os::Loop& loop, pid_t pid, os::Fd pipe, Callbacks callbacks);
  void read_pipe();
  void reap();

  os::Loop& loop_;
  pid_t pid_;
  bool running_ = true;
  os::Fd pipe_;
  Callbacks callbacks_;
  LineSplitter lines_;
  std::unique_ptr<PipeWatcher> pipe_watcher_;
  std::unique_ptr<os::ChildWatch> exit_watch_;
};

}  // namespace conclave::cli
