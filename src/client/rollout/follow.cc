#include "client/rollout/follow.h"

#include <algorithm>
#include <fmt/format.h>
#include <set>
#include <utility>

#include "base/plant.h"
#include "client/rollout/nodes.h"
#include "client/rollout/text.h"

namespace conclave::rollout {
namespace {

constexpr Duration kKillAfter = Duration::seconds(5);
constexpr Duration kFirstPause = Duration::seconds(1);
constexpr Duration kPauseMax = Duration::seconds(60);
constexpr char kLinkSubject[] = "link";
constexpr char kSaveSubject[] = "saved manifests";

}  // namespace

Follower::Follower(Context& context, Options options)
    : context_(context),
      options_(std::move(options)),
      file_(context, node_in(options_.directory, kTargetName), [this] { on_target(); }),
      seeds_(context, options_.directory, [this] { update(); }),
      manifests_(context, options_.directory, options_.parse_manifest, [this] { update(); }),
      report_file_(context, options_.directory, options_.machine),
      pause_(kFirstPause) {}

Result<> Follower::begin(Holdings::Parts parts) {
  auto holdings = Holdings::open(context_, std::move(parts), [this] { update(); });
  if (!holdings) return std::unexpected(std::move(holdings.error()));
  holdings_ = *std::move(holdings);
  for (auto& [version, torrent] : store().saved_manifests()) {
    auto manifest = options_.parse_manifest(std::move(torrent));
    if (manifest) saved_[version] = std::make_shared<const Manifest>(*std::move(manifest));
  }
  context_.outlive_sessions([this] {
    file_.look();
    seeds_.directory().look();
    manifests_.look();
    report_file_.reopen();
  });
  context_.tell("following", "", fmt::format("following {} as machine {}", options_.directory, options_.machine));
  return {};
}

// A file that is missing or malformed changes nothing.
void Follower::on_target() {
  if (file_.error()) return file_.report_error();
  const auto target = parse_target(file_.value()->contents);
  context_.problem(file_.name(), target ? "" : fmt::format("{}: {}", file_.name(), target.error().message));
  if (!target) return;
  target_ = *target;
  revision_ = revision_of(file_.value()->stat);
  std::set<std::string> versions = {target_.version, target_.former};
  versions.erase("");
  manifests_.watch(versions);
  update();
}

void Follower::update() {
  if (!holdings_ || leaving_ || !seeds_.directory().was_read()) return;
  if (!seeds_.directory().is_missing()) seeds_.directory().report_error();
  holdings_->transfers().set_trackers(seeds_.trackers());
  save_manifests();
  available_ = available_manifests();
  Wish wish{.target = target_, .contents = {}};
  for (const auto& [version, manifest] : available_) wish.contents[version] = manifest->id;
  const Steps steps = next_steps(wish, machine());

  for (const std::string& id : steps.release) holdings_->release(id);
  for (const std::string& id : steps.remove) holdings_->remove(id);
  for (const auto& [version, manifest] : available_) {
    // For a content that is held, the manifest may name other web servers or trackers now.
    if (holdings_->holds(manifest->id) || std::ranges::count(steps.fetch, manifest->id) > 0) {
      holdings_->fetch(version, manifest);
    }
  }
  if (steps.stop_command && !std::exchange(stopping_, true)) command_->end(kKillAfter);
  if (steps.link) {
    link(*steps.link);
  } else {
    context_.problem(kLinkSubject, "");
  }
  if (steps.run_command && context_.now() >= retry_at_) run_command();
  report_file_.publish(report(machine()));
}

// A rollback must work even if the manifest of the former version was deleted from the cell, so the saved copy takes
// its place. A new version whose manifest was deleted is withdrawn, and is not switched to.
Manifests::ByVersion Follower::available_manifests() {
  Manifests::ByVersion available = manifests_.usable();
  const std::string& established = target_.is_under_way() ? target_.former : target_.version;
  const auto saved = saved_.find(established);
  if (saved != saved_.end() && manifests_.was_read(established)) available.insert(*saved);
  return available;
}

void Follower::save_manifests() {
  if (target_.version.empty()) return;
  std::erase_if(saved_, [this](const auto& one) {
    return one.first != target_.version && one.first != target_.former && store().forget_manifest(one.first);
  });
  std::string problem;
  for (const auto& [version, manifest] : manifests_.usable()) {
    const auto known = saved_.find(version);
    if (known != saved_.end() && (known->second == manifest || known->second->torrent == manifest->torrent)) {
      known->second = manifest;
    } else if (const auto saved = store().save_manifest(version, *manifest)) {
      saved_[version] = manifest;
    } else {
      problem = saved.error().message;
    }
  }
  context_.problem(kSaveSubject, problem);
}

Machine Follower::machine() const {
  Machine machine{.name = options_.machine,
                  .keep = options_.keep,
                  .stored = store().stored(),
                  .linked = store().linked(),
                  .command_is_due = options_.start_command && store().command_is_due(),
                  .fetching = holdings_->ids(),
                  .command_runs = command_ != nullptr};
  for (const std::string& id : machine.fetching) {
    if (holdings_->is_ready(id)) machine.verified.insert(id);
  }
  return machine;
}

void Follower::link(const std::string& id) {
  if (!CONCLAVE_PLANT(deleted_content_linked) && holdings_->repair_if_changed(id)) return;
  Result<> done = options_.start_command ? store().set_command_is_due(true) : Result<>();
  if (done) done = store().link(holdings_->manifest(id));
  context_.problem(kLinkSubject, done ? "" : done.error().message);
  if (!done) return;
  const std::string& version = version_for(target_, options_.machine);
  context_.tell("switched", version, fmt::format("switched {} to {}", store().link_path(), version));
  pause_ = kFirstPause;
  retry_at_ = {};
  command_error_.clear();
  update();
}

void Follower::run_command() {
  const Machine state = machine();
  if (!holdings_->holds(state.linked)) return;
  if (!CONCLAVE_PLANT(deleted_content_linked) && holdings_->repair_if_changed(state.linked)) return;
  const std::string version = linked_version(state);
  auto command = options_.start_command(version, store().path_of(holdings_->manifest(state.linked)),
                                        [this, version](int code) { on_exit(version, code); });
  if (!command) return retry_later("cannot run " + command.error().message);
  command_ = *std::move(command);
}

void Follower::on_exit(const std::string& version, int code) {
  command_.reset();
  const bool was_stopped = std::exchange(stopping_, false);
  if (code == 0 && !was_stopped) {
    command_error_.clear();
    const auto noted = store().set_command_is_due(false);
    if (!noted) retry_later(noted.error().message);
    context_.tell("applied", version, fmt::format("the command has succeeded for {}", version));
  } else if (!was_stopped) {
    retry_later(fmt::format("the activation command for version {} failed with exit code {}", version, code));
  }
  if (leaving_) return withdraw();
  update();
}

void Follower::retry_later(const std::string& why) {
  context_.complain(fmt::format("{}; trying again in {}", why, time_text(pause_)));
  command_error_ = why;
  retry_at_ = context_.now() + pause_;
  pause_ = std::min(pause_ * 2, kPauseMax);
}

std::string Follower::linked_version(const Machine& machine) const {
  // Several versions may have the same content.
  const auto wanted = available_.find(version_for(target_, options_.machine));
  if (wanted != available_.end() && wanted->second->id == machine.linked) return wanted->first;
  return holdings_->holds(machine.linked) ? holdings_->version(machine.linked) : "";
}

Report Follower::report(const Machine& machine) const {
  Report report{.machine = options_.machine, .revision = revision_};
  const std::string& wanted = version_for(target_, options_.machine);
  const auto manifest = available_.find(wanted);
  // The linked content may have the name of the wanted version, if that was deleted and published again.
  const bool is_outdated = manifest != available_.end() && manifest->second->id != machine.linked;
  const std::string linked = linked_version(machine);
  if (machine.verified.contains(machine.linked) && !machine.command_is_due && !(is_outdated && linked == wanted)) {
    report.version = linked;
  }
  for (const auto& [version, one] : available_) {
    if (machine.verified.contains(one->id)) report.ready.push_back(version);
  }

  const auto note = [&report](std::string_view error) {
    if (report.error.empty()) report.error = error;
  };
  // A manifest that is missing in the cell is no error while its saved copy is in use.
  const auto note_version = [&](const std::string& version) {
    const auto found = available_.find(version);
    note(context_.problem_of(found == available_.end() ? node_in(options_.directory, version) : found->second->id));
  };
  note(context_.problem_of(file_.name()));
  note_version(wanted);
  note(context_.problem_of(kLinkSubject));
  if (machine.command_is_due && !is_outdated) note(command_error_);
  report.failing = !report.error.empty() && !wanted.empty() && report.version != wanted;
  // These errors do not affect the version that the machine should use now.
  note_version(target_.version);
  note_version(target_.former);
  note(context_.problem_of(kSaveSubject));
  return report;
}

// A command that is cut short stays due.
void Follower::leave() {
  if (std::exchange(leaving_, true)) return context_.finish(Ending::done);
  if (!command_) return withdraw();
  if (!std::exchange(stopping_, true)) command_->end(kKillAfter);
}

void Follower::withdraw() {
  const auto finish = [&context = context_] { context.finish(Ending::done); };
  report_file_.withdraw(finish);
  context_.executor().schedule(Duration::seconds(1), finish);
}

}  // namespace conclave::rollout
