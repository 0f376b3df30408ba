#include "server/backup/round.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <fmt/format.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

#include "os/error.h"
#include "os/process/own_program.h"

namespace conclave::server {
namespace {

constexpr size_t kOutputBytesMax = 8192;

// os::spawn() forks, and copying the page tables of a large replica would stall its loop.
Result<pid_t> spawn_without_fork(const os::ProgramStart& start, int output) {
  std::vector<std::string> arguments = start.arguments();
  std::vector<char*> argv(arguments.size() + 1);
  std::ranges::transform(arguments, argv.begin(), [](std::string& argument) { return argument.data(); });
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  for (const int standard : {STDOUT_FILENO, STDERR_FILENO}) posix_spawn_file_actions_adddup2(&files, output, standard);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
  pid_t pid = 0;
  const int error = posix_spawn(&pid, start.file().c_str(), &files, &attributes, argv.data(), environ);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (error != 0) return os::errno_fail(error, "start", start.file());
  return pid;
}

}  // namespace

Result<std::unique_ptr<BackupRound>> BackupRound::start(os::Loop& loop, std::vector<std::string> arguments, Done done) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) return os::errno_fail(errno, "create", "a pipe");
  os::Fd read_end(ends[0]);
  const os::Fd write_end(ends[1]);
  arguments.insert(arguments.begin(), "conclave");
  const auto pid = spawn_without_fork(os::ProgramStart("", std::move(arguments)), write_end.get());
  if (!pid) return std::unexpected(pid.error());
  return std::unique_ptr<BackupRound>(new BackupRound(loop, *pid, std::move(read_end), std::move(done)));
}

BackupRound::BackupRound(os::Loop& loop, pid_t pid, os::Fd output, Done done)
    : pid_(pid), output_(std::move(output)), done_(std::move(done)), watch_(loop, pid, [this] { reap(); }) {}

void BackupRound::terminate() const {
  if (pid_ != 0) ::kill(pid_, SIGTERM);
}

void BackupRound::reap() {
  int status = 0;
  if (waitpid(pid_, &status, WNOHANG) != pid_) return;
  pid_ = 0;
  std::string text(kOutputBytesMax, '\0');
  text.resize(static_cast<size_t>(std::max<ssize_t>(read(output_.get(), text.data(), text.size()), 0)));
  const Done done = std::move(done_);
  if (!WIFEXITED(status)) {
    return done(
        fail(ErrorKind::io,
             fmt::format("the backup process was killed by signal {}; it ran out of memory or time, or a disk hung",
                         WTERMSIG(status))));
  }
  if (text.contains("archived_ms\t")) return done(text);  // a report, which has the problems too
  done(fail(ErrorKind::io, fmt::format("the backup process exited with code {}: {}", WEXITSTATUS(status), text)));
}

}  // namespace conclave::server
