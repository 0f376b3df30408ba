// `conclave-swarm follow`: carries out what rollout/follower.h decides, with real files and a real command.
#include <algorithm>
#include <csignal>
#include <fmt/format.h>
#include <unistd.h>

#include "cli/chubby/held_command.h"
#include "cli/rollout/seeds.h"
#include "cli/rollout/units.h"
#include "cli/swarm/commands.h"
#include "cli/swarm/holdings.h"
#include "cli/swarm/manifests.h"
#include "rollout/follower.h"

namespace conclave::cli {
namespace {

class FollowCommand {
 public:
  FollowCommand(CellRun& run, FollowOptions options)
      : run_(run),
        options_(std::move(options)),
        report_(run),
        file_(run, node_in(options_.directory, rollout::kTargetName), [this] { on_target(); }),
        seeds_(run, options_.directory, [this] { update(); }),
        manifests_(run, report_, options_.directory, [this] { update(); }) {}

  Result<> begin() {
    auto holdings = Holdings::open(run_, report_, options_.into, options_.peer, [this] { update(); });
    if (!holdings) return std::unexpected(std::move(holdings.error()));
    holdings_ = *std::move(holdings);
    run_.world().on_signal({SIGINT, SIGTERM}, [this](int) { leave(); });
    outlive_sessions(run_, report_, [this] {
      file_.look();
      seeds_.directory().look();
      manifests_.look();
    });
    report_.tell("following", "", fmt::format("following {} as machine {}", options_.directory, options_.machine));
    return {};
  }

 private:
  static constexpr Duration kKillAfter = Duration::seconds(5);
  static constexpr Duration kFirstPause = Duration::seconds(1);
  static constexpr Duration kPauseMax = Duration::seconds(60);

  const Store& store() const { return holdings_->store(); }
  Instant now() const { return run_.world().env().clock.now(); }

  // A file that is missing or malformed changes nothing.
  void on_target() {
    if (file_.error()) return report_error(report_, file_);
    const auto target = rollout::parse_target(file_.value()->contents);
    report_.problem(file_.name(), target ? "" : fmt::format("{}: {}", file_.name(), target.error().message));
    if (!target) return;
    target_ = *target;
    std::set<std::string> versions = {target_.version, target_.former};
    versions.erase("");
    manifests_.watch(versions);
    update();
  }

  void update() {
    if (!holdings_ || leaving_ || !seeds_.directory().was_read()) return;
    if (!seeds_.directory().is_missing()) report_error(report_, seeds_.directory());
    holdings_->transfers().set_trackers(seeds_.trackers());
    rollout::Wish wish{.target = target_, .contents = {}};
    for (const auto& [version, manifest] : manifests_.usable()) wish.contents[version] = manifest->id;
    const rollout::Steps steps = next_steps(wish, machine());

    for (const std::string& id : steps.release) holdings_->release(id);
    for (const std::string& id : steps.remove) holdings_->remove(id);
    for (const auto& [version, manifest] : manifests_.usable()) {
      // For a content that is held, the manifest may name other web servers now.
      if (holdings_->holds(manifest->id) || std::ranges::count(steps.fetch, manifest->id) > 0) {
        holdings_->fetch(version, manifest);
      }
    }
    if (steps.stop_command && !std::exchange(stopping_, true)) command_->end(kKillAfter);
    if (steps.link) link(*steps.link);
    if (steps.run_command && now() >= retry_at_) run_command();
  }

  rollout::Machine machine() const {
    rollout::Machine machine{.name = options_.machine,
                             .keep = options_.keep,
                             .stored = store().stored(),
                             .linked = store().linked(),
                             .command_is_due = !options_.command.empty() && store().command_is_due(),
                             .fetching = holdings_->ids(),
                             .command_runs = command_ != nullptr};
    for (const std::string& id : machine.fetching) {
      if (holdings_->is_ready(id)) machine.verified.insert(id);
    }
    return machine;
  }

  void link(const std::string& id) {
    Result<> done = options_.command.empty() ? Result<>() : store().set_command_is_due(true);
    if (done) done = store().link(holdings_->manifest(id));
    report_.problem("link", done ? "" : done.error().message);
    if (!done) return;
    const std::string& version = version_for(target_, options_.machine);
    report_.tell("switched", version, fmt::format("switched {} to {}", store().link_path().string(), version));
    pause_ = kFirstPause;
    retry_at_ = {};
    update();
  }

  void run_command() {
    const Manifest& manifest = holdings_->manifest(store().linked());
    std::string version = holdings_->version(manifest.id);
    if (const auto wanted = manifests_.usable().find(version_for(target_, options_.machine));
        wanted != manifests_.usable().end() && wanted->second->id == manifest.id) {
      version = wanted->first;  // several versions may have this content
    }
    // libtorrent opens its sockets without this flag, and a daemon that the command starts would keep them.
    close_range(STDERR_FILENO + 1, ~0U, CLOSE_RANGE_CLOEXEC);
    auto command = HeldCommand::start(
        run_.world().loop(),
        {.arguments = options_.command,
         .environment = {{"CONCLAVE_RELEASE", version},
                         {"CONCLAVE_CONTENT", (store().folder_of(manifest.id) / manifest.name).string()}}},
        [this, version](int code) { on_exit(version, code); });
    if (!command) return retry_later("cannot run " + command.error().message);
    command_ = *std::move(command);
  }

  void on_exit(const std::string& version, int code) {
    command_.reset();
    const bool was_stopped = std::exchange(stopping_, false);
    if (code == 0 && !was_stopped) {
      const auto noted = store().set_command_is_due(false);
      if (!noted) retry_later(noted.error().message);
      report_.tell("applied", version, fmt::format("the command has succeeded for {}", version));
    } else if (!was_stopped) {
      retry_later(fmt::format("the command for {} has ended with {}", version, code));
    }
    if (leaving_) return run_.finish(kCellDone);
    update();
  }

  void retry_later(const std::string& why) {
    run_.complain(fmt::format("{}; trying again in {}", why, time_text(pause_)));
    retry_at_ = now() + pause_;
    pause_ = std::min(pause_ * 2, kPauseMax);
  }

  // A command that is cut short stays due.
  void leave() {
    if (std::exchange(leaving_, true) || !command_) return run_.finish(kCellDone);
    if (!std::exchange(stopping_, true)) command_->end(kKillAfter);
  }

  CellRun& run_;
  const FollowOptions options_;
  Report report_;
  WatchedFile file_;
  Seeds seeds_;
  Manifests manifests_;
  rollout::Target target_;
  std::unique_ptr<Holdings> holdings_;
  std::unique_ptr<HeldCommand> command_;  // null: none runs
  bool stopping_ = false;                 // it has been told to end
  bool leaving_ = false;
  Instant retry_at_;
  Duration pause_ = kFirstPause;
};

}  // namespace

std::shared_ptr<void> start_follow(CellRun& run, FollowOptions options) {
  auto command = std::make_shared<FollowCommand>(run, std::move(options));
  if (const auto begun = command->begin(); !begun) give_up(run, begun.error().message);
  return command;
}

}  // namespace conclave::cli
