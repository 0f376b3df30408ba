#include "os/process/spawn.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "os/fd.h"

namespace conclave::os {
namespace {

constexpr int kExitNotRun = 127;

std::vector<char*> pointers(std::vector<std::string>& texts) {
  std::vector<char*> out;
  out.reserve(texts.size() + 1);
  for (std::string& text : texts) out.push_back(text.data());
  out.push_back(nullptr);
  return out;
}

std::vector<std::string> environment_with(const std::vector<std::pair<std::string, std::string>>& more) {
  std::vector<std::string> out;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string_view text(*entry);
    const bool replaced = std::ranges::any_of(more, [&](const auto& pair) {
      return text.starts_with(pair.first) && text.substr(pair.first.size()).starts_with('=');
    });
    if (!replaced) out.emplace_back(text);
  }
  for (const auto& [name, value] : more) out.push_back(fmt::format("{}={}", name, value));
  return out;
}

Error spawn_error(std::string_view doing, int code) {
  return {code == ENOENT ? ErrorKind::not_found : ErrorKind::io, fmt::format("{}: {}", doing, strerror(code))};
}

// Returns 0 at the end of the input.
int receive_code(const Fd& socket) {
  int code = 0;
  while (::read(socket.get(), &code, sizeof code) < 0 && errno == EINTR) {
  }
  return code;
}

// Runs between fork() and exec(), so it may only make system calls.
void prepare_child(const SpawnOptions& options, pid_t parent) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent) _exit(kExitNotRun);  // the parent died before the line above
  if (options.own_group) setpgid(0, 0);
  if (options.takes_terminal) give_terminal_to(getpid());
  for (int standard = 0; const int fd : options.standard_fds) {
    if (fd != SpawnOptions::kInherited)
      dup2(fd == SpawnOptions::kNull ? ::open("/dev/null", O_RDWR | O_CLOEXEC) : fd, standard);
    ++standard;
  }
  signal(SIGPIPE, SIG_DFL);
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
}

}  // namespace

// A process in the background would be stopped for this, unless it ignores SIGTTOU.
void give_terminal_to(pid_t group) {
  signal(SIGTTOU, SIG_IGN);
  tcsetpgrp(STDIN_FILENO, group);
  signal(SIGTTOU, SIG_DFL);
}

Result<pid_t> spawn(SpawnOptions options) {
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
    return std::unexpected(spawn_error("cannot create a socket", errno));
  }
  const Fd parent_end(ends[0]);
  Fd child_end(ends[1]);
  std::vector<std::string> environment = environment_with(options.environment);
  const std::vector<char*> argv = pointers(options.arguments), envp = pointers(environment);

  const pid_t parent = getpid();
  const pid_t pid = fork();
  if (pid < 0) return std::unexpected(spawn_error("cannot start a process", errno));
  if (pid == 0) {
    prepare_child(options, parent);
    receive_code(child_end);  // waits for the parent's shutdown()
    execvpe(options.file.empty() ? argv.front() : options.file.c_str(), argv.data(), envp.data());
    const int error = errno;
    [[maybe_unused]] const ssize_t written = ::write(child_end.get(), &error, sizeof error);
    _exit(kExitNotRun);
  }
  child_end = Fd();
  if (options.after_fork) options.after_fork();
  shutdown(parent_end.get(), SHUT_WR);
  const int error = receive_code(parent_end);  // A successful exec() closes the socket without writing to it.
  if (error == 0) return pid;
  waitpid(pid, nullptr, 0);
  if (options.takes_terminal) give_terminal_to(getpgrp());
  return std::unexpected(spawn_error(options.arguments.front(), error));
}

}  // namespace conclave::os
