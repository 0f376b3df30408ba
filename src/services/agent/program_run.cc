#include "services/agent/program_run.h"

#include <cstring>
#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <string>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>
#include <vector>

#include "os/process/child_watch.h"
#include "os/process/spawn.h"

namespace conclave::cli {
namespace {

constexpr Duration kAwaitEvery = Duration::millis(20);

}  // namespace

class ProgramRuns::Run final : public registry::CheckRun {
 public:
  Run(ProgramRuns& runs, const registry::CommandCheck& check, registry::CheckDone done)
      : runs_(runs), arguments_(check.arguments), done_(std::move(done)) {
    begin();
  }
  ~Run() override {
    if (pid_ == 0) return;
    kill(-pid_, SIGKILL);
    runs_.await_end(arguments_, pid_);
  }
  Run(const Run&) = delete;
  Run& operator=(const Run&) = delete;

 private:
  void begin() {
    if (const auto killed = runs_.killed_.find(arguments_); killed != runs_.killed_.end()) {
      return fail_soon(fmt::format("the previous health check (pid {}) was killed but has not exited", killed->second));
    }
    constexpr int kNull = os::SpawnOptions::kNull;
    const auto pid = os::spawn({.arguments = arguments_, .standard_fds = {kNull, kNull, kNull}});
    if (!pid) return fail_soon("cannot run " + pid.error().message);
    pid_ = *pid;
    watch_ = std::make_unique<os::ChildWatch>(runs_.loop_, pid_, [this] { reap(); });
  }
  void fail_soon(std::string why) {
    runs_.loop_.post(alive_.guard([this, why = std::move(why)] { finish(fail(ErrorKind::io, why)); }));
  }
  void reap() {
    int status = 0;
    if (waitpid(pid_, &status, WNOHANG) != pid_) return;
    kill(-std::exchange(pid_, 0), SIGKILL);  // what it has left behind
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return finish({});
    finish(fail(ErrorKind::unavailable, WIFEXITED(status) ? fmt::format("exit code {}", WEXITSTATUS(status))
                                                          : fmt::format("killed by signal {}", WTERMSIG(status))));
  }
  void finish(const Result<>& result) {
    registry::CheckDone done = std::move(done_);  // destroys *this
    done(result);
  }

  ProgramRuns& runs_;
  const Arguments arguments_;
  registry::CheckDone done_;
  pid_t pid_ = 0;  // 0: it has ended, or not begun
  std::unique_ptr<os::ChildWatch> watch_;
  Alive alive_;
};

std::unique_ptr<registry::CheckRun> ProgramRuns::run(const registry::CommandCheck& check, registry::CheckDone done) {
  return std::make_unique<Run>(*this, check, std::move(done));
}

void ProgramRuns::await_end(const Arguments& arguments, pid_t pid) {
  if (waitpid(pid, nullptr, WNOHANG) != 0) {
    killed_.erase(arguments);
    return;
  }
  killed_[arguments] = pid;
  loop_.schedule(kAwaitEvery, alive_.guard([this, arguments, pid] { await_end(arguments, pid); }));
}

}  // namespace conclave::cli
