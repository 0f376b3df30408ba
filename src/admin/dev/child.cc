#include "admin/dev/child.h"

#include <cerrno>
#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

#include "os/process/own_program.h"
#include "os/process/spawn.h"

namespace conclave::cli {
namespace {

Error system_error(const char* doing) {
  return {ErrorKind::io, fmt::format("{}: {}", doing, strerror(errno))};
}

}  // namespace

class Child::PipeWatcher final : public os::Watcher {
 public:
  explicit PipeWatcher(Child& child) : child_(child) {}
  void on_ready(uint32_t) override { child_.read_pipe(); }

 private:
  Child& child_;
};

Result<std::unique_ptr<Child>> Child::start(os::Loop& loop, std::vector<std::string> arguments, Callbacks callbacks) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return std::unexpected(system_error("cannot create a pipe"));
  os::Fd read_end(ends[0]);
  os::Fd write_end(ends[1]);
  fcntl(read_end.get(), F_SETFL, O_NONBLOCK);

  const os::ProgramStart start("", std::move(arguments));
  const auto pid = os::spawn({.arguments = start.arguments(),
                              .file = start.file(),
                              .standard_fds = {os::SpawnOptions::kNull, write_end.get(), write_end.get()}});
  if (!pid) return std::unexpected(pid.error());
  return std::unique_ptr<Child>(new Child(loop, *pid, std::move(read_end), std::move(callbacks)));
}

Child::Child(os::Loop& loop, pid_t pid, os::Fd pipe, Callbacks callbacks)
    : loop_(loop),
      pid_(pid),
      pipe_(std::move(pipe)),
      callbacks_(std::move(callbacks)),
      pipe_watcher_(std::make_unique<PipeWatcher>(*this)),
      exit_watch_(std::make_unique<os::ChildWatch>(loop, pid, [this] { reap(); })) {
  loop_.watch(pipe_.get(), EPOLLIN, pipe_watcher_.get());
}

Child::~Child() {
  if (pipe_watcher_ != nullptr) loop_.unwatch(pipe_.get(), pipe_watcher_.get());
  if (!running_) return;
  kill(pid_, SIGKILL);
  waitpid(pid_, nullptr, 0);
}

void Child::signal(int number) {
  if (running_) kill(pid_, number);
}

void Child::read_pipe() {
  char buffer[16 << 10];
  for (;;) {
    const ssize_t n = ::read(pipe_.get(), buffer, sizeof buffer);
    if (n > 0) {
      for (const std::string& line : lines_.feed({buffer, static_cast<size_t>(n)})) callbacks_.on_line(line);
      continue;
    }
    if (n < 0 && errno == EINTR) continue;
    if (n < 0 && errno == EAGAIN) return;
    break;  // closed
  }
  if (const std::string rest = lines_.rest(); !rest.empty()) callbacks_.on_line(rest);
  loop_.unwatch(pipe_.get(), pipe_watcher_.get());
  pipe_watcher_.reset();
}

void Child::reap() {
  int status = 0;
  if (waitpid(pid_, &status, WNOHANG) != pid_) return;
  running_ = false;
  exit_watch_.reset();
  if (pipe_watcher_ != nullptr) read_pipe();
  callbacks_.on_exit(WIFSIGNALED(status) ? fmt::format("signal {} ({})", WTERMSIG(status), strsignal(WTERMSIG(status)))
                                         : fmt::format("exit code {}", WEXITSTATUS(status)));
}

}  // namespace conclave::cli
