// Starts another program as a child process. Any thread.
#pragma once

#include <array>
#include <functional>
#include <string>
#include <sys/types.h>
#include <utility>
#include <vector>

#include "base/result.h"

namespace conclave::os {

struct SpawnOptions {
  static constexpr int kInherited = -1, kNull = -2;

  std::vector<std::string> arguments;  // not empty
  std::string file = {};               // empty: the first argument, which is searched in PATH
  std::vector<std::pair<std::string, std::string>> environment = {};       // overrides that of this process
  std::array<int, 3> standard_fds = {kInherited, kInherited, kInherited};  // input, output and error
  bool takes_terminal = false;
  bool own_group = true;
  std::function<void()> after_fork = {};  // runs in this process; the program starts when it has returned
};

// With `own_group` the child leads a new process group, so Ctrl-C does not reach it unless it takes the terminal. It
// starts with no blocked signals, and is killed when the calling thread ends. The caller must wait for it.
// Errors: not_found or io, if the program cannot be run.
Result<pid_t> spawn(SpawnOptions options);

// Makes `group` the foreground process group of the terminal on standard input.
void give_terminal_to(pid_t group);

}  // namespace conclave::os
