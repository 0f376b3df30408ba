#include "cli/rollout/rollout.h"

#include <algorithm>
#include <csignal>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <span>

#include "cli/rollout/answers.h"
#include "cli/rollout/report.h"
#include "cli/rollout/seeds.h"
#include "cli/rollout/units.h"

namespace conclave::cli {
namespace {

using chubby::Contents;
using chubby::Opened;
using chubby::Outcome;
using rollout::Decision;
using rollout::Verdict;

constexpr size_t kNamesShown = 5;

// "2 of 9 machines that switched are ill (a, b), and 0 of 31 others"
std::string illness_text(const Decision& decision) {
  const std::vector<std::string>& ill = decision.switched.ill;
  return fmt::format("{} of {} machines that switched are ill ({}{}), and {} of {} others", ill.size(),
                     decision.switched.counted,
                     fmt::join(std::span(ill).first(std::min(ill.size(), kNamesShown)), ", "),
                     ill.size() > kNamesShown ? ", ..." : "", decision.others.ill.size(), decision.others.counted);
}

class RolloutCommand {
 public:
  RolloutCommand(CellRun& run, RolloutOptions options)
      : run_(run),
        options_(std::move(options)),
        path_(node_in(options_.directory, rollout::kTargetName)),
        report_(run),
        seeds_(run, options_.directory, [] {}) {
    run_.world().on_signal({SIGINT, SIGTERM}, [this](int) { end("interrupted" + where_it_stays(), kCellRefused); });
    check_manifest();
  }

 private:
  const std::string& version() const { return options_.plan.version; }

  void check_manifest() {
    const std::string path = node_in(options_.directory, version());
    run_.service().open(path, {}, [this, path](const Outcome<Opened>& opened) {
      if (!opened) return run_.fail(path, opened.error());
      run_.service().get_contents(opened->handle, [this, path](const Outcome<Contents>& manifest) {
        if (!manifest) return run_.fail(path, manifest.error());
        if (!manifest->contents.starts_with('d') || !manifest->contents.contains("4:infod")) {
          return end(path + " is not a manifest; `conclave-swarm put` writes one", kCellRefused);
        }
        lock();
      });
    });
  }

  void lock() {
    const chubby::OpenOptions open{.mode = {.write = true}, .creation = chubby::Creation::if_missing};
    run_.service().open(path_, open, [this](const Outcome<Opened>& opened) {
      if (!opened) return run_.fail(path_, opened.error());
      file_ = opened->handle;
      run_.service().try_acquire(file_, chubby::LockMode::exclusive, [this](const Outcome<chubby::Acquired>& got) {
        if (got) return read_target();
        if (got.error().code != chubby::CallCode::lock_held) return run_.fail(path_, got.error());
        end(path_ + " is locked: another roll-out is at work. The lock of a killed one is free within a minute",
            kCellRefused);
      });
    });
  }

  // Each round begins here.
  void read_target() {
    run_.service().get_contents(file_, [this](const Outcome<Contents>& there) {
      if (!there) return lose_file(there.error());
      const auto target = rollout::parse_target(there->contents);
      if (!target) return end(fmt::format("{}: {}", path_, target.error().message), kCellRefused);
      generation_ = there->stat.content_generation;
      if (!controller_ && !begin(*target)) return;
      if (*target != controller_->target()) {
        return end(fmt::format("another program has changed {} to `{}`", path_, to_string(*target)), kCellRefused);
      }
      ask_agent();
    });
  }

  bool begin(const rollout::Target& found) {
    auto controller = rollout::Controller::begin(options_.plan, found);
    if (!controller) {
      end(controller.error().message + ": finish it, or undo it with --back", kCellRefused);
      return false;
    }
    has_stages_ = found.is_under_way() || (!found.version.empty() && found.version != version());
    if (has_stages_ && options_.service.empty() && !options_.unwatched) {
      end("--service names the service whose health decides; --unwatched goes by the time alone", kCellMisused);
      return false;
    }
    controller_ = *std::move(controller);
    if (found.is_under_way()) report_.tell("resumed", version(), fmt::format("resuming at {} %", found.percent));
    return true;
  }

  void ask_agent() {
    observation_ = {.health = std::map<std::string, bool>()};
    if (!has_stages_) return decide();
    if (options_.service.empty()) return ask_seeds();
    call_ = std::make_unique<http::Call>(
        run_.executor(), run_.world().network(),
        http::Question{.server = options_.agent, .target = "/v1/services/" + options_.service},
        [this](const Result<http::Response>& response) {
          on_health(response ? read_health(response->body) : std::unexpected(response.error()));
        });
  }

  void on_health(Result<std::map<std::string, bool>> health) {
    const bool is_first = !std::exchange(has_asked_, true);
    if (!health) {
      blindness_ = fmt::format("the agent at {}: {}", env::to_string(options_.agent), health.error().message);
      if (is_first) return end(blindness_, kCellUnreachable);
      observation_.health.reset();
    } else if (is_first && health->empty()) {
      return end(fmt::format("the registry lists no machine with the service `{}`", options_.service), kCellRefused);
    } else {
      observation_.health = *std::move(health);
    }
    ask_seeds();
  }

  void ask_seeds() {
    if (!controller_->target().is_under_way()) return decide();
    seeds_.ask(version(), [this](const Seeds::Statuses& statuses) {
      const auto holders = static_cast<size_t>(
          std::ranges::count_if(statuses, [](const auto& seed) { return seed.second && seed.second->held; }));
      for (const auto& [seed, status] : statuses) {
        report_.problem(seed, status ? "" : fmt::format("the seed at {}: {}", seed, status.error().message));
        // A seed that does not answer counts as one that knows of no complete machine.
        rollout::Downloads& most = observation_.downloads ? *observation_.downloads : observation_.downloads.emplace();
        if (!status) continue;
        most.complete = std::max(most.complete, status->complete - std::min(status->complete, holders));
        most.fetching = std::max(most.fetching, status->fetching);
      }
      const bool has_none = statuses.empty() && seeds_.directory().was_read();
      report_.problem("seeds",
                      has_none ? "there is no seed to tell whether the machines have fetched the version" : "");
      decide();
    });
  }

  void decide() {
    if (run_.finished()) return;
    const Decision decision = controller_->observe(run_.world().env().clock.now(), observation_);
    if (!decision.write) return tell(decision);
    run_.service().set_contents(file_, to_string(*decision.write), generation_,
                                [this, decision](const Outcome<chubby::Stat>& written) {
                                  if (!written) return lose_file(written.error());
                                  tell(decision);
                                });
  }

  void tell(const Decision& decision) {
    const rollout::Target& target = controller_->target();
    const auto last = [&](std::string_view event, const std::string& text, int code) {
      report_.tell(event, version(), text);
      run_.finish(code);
    };
    const auto waits = [&](const std::string& why) {
      if (decision.verdict != told_) report_.tell("waiting", version(), "waiting: " + why);
    };
    switch (decision.verdict) {
      case Verdict::done:
        return last("done", fmt::format("{} is the version of all machines", version()), kCellDone);
      case Verdict::paused:
        return last("paused", fmt::format("{} stays at {} %, the last stage", version(), target.percent), kCellDone);
      case Verdict::gone_back:
        return last("gone_back", fmt::format("gone back to {}: {}", target.version, illness_text(decision)),
                    kCellRefused);
      case Verdict::next_stage:
        report_.tell("stage", version(), stage_text(target));
        break;
      case Verdict::holding:
        if (told_ != Verdict::holding && told_ != Verdict::next_stage)
          report_.tell("holding", version(), "all is well");
        break;
      case Verdict::blind:
        waits(blindness_);
        break;
      case Verdict::fetching:
        waits(fmt::format("{} is not yet complete on {} of the machines", version(), decision.lacking));
        break;
      case Verdict::all_ill:
      case Verdict::switched_ill:
        waits(illness_text(decision));
        break;
    }
    told_ = decision.verdict;
    const Duration shortest = std::min(options_.plan.hold, options_.plan.patience);
    run_.executor().schedule(std::clamp(shortest / 4, Duration::millis(50), Duration::seconds(1)),
                             [this] { read_target(); });
  }

  std::string stage_text(const rollout::Target& target) const {
    const auto& machines = *observation_.health;
    const auto inside = std::ranges::count_if(
        machines, [&](const auto& machine) { return version_for(target, machine.first) == version(); });
    std::string what = fmt::format(", {} of {} machines", inside, machines.size());
    if (machines.empty()) what.clear();
    if (target.percent == 0) what = ", all machines fetch it";
    return fmt::format("{} at {} %{}; holding for {}", version(), target.percent, what, time_text(options_.plan.hold));
  }

  std::string where_it_stays() const {
    if (!controller_ || !controller_->target().is_under_way()) return "";
    return ". The roll-out stays where it is: the same command resumes it, --back undoes it";
  }

  void lose_file(const chubby::CallError& error) {
    if (error.code == chubby::CallCode::generation_mismatch) {
      return end("another program has changed " + path_, kCellRefused);
    }
    const bool unreachable = error.code == chubby::CallCode::session_expired;
    end(Run::text_of(path_, error) + where_it_stays(), unreachable ? kCellUnreachable : kCellRefused);
  }

  void end(std::string_view why, int code) {
    run_.complain(why);
    run_.finish(code);
  }

  CellRun& run_;
  const RolloutOptions options_;
  const std::string path_;
  Report report_;
  Seeds seeds_;
  chubby::HandleId file_;
  uint64_t generation_ = 0;
  std::optional<rollout::Controller> controller_;
  bool has_stages_ = false;  // there is a former version
  bool has_asked_ = false;
  std::unique_ptr<http::Call> call_;
  rollout::Observation observation_;
  std::string blindness_;  // why there is no health in it
  Verdict told_ = Verdict::holding;
};

}  // namespace

std::shared_ptr<void> start_rollout(CellRun& run, RolloutOptions options) {
  return std::make_shared<RolloutCommand>(run, std::move(options));
}

}  // namespace conclave::cli
