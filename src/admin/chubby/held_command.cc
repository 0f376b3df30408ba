#include "admin/chubby/held_command.h"

#include <cerrno>
#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "os/process/spawn.h"

namespace conclave::cli {
namespace {

// Are we the ones whom the terminal's keys reach?
bool owns_terminal() {
  return isatty(STDIN_FILENO) != 0 && tcgetpgrp(STDIN_FILENO) == getpgrp();
}

}  // namespace

Result<std::unique_ptr<HeldCommand>> HeldCommand::start(os::Loop& loop, Setup setup, OnExit on_exit) {
  const bool in_front = owns_terminal();
  const auto pid = os::spawn({.arguments = std::move(setup.arguments),
                              .environment = std::move(setup.environment),
                              .takes_terminal = in_front});
  if (!pid) return std::unexpected(pid.error());
  auto command = std::unique_ptr<HeldCommand>(new HeldCommand(loop, *pid, std::move(on_exit)));
  command->in_front_ = in_front;
  return command;
}

HeldCommand::HeldCommand(os::Loop& loop, pid_t pid, OnExit on_exit)
    : loop_(loop),
      pid_(pid),
      in_front_(false),
      on_exit_(std::move(on_exit)),
      watch_(std::make_unique<os::ChildWatch>(loop, pid, [this] { reap(); })) {}

HeldCommand::~HeldCommand() {
  loop_.cancel(kill_timer_);
  if (!running_) return;
  kill(-pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
  if (in_front_) os::give_terminal_to(getpgrp());
}

void HeldCommand::signal(int number) const {
  if (running_) kill(-pid_, number);
}

void HeldCommand::end(Duration patience) {
  signal(SIGTERM);
  signal(SIGCONT);  // a stopped one would not notice
  loop_.cancel(kill_timer_);
  kill_timer_ = loop_.schedule(patience, [this] { signal(SIGKILL); });
}

void HeldCommand::wake_if_stopped() const {
  siginfo_t info{};
  if (!running_ || waitid(P_PID, static_cast<id_t>(pid_), &info, WSTOPPED | WNOHANG) != 0 || info.si_pid != pid_)
    return;
  // But not if it was asked for by us.
  if (info.si_status == SIGTSTP || info.si_status == SIGTTIN || info.si_status == SIGTTOU) signal(SIGCONT);
}

void HeldCommand::reap() {
  int status = 0;
  if (waitpid(pid_, &status, WNOHANG) != pid_) return;
  running_ = false;
  loop_.cancel(kill_timer_);
  watch_.reset();
  if (in_front_) os::give_terminal_to(getpgrp());
  const OnExit on_exit = on_exit_;  // may destroy *this
  on_exit(WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status));
}

}  // namespace conclave::cli
