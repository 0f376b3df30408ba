// `conclave-swarm follow`: the follower of client/rollout, with a real directory and a real command.
#include "client/rollout/follow.h"

#include <csignal>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

#include "admin/rollout/terminal.h"
#include "os/process/child_watch.h"
#include "os/process/inheritance.h"
#include "os/process/spawn.h"
#include "process/process.h"
#include "services/swarm/commands.h"
#include "services/swarm/directory.h"

namespace conclave::cli {
namespace {

// The user's command, which leads its own process group.
class ChildCommand final : public rollout::Command {
 public:
  ChildCommand(os::Loop& loop, pid_t pid, bool has_terminal, std::function<void(int)> on_exit)
      : loop_(loop),
        pid_(pid),
        has_terminal_(has_terminal),
        on_exit_(std::move(on_exit)),
        watch_(std::make_unique<os::ChildWatch>(loop, pid, [this] { reap(); })) {}
  ~ChildCommand() override {
    if (watch_ == nullptr) return;
    kill(-pid_, SIGKILL);
    waitpid(pid_, nullptr, 0);
    forget();
  }

  void end(Duration timeout) override {
    if (watch_ == nullptr) return;
    kill(-pid_, SIGTERM);
    kill(-pid_, SIGCONT);
    loop_.cancel(kill_timer_);
    kill_timer_ = loop_.schedule(timeout, [this] { kill(-pid_, SIGKILL); });
  }

 private:
  void reap() {
    int status = 0;
    if (waitpid(pid_, &status, WNOHANG) != pid_) return;
    forget();
    const auto on_exit = on_exit_;  // It may destroy *this.
    on_exit(WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status));
  }
  void forget() {
    loop_.cancel(kill_timer_);
    watch_.reset();
    if (has_terminal_) os::give_terminal_to(getpgrp());
  }

  os::Loop& loop_;
  const pid_t pid_;
  const bool has_terminal_;
  const std::function<void(int)> on_exit_;
  env::TimerId kill_timer_ = 0;
  std::unique_ptr<os::ChildWatch> watch_;  // null once the command has ended
};

rollout::Command::Start starter_of(os::Loop& loop, const std::vector<std::string>& words) {
  if (words.empty()) return nullptr;
  return [&loop, words](const std::string& version, const std::string& content,
                        std::function<void(int)> on_exit) -> Result<std::unique_ptr<rollout::Command>> {
    // libtorrent opens its sockets without O_CLOEXEC, and a daemon that the command starts would keep them.
    os::close_all_on_exec();
    const bool has_terminal = tcgetpgrp(STDIN_FILENO) == getpgrp();
    const auto pid = os::spawn({.arguments = words,
                                .environment = {{"CONCLAVE_RELEASE", version}, {"CONCLAVE_CONTENT", content}},
                                .takes_terminal = has_terminal});
    if (!pid) return std::unexpected(pid.error());
    return std::make_unique<ChildCommand>(loop, *pid, has_terminal, std::move(on_exit));
  };
}

struct FollowCommand {
  FollowCommand(CellRun& run, const FollowOptions& options)
      : terminal(run),
        follower(terminal, {.directory = options.directory,
                            .machine = options.machine,
                            .keep = options.keep,
                            .start_command = starter_of(run.world().loop(), options.command),
                            .parse_manifest = read_manifest}) {}

  RolloutTerminal terminal;
  rollout::Follower follower;
};

}  // namespace

std::shared_ptr<void> start_follow(CellRun& run, process::Process& process, const FollowOptions& options) {
  auto command = std::make_shared<FollowCommand>(run, options);
  rollout::Follower& follower = command->follower;
  const auto leave = [&follower] { follower.leave(); };
  process.on_stop(leave, leave);
  auto parts = open_directory(run, options.into, options.peer);
  const Result<> begun = parts ? follower.begin(*std::move(parts)) : std::unexpected(parts.error());
  if (!begun) give_up(run, begun.error().message);
  return command;
}

}  // namespace conclave::cli
