// The parts of a Participant that Joining and Listening work with. All of them outlive both.
#pragma once

#include <cstddef>
#include <functional>
#include <string>

#include "base/time.h"
#include "client/group/cell_file.h"
#include "client/group/links.h"
#include "client/group/program.h"
#include "env/clock.h"
#include "env/entropy.h"
#include "env/executor.h"

namespace conclave::group {

struct Context {
  env::Executor& executor;
  const env::Clock& clock;
  env::Entropy& entropy;
  Links& links;
  CellFile& file;
  Program& program;
  Duration timeout;    // for a process that does not answer
  size_t backlog_max;  // Participant::Settings
  // Reports what the process waits for (Program::on_waiting).
  std::function<void(const std::string& why, bool hopeless)> report;

  void say(const std::string& why) const { report(why, false); }
  bool program_has_caught_up() const { return program.backlog() <= backlog_max / 64; }
};

inline constexpr char kProgramIsBehind[] =
    "this process is too far behind in handling group messages, or hangs; delivery resumes when it has caught up";

}  // namespace conclave::group
