// Programs as checks run them: the words that the operator wrote, no shell between, with nothing to read and nobody to
// listen to them. Each has a process group of its own, which is killed with the run. Loop thread only.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/alive.h"
#include "os/loop.h"
#include "registry/checks.h"

namespace conclave::cli {

class ProgramRuns {
 public:
  explicit ProgramRuns(os::Loop& loop) : loop_(loop) {}

  // As registry::RunCommand. A program that was killed may hang all the same, in the kernel, when a file system is
  // away: it is not begun a second time then. REQUIRES: *this outlives the run.
  std::unique_ptr<registry::CheckRun> run(const registry::CommandCheck& check, registry::CheckDone done);

 private:
  class Run;
  using Arguments = std::vector<std::string>;

  // Waits for a process that was killed, without standing still.
  void await_end(const Arguments& arguments, pid_t pid);

  os::Loop& loop_;
  std::map<Arguments, pid_t> killed_;  // and have not ended yet
  Alive alive_;
};

}  // namespace conclave::cli
