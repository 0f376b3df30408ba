// The job that runs under a lock, as the wrapper sees it: the user's command and all processes that it starts. Loop
// thread only.
//
// If the command succeeds by itself, the job is over, and the processes that it leaves behind count as daemons. If it
// fails, is killed or is told to stop, the job is over only when all processes have ended.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "admin/chubby/job/supervisor.h"
#include "client/chubby/session/timer.h"
#include "os/loop.h"

namespace conclave::cli {

class JobListener {
 public:
  // The time that the job was given has passed, or has been extended after that.
  virtual void on_paused(bool is_paused) = 0;
  // That time has passed while this process was suspended, and the job cannot continue.
  virtual void on_abandoned() = 0;
  virtual void on_warning(const std::string& text) = 0;
  // Called once. The code is what a shell would report: the command's own, or 128 plus the signal.
  virtual void on_exit(int code) = 0;

 protected:
  ~JobListener() = default;
};

class HeldCommand final : private os::Watcher {
 public:
  // `leftover_limit` is how long processes may outlive a command that was killed or told to stop.
  HeldCommand(os::Loop& loop, Supervisor supervisor, std::optional<Duration> leftover_limit, JobListener& listener);
  ~HeldCommand() override;  // kills a job that is not over

  // Starts the job with these additional NAME=VALUE variables.
  void start(const std::vector<std::string>& environment, Instant deadline);
  // The job is paused from this instant on, unless it is given a later one.
  void run_until(Instant deadline) const;
  // Forwards a signal that this process has received.
  void forward(int number);
  // Sends SIGTERM to all processes, and SIGKILL at `kill_at`.
  void end(Instant kill_at);

 private:
  void on_ready(uint32_t events) override;
  void on_command_exit(int status);
  void stop_leftovers(bool was_told_to_stop);
  void disconnect();
  void kill_orphans();
  void finish(int code);

  os::Loop& loop_;
  Supervisor supervisor_;
  const std::optional<Duration> leftover_limit_;
  JobListener& listener_;
  std::set<pid_t> unrelated_;  // descendants that this process has inherited through exec()
  chubby::Timer timer_;
  std::optional<Instant> signalled_at_;
  std::optional<int> code_;
  bool is_ending_ = false;
};

}  // namespace conclave::cli
