#include "client/rollout/control.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "client/rollout/answers.h"
#include "client/rollout/nodes.h"
#include "client/rollout/reports.h"
#include "client/rollout/seeds.h"
#include "client/rollout/text.h"
#include "client/rollout/watched.h"

namespace conclave::rollout {
namespace {

using chubby::Contents;
using chubby::Opened;
using chubby::Outcome;

// The details of one reason to wait are printed at most this often.
constexpr Duration kRepeatAfter = Duration::seconds(5);

class RolloutCommand final : public Control {
 public:
  RolloutCommand(Context& context, ControlOptions options)
      : context_(context),
        options_(std::move(options)),
        path_(node_in(options_.directory, kTargetName)),
        seeds_(context, options_.directory, [] {}),
        reports_(context, options_.directory) {
    if (options_.back) {
      open_target();
    } else {
      manifest_.emplace(context, node_in(options_.directory, version()), [this] { on_manifest(); });
    }
  }

  void interrupt() override { end("interrupted" + where_it_stays(), Ending::failed); }

 private:
  const std::string& version() const { return options_.plan.version; }

  void on_manifest() {
    if (std::exchange(has_manifest_, true)) return;
    if (manifest_->error()) return fail_at(manifest_->name(), *manifest_->error());
    const Bytes& torrent = manifest_->value()->contents;
    if (!torrent.starts_with('d') || !torrent.contains("4:infod")) {
      return end(manifest_->name() + " is not a manifest; `conclave-swarm put` writes one", Ending::failed);
    }
    open_target();
  }

  void open_target() {
    const chubby::OpenOptions open{.mode = {.write = true},
                                   .creation = options_.back ? chubby::Creation::never : chubby::Creation::if_missing};
    context_.service().open(path_, open, [this](const Outcome<Opened>& opened) {
      if (!opened) return fail_at(path_, opened.error());
      file_ = opened->handle;
      if (options_.back) return read_target();
      context_.service().try_acquire(file_, chubby::LockMode::exclusive, [this](const Outcome<chubby::Acquired>& got) {
        if (got) return read_target();
        if (got.error().code != chubby::CallCode::lock_held) return fail_at(path_, got.error());
        end(path_ +
                " is locked: another roll-out is running. If that roll-out's process was killed, the lock is released "
                "within a minute",
            Ending::failed);
      });
    });
  }

  // Each round begins here.
  void read_target() {
    context_.service().get_contents(file_, [this](const Outcome<Contents>& there) {
      if (!there) return fail_at(path_, there.error());
      const auto target = parse_target(there->contents);
      if (!target) return end(fmt::format("{}: {}", path_, target.error().message), Ending::failed);
      generation_ = there->stat.content_generation;
      if (!controller_ && !begin(*target)) return;
      if (*target != controller_->target()) {
        return end(fmt::format("another program has changed the roll-out's version file {} to `{}`", path_,
                               to_string(*target)),
                   Ending::failed);
      }
      observation_ = {.health = std::map<std::string, bool>(), .revision = revision_of(there->stat)};
      ask_agent();
    });
  }

  bool begin(const Target& found) {
    if (options_.back && !found.is_under_way()) {
      end("no roll-out is in progress; to downgrade, roll out the earlier version", Ending::failed);
      return false;
    }
    if (options_.back) options_.plan.version = found.version;
    auto controller = Controller::begin(options_.plan, found);
    if (!controller) {
      end(controller.error().message + ": finish the roll-out in progress, or undo it with --back", Ending::failed);
      return false;
    }
    has_stages_ = found.is_under_way() || (!found.version.empty() && found.version != version());
    if (has_stages_ && options_.service.empty() && !options_.unwatched && !options_.back) {
      end("either --service (the service whose health is checked at each stage) or --unwatched (skip health checks) is "
          "required",
          Ending::misused);
      return false;
    }
    controller_ = *std::move(controller);
    if (options_.back) controller_->cancel();
    if (has_stages_ && !former_manifest_) {
      const std::string& former = found.is_under_way() ? found.former : found.version;
      former_manifest_.emplace(context_, node_in(options_.directory, former), [this] { on_former_manifest(); });
    }
    if (found.is_under_way() && !options_.back) {
      context_.tell("resumed", version(), fmt::format("resuming at {} %", found.percent));
    }
    return true;
  }

  void on_former_manifest() {
    const std::string& name = former_manifest_->name();
    context_.problem(name, !former_manifest_->is_missing()
                               ? ""
                               : name + " was deleted: only machines with a saved copy of this manifest can roll back");
  }

  // Whether health and downloads matter. After the last write only the reports do.
  bool is_in_stages() const { return has_stages_ && !options_.back && !controller_->has_rolled_back(); }

  void ask_agent() {
    if (!is_in_stages()) return read_reports();
    if (options_.service.empty()) return ask_seeds();
    call_ = std::make_unique<http::Call>(
        context_.executor(), context_.network(),
        http::Question{.server = options_.agent, .target = "/v1/services/" + options_.service},
        [this](const Result<http::Response>& response) {
          on_health(response ? read_health(response->body) : std::unexpected(response.error()));
        });
  }

  void on_health(Result<std::map<std::string, bool>> health) {
    const bool is_first = !std::exchange(has_asked_, true);
    if (!health) {
      blindness_ = fmt::format("the agent at {}: {}", env::to_string(options_.agent), health.error().message);
      if (is_first) return end(blindness_, Ending::unreachable);
      observation_.health.reset();
    } else if (is_first && health->empty()) {
      return end(
          fmt::format("the registry lists no machine with the service `{}`", options_.service) + where_it_stays(),
          Ending::failed);
    } else {
      observation_.health = *std::move(health);
    }
    ask_seeds();
  }

  void ask_seeds() {
    if (!controller_->target().is_under_way()) return read_reports();
    seeds_.ask(version(), [this](const Seeds::Statuses& statuses) {
      const auto holders = static_cast<size_t>(
          std::ranges::count_if(statuses, [](const auto& seed) { return seed.second && seed.second->held; }));
      for (const auto& [seed, status] : statuses) {
        context_.problem(seed, status ? "" : fmt::format("the seed at {}: {}", seed, status.error().message));
        // A seed that does not answer counts as one that knows of no complete machine.
        Downloads& most = observation_.downloads ? *observation_.downloads : observation_.downloads.emplace();
        if (!status) continue;
        most.complete = std::max(most.complete, status->complete - std::min(status->complete, holders));
        most.fetching = std::max(most.fetching, status->fetching);
      }
      read_reports();
    });
  }

  void read_reports() {
    reports_.read([this](const Outcome<std::vector<Report>>& reports) {
      // Without the reports it could claim a success that they contradict.
      if (!reports) return fail_at(reports_.name(), reports.error());
      observation_.reports = *reports;
      decide();
    });
  }

  void decide() {
    if (context_.finished()) return;
    if (manifest_ && manifest_->is_missing()) controller_->cancel();
    if (!is_in_stages()) observation_.health.reset();
    const Decision decision = controller_->observe(context_.now(), observation_);
    if (is_in_stages()) warn();
    if (!decision.write) return tell(decision);
    context_.service().set_contents(
        file_, to_string(*decision.write), generation_, [this, decision](const Outcome<chubby::Stat>& written) {
          if (written) return tell(decision);
          if (written.error().code != chubby::CallCode::generation_mismatch) return fail_at(path_, written.error());
          if (!options_.back)
            return end("another program has changed the roll-out's version file " + path_, Ending::failed);
          controller_.reset();  // the roll-out has just reached its next stage
          read_target();
        });
  }

  void warn() {
    const Fleet& fleet = controller_->fleet();
    const std::vector<std::string> unmatched = fleet.unmatched();
    context_.problem(
        "names", unmatched.empty()
                     ? ""
                     : fmt::format("the registry does not list the machines {}. On each machine, give `conclave-swarm "
                                   "follow` and the registry agent the same --name. Until the names match, any "
                                   "unhealthy machine that reports no version is assumed to run the new version",
                                   names_text(unmatched)));
    const bool all_report = !fleet.members().empty() && std::ranges::all_of(fleet.members(), [](const auto& one) {
      return one.second.has_reported;
    });
    const bool cannot_tell = !all_report && seeds_.directory().was_read() && seeds_.addresses().empty();
    context_.problem("seeds", cannot_tell ? "cannot check download progress: no seed server is registered" : "");
  }

  void tell(const Decision& decision) {
    const Target& target = controller_->target();
    if (decision.write && controller_->has_rolled_back()) {
      cause_ = decision.cause  ? reason_text(*decision.cause, decision, version())
               : options_.back ? "as requested"
                               : manifest_->name() + " was deleted";
      context_.tell("rolling_back", version(), fmt::format("rolling back to {}: {}", target.version, cause_));
    }
    switch (decision.verdict) {
      case Verdict::done:
        return tell_done(decision);
      case Verdict::paused:
        return tell_last(
            "paused",
            fmt::format("{} stays at {} %, the last stage; {}", version(), target.percent, confirmation_text(decision)),
            Ending::done);
      case Verdict::gone_back:
      case Verdict::unconfirmed:
        if (controller_->has_rolled_back()) return tell_rolled_back(decision);
        return tell_last("unconfirmed",
                         fmt::format("{} specifies version {}, but not all machines use that version; {}", path_,
                                     version(), confirmation_text(decision)),
                         Ending::failed);
      case Verdict::next_stage:
        context_.tell("stage", version(), stage_text(target));
        break;
      case Verdict::holding:
        if (told_ != Verdict::holding && told_ != Verdict::next_stage) {
          context_.tell("holding", version(), "no problems detected");
        }
        break;
      default:
        tell_waiting(decision);
    }
    told_ = decision.verdict;
    const Plan& plan = options_.plan;
    const Duration shortest = options_.back ? plan.patience : std::min(plan.hold, plan.patience);
    // Followers usually act on a write within milliseconds.
    const Duration longest = decision.write ? Duration::millis(200) : Duration::seconds(1);
    context_.executor().schedule(std::clamp(shortest / 4, Duration::millis(50), longest), [this] { read_target(); });
  }

  void tell_waiting(const Decision& decision) {
    if (decision.write) return;
    const std::string why = decision.verdict == Verdict::blind
                                ? blindness_
                                : reason_text(decision.verdict, decision, controller_->target().version);
    if (decision.verdict == told_ && (why == waits_for_ || context_.now() - told_at_ < kRepeatAfter)) return;
    context_.tell("waiting", version(), "waiting: " + why);
    waits_for_ = why;
    told_at_ = context_.now();
  }

  void tell_done(const Decision& decision) {
    const auto is_silent = [](const Straggler& straggler) { return straggler.standing == Standing::silent; };
    const bool are_all = decision.confirmed > 0 && std::ranges::all_of(decision.stragglers, is_silent);
    std::vector<std::string> ill;
    for (const auto& [name, member] : controller_->fleet().members()) {
      if (!member.healthy.value_or(true)) ill.push_back(name);
    }
    tell_last("done",
              fmt::format("{} is the {}; {}{}", version(),
                          are_all ? "version of all machines that report" : "current version",
                          confirmation_text(decision), ill.empty() ? "" : "; not healthy: " + names_text(ill)),
              Ending::done);
  }

  void tell_rolled_back(const Decision& decision) {
    const std::string& former = controller_->target().version;
    // Followers that do not report are older ones, as a rule, and these have not saved the manifest.
    const bool has_silent =
        decision.confirmed == 0 || std::ranges::count(decision.stragglers, Standing::silent, &Straggler::standing) > 0;
    const bool lacks_manifest = former_manifest_->is_missing();
    if (decision.verdict == Verdict::gone_back && !(lacks_manifest && has_silent)) {
      return tell_last("gone_back",
                       fmt::format("rollback: the roll-out has gone back to {}: {}; {}", former, cause_,
                                   confirmation_text(decision)),
                       options_.back ? Ending::done : Ending::failed);
    }
    const std::string cure = fmt::format(". Publish {} again with `conclave-swarm put`", former_manifest_->name());
    tell_last("unconfirmed",
              fmt::format("the rollback to {} is incomplete, and machines may still use {}; {}{}", former, version(),
                          confirmation_text(decision), lacks_manifest ? cure : ""),
              Ending::failed);
  }

  void tell_last(std::string_view event, const std::string& text, Ending ending) {
    const auto has_reported = [](const auto& one) { return one.second.has_reported; };
    if (std::ranges::none_of(controller_->fleet().members(), has_reported)) {
      context_.complain(
          "no machine reports its roll-out status to this cell, so it is unknown which version the machines use. A "
          "machine does not report if its `conclave-swarm follow` process reads from a mirror, lacks write permission, "
          "or is from an earlier release");
    }
    context_.tell(event, version(), text);
    context_.finish(ending);
  }

  std::string stage_text(const Target& target) const {
    const Fleet& fleet = controller_->fleet();
    // The registry's names say nothing about the stage if the followers have other ones.
    const bool by_registry = fleet.is_watched() && fleet.unmatched().empty();
    size_t all = 0;
    size_t inside = 0;
    for (const auto& [name, member] : fleet.members()) {
      if (by_registry ? !member.healthy.has_value() : !member.has_reported) continue;
      ++all;
      if (version_for(target, name) == version()) ++inside;
    }
    std::string what = all == 0 ? "" : fmt::format(", {} of {} machines", inside, all);
    if (target.percent == 0) what = ", all machines fetch it";
    return fmt::format("{} at {} %{}; holding for {}", version(), target.percent, what, time_text(options_.plan.hold));
  }

  std::string where_it_stays() const {
    if (!controller_ || !controller_->target().is_under_way()) return "";
    return ". The roll-out is paused: run the same command to resume it, or use --back to roll back";
  }

  void fail_at(const std::string& node, const chubby::CallError& error) {
    const bool unreachable = error.code == chubby::CallCode::session_expired;
    end(context_.describe(node, error) + where_it_stays(), unreachable ? Ending::unreachable : Ending::failed);
  }

  void end(std::string_view why, Ending ending) {
    context_.complain(why);
    context_.finish(ending);
  }

  Context& context_;
  ControlOptions options_;
  const std::string path_;
  Seeds seeds_;
  Reports reports_;
  std::optional<WatchedFile> manifest_;
  std::optional<WatchedFile> former_manifest_;
  bool has_manifest_ = false;  // it has been read once
  chubby::HandleId file_;
  uint64_t generation_ = 0;
  std::optional<Controller> controller_;
  bool has_stages_ = false;  // there is a former version
  bool has_asked_ = false;
  std::unique_ptr<http::Call> call_;
  Observation observation_;
  std::string blindness_;  // why there is no health in it
  std::string cause_;      // of the rollback
  Verdict told_ = Verdict::holding;
  std::string waits_for_;
  Instant told_at_;
};

}  // namespace

std::unique_ptr<Control> Control::start(Context& context, ControlOptions options) {
  return std::make_unique<RolloutCommand>(context, std::move(options));
}

}  // namespace conclave::rollout
