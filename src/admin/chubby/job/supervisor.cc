#include "admin/chubby/job/supervisor.h"

#include <algorithm>
#include <cstring>
#include <fcntl.h>
#include <optional>
#include <poll.h>
#include <ranges>
#include <set>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <utility>

#include "admin/chubby/job/channel.h"
#include "admin/chubby/job/process_tree.h"
#include "os/clock.h"
#include "os/process/spawn.h"

namespace conclave::cli {
namespace {

// Only its parent is notified when a process is suspended, so the supervisor polls the wrapper's state.
constexpr Duration kWrapperPollInterval = Duration::millis(100);
// For this long after a pause or a resumption, every poll checks that it has reached all processes.
constexpr Duration kSettlingTime = Duration::seconds(3);
constexpr int kFreezeRoundsMax = 100;
constexpr char kSupervisorName[] = "lock-supervisor";

class Supervision {
 public:
  Supervision(os::Fd socket, os::SpawnOptions command, int loss_signal)
      : socket_(std::move(socket)), command_(std::move(command)), loss_signal_(loss_signal) {}

  [[noreturn]] void run();

 private:
  int timeout_ms() const;
  void obey(const JobMessage<JobOrder>& order);
  void start();
  void reap();
  void review(bool has_news);
  bool is_wrapper_suspended(Instant now);
  void forward(int number, bool skips_own_group);
  std::vector<ProcessEntry> freeze();
  void thaw();
  std::vector<ProcessEntry> processes() const;
  bool send(pid_t pid, int number);
  [[noreturn]] void exit_unstarted(int signal);

  const os::Clock clock_{};
  const pid_t wrapper_ = getppid();
  const bool has_proc_ = can_list_processes();
  const int terminal_ = find_process(getpid()).value_or(ProcessEntry()).terminal;
  os::Fd socket_;
  os::SpawnOptions command_;
  const int loss_signal_;
  pid_t main_ = 0;           // 0: not started yet
  pid_t group_ = getpgrp();  // in which the command starts
  Instant deadline_{0};
  std::optional<Instant> kill_at_;
  std::optional<Instant> suspended_since_;
  std::set<pid_t> frozen_;  // without those that somebody else had stopped
  Instant frozen_at_{0};    // when the last process was added to them
  std::optional<Instant> thawed_at_;
  bool is_paused_ = false;
  bool is_overdue_ = false;
  bool is_abandoned_ = false;
  bool is_killed_ = false;
  bool was_denied_ = false;
};

void Supervision::run() {
  sigset_t signals;
  sigfillset(&signals);
  sigprocmask(SIG_SETMASK, &signals, nullptr);
  sigemptyset(&signals);
  sigaddset(&signals, SIGCHLD);
  const os::Fd children(signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK));
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  if (has_proc_) rename_this_process(kSupervisorName);  // so that `pkill -9 conclave` leaves it to clean up
  for (;;) {
    pollfd inputs[] = {{.fd = socket_.get(), .events = POLLIN}, {.fd = children.get(), .events = POLLIN}};
    const bool has_news = poll(inputs, 2, timeout_ms()) > 0;
    for (signalfd_siginfo info; ::read(children.get(), &info, sizeof info) > 0;) {
    }
    if (inputs[0].revents != 0) obey(receive_job_message<JobOrder>(socket_));
    if (main_ == 0) continue;
    reap();
    review(has_news);
  }
}

int Supervision::timeout_ms() const {
  if (main_ == 0) return -1;
  const Duration left = kill_at_.value_or(deadline_) - clock_.now();
  const bool has_acted = kill_at_ ? is_killed_ : is_overdue_;
  return static_cast<int>(
             (has_acted ? kWrapperPollInterval : std::clamp(left, Duration(), kWrapperPollInterval)).ms()) +
         1;
}

void Supervision::obey(const JobMessage<JobOrder>& order) {
  switch (order.kind) {
    case JobOrder::closed:
      if (main_ == 0) _exit(0);
      socket_.reset();
      kill_at_ = Instant{0};
      return;
    case JobOrder::variable: {
      const size_t equals = order.text.find('=');
      command_.environment.emplace_back(order.text.substr(0, equals), order.text.substr(equals + 1));
      return;
    }
    case JobOrder::run_until:
      deadline_ = Instant{order.value};
      if (main_ == 0 && clock_.now() < deadline_) start();
      return;
    case JobOrder::signal:
    case JobOrder::terminal_signal:
      return forward(static_cast<int>(order.value), order.kind == JobOrder::terminal_signal && !command_.own_group);
    case JobOrder::end:
      if (main_ == 0) exit_unstarted(SIGTERM);
      kill_at_ = Instant{order.value};
      if (*kill_at_ <= clock_.now()) return;
      if (!is_abandoned_) forward(SIGTERM, /*skips_own_group=*/false);
      for (const ProcessEntry& process : processes()) frozen_.insert(process.pid);
      is_paused_ = false;
      thawed_at_.reset();
      return;
    case JobOrder::detach:
      thaw();
      _exit(0);
  }
}

void Supervision::start() {
  // SIGKILL and SIGSTOP for the wrapper's process group must not reach the supervisor. Under a shell with job control
  // it stays in the session, or a process group that the command creates would be orphaned and fail to read from the
  // terminal. Without such a shell, the wrapper's group has to remain orphaned, so that the kernel ignores Ctrl-Z.
  command_.after_fork = [this] { command_.own_group || group_ == getsid(0) ? setsid() : setpgid(0, 0); };
  const auto pid = os::spawn(command_);
  if (!pid) {
    send_job_message(socket_, JobReport::not_started, static_cast<int64_t>(pid.error().kind), pid.error().message);
    _exit(0);
  }
  main_ = *pid;
  if (command_.own_group) group_ = main_;
}

void Supervision::exit_unstarted(int signal) {
  send_job_message(socket_, JobReport::exited, W_EXITCODE(0, signal));
  send_job_message(socket_, JobReport::empty);
  _exit(0);
}

void Supervision::reap() {
  int status = 0;
  pid_t pid = 0;
  while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
    if (pid == main_) send_job_message(socket_, JobReport::exited, status);
  }
  if (pid == 0) return;
  send_job_message(socket_, JobReport::empty);
  _exit(0);
}

void Supervision::review(bool has_news) {
  const Instant now = clock_.now();
  if (kill_at_ && now >= *kill_at_) {
    if (!std::exchange(is_killed_, true) && command_.own_group) kill(-group_, SIGKILL);
    for (const ProcessEntry& process : processes()) send(process.pid, SIGKILL);
    return;
  }
  const bool is_suspended = is_wrapper_suspended(now);
  if (kill_at_ || deadline_ == kNoJobDeadline) return thaw();
  if (is_abandoned_) return;
  const bool was_overdue = std::exchange(is_overdue_, now >= deadline_);
  const bool was_paused = std::exchange(is_paused_, is_overdue_ || is_suspended);
  if (!is_paused_) {
    thaw();
  } else if (!was_paused || is_overdue_ != was_overdue || has_news || now - frozen_at_ < kSettlingTime) {
    freeze();  // A fork() that was in progress may have ended, or somebody else may have continued the job.
  }
  // The shell's `fg` will continue the job together with the wrapper, so the job must find the signal waiting.
  if (is_overdue_ && is_suspended && !command_.own_group) {
    for (const ProcessEntry& process : freeze()) send(process.pid, loss_signal_);
    is_abandoned_ = true;
    send_job_message(socket_, JobReport::abandoned);
  } else if (is_overdue_ != was_overdue) {
    send_job_message(socket_, is_overdue_ ? JobReport::paused : JobReport::resumed);
  }
}

// After Ctrl-Z, programs such as editors get a moment to restore the terminal and stop by themselves.
bool Supervision::is_wrapper_suspended(Instant now) {
  if (!has_proc_ || !find_process(wrapper_).value_or(ProcessEntry()).is_stopped) {
    suspended_since_.reset();
    return false;
  }
  if (!suspended_since_) suspended_since_ = now;
  return now - *suspended_since_ >= kWrapperPollInterval;
}

// Signals that end the job go to all of its processes, and other signals to its process group.
void Supervision::forward(int number, bool skips_own_group) {
  if (main_ == 0 && is_stop_signal(number)) exit_unstarted(number);
  if (main_ == 0) return;
  const pid_t present_group = getpgid(main_);  // `timeout` creates a group of its own.
  // A process that is forked meanwhile must not miss a SIGTERM. The kernel ensures that for a whole process group.
  const std::vector<ProcessEntry> found = number == SIGTERM && !command_.own_group ? freeze() : processes();
  if (command_.own_group) kill(-group_, number);
  std::set<pid_t> nested;  // the jobs of inner wrappers, which forward the signal themselves
  for (const ProcessEntry& process : found) {
    if (process.name == kSupervisorName || nested.contains(process.parent)) {
      nested.insert(process.pid);
      continue;
    }
    const bool has_it = process.group == group_ && (skips_own_group || command_.own_group);
    const bool is_meant = is_stop_signal(number) || process.group == group_ || process.group == present_group;
    if (is_meant && !has_it) send(process.pid, number);
    if (is_stop_signal(number) && process.is_stopped) frozen_.insert(process.pid);  // It has to run to act on it.
  }
}

std::vector<ProcessEntry> Supervision::freeze() {
  if (std::exchange(thawed_at_, std::nullopt)) frozen_at_ = clock_.now();
  if (command_.own_group) kill(-group_, SIGSTOP);
  std::set<pid_t> seen;
  for (int round = 1;; ++round) {
    const size_t before = seen.size();
    std::vector<ProcessEntry> found = processes();
    for (const ProcessEntry& process : found) {
      seen.insert(process.pid);
      // sudo relays job control to a terminal of its own, and `fg` fails if the processes there are stopped.
      if (!is_overdue_ && terminal_ != 0 && process.terminal != 0 && process.terminal != terminal_) continue;
      const bool is_ours =
          process.is_stopped ? command_.own_group && process.group == group_ : send(process.pid, SIGSTOP);
      if (is_ours && frozen_.insert(process.pid).second) frozen_at_ = clock_.now();
    }
    if (seen.size() == before || round == kFreezeRoundsMax) return found;
  }
}

// Programs such as su and script stop themselves when they learn that their child was stopped. So children continue
// first, and for a while a process that stops again is continued again.
void Supervision::thaw() {
  if (frozen_.empty() || (thawed_at_ && suspended_since_)) return;
  const std::vector<ProcessEntry> found = processes();
  for (const ProcessEntry& process : std::views::reverse(found)) {
    if (frozen_.contains(process.pid) && (process.is_stopped || !thawed_at_)) send(process.pid, SIGCONT);
  }
  if (!thawed_at_ && command_.own_group) kill(-group_, SIGCONT);
  if (!thawed_at_) thawed_at_ = clock_.now();
  if (clock_.now() - *thawed_at_ >= kSettlingTime) frozen_.clear();
}

std::vector<ProcessEntry> Supervision::processes() const {
  if (has_proc_) return own_descendants();
  return {{.pid = command_.own_group ? -main_ : main_, .group = group_}};
}

bool Supervision::send(pid_t pid, int number) {
  if (kill(pid, number) == 0) return true;
  if (errno == EPERM && !std::exchange(was_denied_, true)) send_job_message(socket_, JobReport::denied, pid);
  return false;
}

}  // namespace

bool has_terminal() {
  return static_cast<bool>(os::Fd(::open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC)));
}

Result<Supervisor> fork_supervisor(const std::vector<std::string>& command, int loss_signal) {
  // With a terminal the job shares the wrapper's process group, so that prompts, pagers and job control work.
  const bool has_own_group = !has_terminal();
  if (has_own_group) {
    // A shell ignores these in background commands only to shield them from its terminal.
    signal(SIGINT, SIG_DFL);
    signal(SIGQUIT, SIG_DFL);
  }
  signal(SIGCHLD, SIG_DFL);
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) {
    return fail(ErrorKind::io, std::string("cannot create a socket: ") + strerror(errno));
  }
  os::Fd ours(ends[0]), theirs(ends[1]);
  const pid_t pid = fork();
  if (pid < 0) return fail(ErrorKind::io, std::string("cannot start a process: ") + strerror(errno));
  if (pid > 0) return Supervisor{.pid = pid, .socket = std::move(ours)};
  ours.reset();
  Supervision(std::move(theirs), {.arguments = command, .own_group = has_own_group}, loss_signal).run();
}

}  // namespace conclave::cli
