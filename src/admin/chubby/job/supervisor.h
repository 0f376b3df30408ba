// The process between `conclave lock` (the wrapper) and its job. It stops the job when the wrapper cannot, because that
// is killed, suspended or blocked. As a subreaper it remains an ancestor of every process that the job starts.
// docs/internals/adr/0032-a-supervisor-holds-the-job-to-its-lease.md has the reasons.
#pragma once

#include <csignal>
#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "os/fd.h"

namespace conclave::cli {

// A job that may run until this instant is never paused.
inline constexpr Instant kNoJobDeadline{INT64_MAX};

constexpr bool is_stop_signal(int number) {
  return number == SIGTERM || number == SIGINT || number == SIGQUIT;
}

struct Supervisor {
  pid_t pid = 0;
  os::Fd socket;  // carries the messages of channel.h
};

bool has_terminal();

// Forks the supervisor, which runs `command` when it is told to. Call it before starting any thread. `loss_signal`
// is what a job gets first when it loses its lock.
Result<Supervisor> fork_supervisor(const std::vector<std::string>& command, int loss_signal);

}  // namespace conclave::cli
