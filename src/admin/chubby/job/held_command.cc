#include "admin/chubby/job/held_command.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <fmt/format.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <utility>

#include "admin/chubby/job/channel.h"
#include "admin/chubby/job/process_tree.h"
#include "admin/session/run.h"
#include "os/process/signal_origin.h"

namespace conclave::cli {
namespace {

constexpr Duration kLeftoverWarningDelay = Duration::seconds(5);
constexpr Duration kFlushTime = Duration::seconds(1);
constexpr Duration kOrphanPollInterval = Duration::millis(20);

bool has_arrived(int signal) {
  return os::last_origin(signal) != os::SignalOrigin::none;
}

}  // namespace

HeldCommand::HeldCommand(os::Loop& loop, Supervisor supervisor, std::optional<Duration> leftover_limit,
                         JobListener& listener)
    : loop_(loop),
      supervisor_(std::move(supervisor)),
      leftover_limit_(leftover_limit),
      listener_(listener),
      timer_(loop) {
  prctl(PR_SET_CHILD_SUBREAPER, 1);  // If the supervisor is killed, this process inherits the job.
  if (can_list_processes()) {
    for (const ProcessEntry& process : own_descendants()) unrelated_.insert(process.pid);
    unrelated_.erase(supervisor_.pid);
  }
  loop_.watch(supervisor_.socket.get(), EPOLLIN, this);
}

HeldCommand::~HeldCommand() {
  disconnect();
  waitpid(supervisor_.pid, nullptr, 0);
}

void HeldCommand::disconnect() {
  if (supervisor_.socket) loop_.unwatch(supervisor_.socket.get(), this);
  supervisor_.socket.reset();
}

void HeldCommand::start(const std::vector<std::string>& environment, Instant deadline) {
  for (const std::string& variable : environment) {
    if (send_job_message(supervisor_.socket, JobOrder::variable, 0, variable)) continue;
    listener_.on_warning(fmt::format("cannot pass the environment to the command: {}", strerror(errno)));
    return finish(kCommandNotRun);
  }
  run_until(deadline);
}

void HeldCommand::run_until(Instant deadline) const {
  send_job_message(supervisor_.socket, JobOrder::run_until, deadline.us);
}

// A terminal that hangs up signals only its session leader, but keys reach the whole process group.
void HeldCommand::forward(int number) {
  if (number == SIGHUP || is_stop_signal(number)) signalled_at_ = os::Clock().now();
  const bool reached_group = number != SIGHUP && os::last_origin(number) == os::SignalOrigin::kernel;
  send_job_message(supervisor_.socket, reached_group ? JobOrder::terminal_signal : JobOrder::signal, number);
}

void HeldCommand::end(Instant kill_at) {
  is_ending_ = true;
  send_job_message(supervisor_.socket, JobOrder::end, kill_at.us);
}

void HeldCommand::on_ready(uint32_t /*events*/) {
  const auto report = receive_job_message<JobReport>(supervisor_.socket);
  switch (report.kind) {
    case JobReport::closed:
      disconnect();
      listener_.on_warning("the process that supervises the command has died; killing the command");
      return kill_orphans();
    case JobReport::not_started:
      listener_.on_warning(report.text);
      return finish(static_cast<ErrorKind>(report.value) == ErrorKind::not_found ? kCommandNotFound : kCommandNotRun);
    case JobReport::paused:
    case JobReport::resumed:
      return listener_.on_paused(report.kind == JobReport::paused);
    case JobReport::abandoned:
      return listener_.on_abandoned();
    case JobReport::denied:
      return listener_.on_warning(fmt::format(
          "permission denied to signal process {} of the command, so it cannot be paused or stopped", report.value));
    case JobReport::exited:
      return on_command_exit(static_cast<int>(report.value));
    case JobReport::empty:
      return finish(code_.value_or(kLockFailed));
  }
}

void HeldCommand::on_command_exit(int status) {
  if (code_) return;  // Another process of the job has reused the PID.
  code_ = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
  if (is_ending_) return;
  // A command that succeeds long after a SIGHUP or SIGINT has handled it, for example by reloading its configuration.
  const bool has_handled_it =
      status == 0 && signalled_at_ && os::Clock().now() - *signalled_at_ > kLeftoverWarningDelay;
  const bool was_told_to_stop =
      has_arrived(SIGTERM) ||
      (std::ranges::any_of(std::array{SIGINT, SIGQUIT, SIGHUP}, has_arrived) && !has_handled_it);
  if (was_told_to_stop || WIFSIGNALED(status)) return stop_leftovers(was_told_to_stop);
  // A process such as `tee` may still be writing why the command has failed.
  if (status != 0) return timer_.arm(kFlushTime, [this] { stop_leftovers(/*was_told_to_stop=*/false); });
  send_job_message(supervisor_.socket, JobOrder::detach);
  finish(0);
}

void HeldCommand::stop_leftovers(bool was_told_to_stop) {
  if (!was_told_to_stop) send_job_message(supervisor_.socket, JobOrder::signal, SIGTERM);
  timer_.arm(leftover_limit_.value_or(kLeftoverWarningDelay), [this, was_told_to_stop] {
    if (leftover_limit_) {
      listener_.on_warning("killing the remaining processes of the command");
      return end(Instant{0});
    }
    listener_.on_warning("keeping the lock until the remaining processes of the command have ended");
    // The background commands of a script ignore SIGINT and SIGQUIT.
    if (was_told_to_stop && !has_arrived(SIGTERM)) send_job_message(supervisor_.socket, JobOrder::signal, SIGTERM);
  });
}

void HeldCommand::kill_orphans() {
  while (waitpid(-1, nullptr, WNOHANG) > 0) {
  }
  bool found_any = false;
  for (const ProcessEntry& process : can_list_processes() ? own_descendants() : std::vector<ProcessEntry>()) {
    if (unrelated_.contains(process.parent)) unrelated_.insert(process.pid);
    if (unrelated_.contains(process.pid)) continue;
    kill(process.pid, SIGKILL);
    found_any = true;
  }
  if (!found_any) return finish(128 + SIGKILL);
  timer_.arm(kOrphanPollInterval, [this] { kill_orphans(); });
}

void HeldCommand::finish(int code) {
  timer_.cancel();
  disconnect();
  listener_.on_exit(code);
}

}  // namespace conclave::cli
