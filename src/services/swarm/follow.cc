// `conclave-swarm follow`: the follower of client/rollout, with a real directory and a real command.
#include "client/rollout/follow.h"

#include <unistd.h>
#include <utility>

#include "admin/chubby/held_command.h"
#include "admin/rollout/terminal.h"
#include "os/process/inheritance.h"
#include "process/process.h"
#include "services/swarm/commands.h"
#include "services/swarm/directory.h"

namespace conclave::cli {
namespace {

class ChildCommand final : public rollout::Command {
 public:
  explicit ChildCommand(std::unique_ptr<HeldCommand> child) : child_(std::move(child)) {}
  void end(Duration timeout) override { child_->end(timeout); }

 private:
  std::unique_ptr<HeldCommand> child_;
};

rollout::Command::Start starter_of(os::Loop& loop, const std::vector<std::string>& words) {
  if (words.empty()) return nullptr;
  return [&loop, words](const std::string& version, const std::string& content,
                        std::function<void(int)> on_exit) -> Result<std::unique_ptr<rollout::Command>> {
    // libtorrent opens its sockets without O_CLOEXEC, and a daemon that the command starts would keep them.
    os::close_all_on_exec();
    auto child = HeldCommand::start(
        loop, {.arguments = words, .environment = {{"CONCLAVE_RELEASE", version}, {"CONCLAVE_CONTENT", content}}},
        std::move(on_exit));
    if (!child) return std::unexpected(std::move(child.error()));
    return std::make_unique<ChildCommand>(*std::move(child));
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
