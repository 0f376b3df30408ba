#include "client/rollout/core/controller.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "base/plant.h"

namespace conclave::rollout {
namespace {

// A process that was stopped for longer has not seen what happened meanwhile.
constexpr Duration kGapMax = Duration::seconds(10);

// Whether the share of ill machines in `group` exceeds that in `others` by more than `tolerance` percentage points.
bool is_worse(const Group& group, const Group& others, unsigned tolerance) {
  const size_t of = std::max<size_t>(others.counted, 1);
  return group.ill.size() * of * kEveryMachine > (others.ill.size() * kEveryMachine + tolerance * of) * group.counted;
}

}  // namespace

Result<std::vector<unsigned>> parse_stages(std::string_view text) {
  std::vector<unsigned> stages;
  do {
    std::string_view word = trimmed(take_until(',', &text));
    if (word.ends_with('%')) word.remove_suffix(1);
    const auto percent = parse_number<unsigned>(word, 0, kEveryMachine);
    if (!percent || (!stages.empty() && *percent <= stages.back())) {
      return fail(ErrorKind::invalid_argument,
                  "the stages must be increasing whole percentages up to 100, such as 0,1,10,50,100");
    }
    stages.push_back(*percent);
  } while (!text.empty());
  return stages;
}

Result<Controller> Controller::begin(Plan plan, Target found) {
  if (found.is_under_way() && found.version != plan.version) {
    return fail(ErrorKind::already_exists,
                fmt::format("the roll-out of {} is still at {} % of the machines", found.version, found.percent));
  }
  return Controller(std::move(plan), std::move(found));
}

bool Controller::is_told_to_switch(const std::string& machine) const {
  return version_for(target_, machine) == plan_.version;
}

// Numbers of machines.
struct Controller::Tally {
  size_t all = 0;             // that should have the content
  size_t told = 0;            // that report, and are in the stage
  size_t failing = 0;         // of those
  size_t lacking = 0;         // of those
  size_t switching = 0;       // of those
  size_t listed = 0;          // that are in the registry and in the stage
  size_t proven_healthy = 0;  // of those
};

Decision Controller::observe(Instant now, const Observation& observation) {
  Duration passed = now - observed_at_.value_or(now);
  observed_at_ = now;
  if (passed > kGapMax) well_for_ = passed = Duration();
  fleet_.note_reports(observation.reports);
  if (observation.health) fleet_.note_health(*observation.health);

  // The first version has no stages: there is nothing to roll back to.
  if (target_.version.empty()) return confirm(write({}, {.version = plan_.version}), "", Duration());
  if (!target_.is_under_way() && (abandoned_ || target_.version == plan_.version)) {
    return confirm({}, observation.revision, passed);
  }
  if (cancelled_ && target_.is_under_way()) return roll_back({});
  if (!observation.health) {
    well_for_ = Duration();
    return {.verdict = Verdict::blind};
  }
  if (!target_.is_under_way()) return go_on({}, observation.revision);

  Decision decision;
  compare_health(&decision);
  const Tally counts = tally(observation, &decision);
  const Verdict verdict = decision.verdict = judge(decision, counts);
  if (verdict == Verdict::switched_ill || verdict == Verdict::switch_failed || verdict == Verdict::none_healthy) {
    worse_for_ = worse_for_ + passed;
  }
  if (verdict == Verdict::switching) slow_for_ = slow_for_ + passed;
  if (worse_for_ >= plan_.patience || slow_for_ >= plan_.hold + plan_.patience) {
    decision.cause = verdict;
    return roll_back(std::move(decision));
  }
  // At 0 % nothing runs the new version, so the time that fetching takes counts towards the hold.
  well_for_ = verdict == Verdict::holding || target_.percent == 0 ? well_for_ + passed : Duration();
  if (verdict != Verdict::holding || well_for_ < plan_.hold) return decision;
  return go_on(std::move(decision), observation.revision);
}

void Controller::compare_health(Decision* decision) const {
  const bool names_differ = target_.percent > 0 && !fleet_.unmatched().empty();
  for (const auto& [name, member] : fleet_.members()) {
    if (!member.healthy.has_value() || member.excused) continue;
    // If the names differ, any machine without a report may have switched. An ill one is assumed to.
    const bool is_suspect = names_differ && !member.has_reported && !*member.healthy;
    Group& group = is_suspect || is_told_to_switch(name) ? decision->switched : decision->others;
    ++group.counted;
    if (!*member.healthy) group.ill.push_back(name);
  }
}

Controller::Tally Controller::tally(const Observation& observation, Decision* decision) const {
  const bool is_watched = fleet_.is_watched();
  Tally counts;
  size_t silent = 0;  // and healthy
  size_t copies = 0;  // on machines that report and are in the registry
  for (const auto& [name, member] : fleet_.members()) {
    const bool is_told = is_told_to_switch(name);
    const bool is_healthy = member.healthy.value_or(false);
    const Standing standing = member.standing(plan_.version, observation.revision);
    if (is_told && member.healthy.has_value()) ++counts.listed;
    if (is_told && is_healthy && (standing == Standing::running || standing == Standing::silent)) {
      ++counts.proven_healthy;
    }
    if (standing == Standing::silent && is_healthy) ++silent;
    // A machine that has disappeared from the registry too is judged by its health.
    if (standing == Standing::silent || (standing == Standing::lost && is_watched && !is_healthy)) continue;

    const bool lacks = standing <= Standing::lacking;
    ++counts.all;
    if (lacks) ++decision->lacking;
    if (!lacks && member.healthy.has_value()) ++copies;
    if (lacks || (is_told && standing != Standing::running)) {
      decision->stragglers.push_back({.machine = name, .standing = standing, .error = std::string(member.error())});
    }
    if (!is_told) continue;
    ++counts.told;
    if (standing == Standing::running) {
      ++decision->confirmed;
    } else if (standing == Standing::failing || (standing == Standing::lost && !is_watched)) {
      ++counts.failing;
    } else {
      ++(lacks ? counts.lacking : counts.switching);
    }
  }
  if (const auto& downloads = observation.downloads) {
    // A machine whose follower does not run is not fetching either.
    const size_t unreported = downloads->complete - std::min(downloads->complete, copies);
    decision->lacking = std::max(downloads->fetching, decision->lacking + silent - std::min(silent, unreported));
    counts.all = std::max(counts.all, decision->lacking + downloads->complete);
  }
  return counts;
}

Verdict Controller::judge(const Decision& decision, const Tally& tally) const {
  if (exceeds_tolerance(tally.failing, tally.told)) return Verdict::switch_failed;
  if (is_worse(decision.switched, decision.others, plan_.tolerance)) return Verdict::switched_ill;
  if (is_worse(decision.switched, {}, plan_.tolerance)) return Verdict::all_ill;
  if (exceeds_tolerance(decision.lacking, tally.all)) return Verdict::fetching;
  if (exceeds_tolerance(tally.failing + tally.lacking + tally.switching, tally.told)) {
    return tally.lacking > 0 ? Verdict::fetching : Verdict::switching;
  }
  return tally.listed > 0 && tally.proven_healthy == 0 ? Verdict::none_healthy : Verdict::holding;
}

Decision Controller::go_on(Decision decision, const std::string& revision) {
  Target next = target_;
  auto stage = plan_.stages.cbegin();
  if (target_.is_under_way()) {
    stage = std::ranges::upper_bound(plan_.stages, target_.percent);
  } else {
    next = {.version = plan_.version, .former = target_.version};
  }
  if (stage != plan_.stages.cend()) {
    next.percent = choose_percent(stage);
    for (const auto& [name, member] : fleet_.members()) {
      if (!member.healthy.value_or(true) && !is_told_to_switch(name)) fleet_.excuse(name);
    }
    decision.verdict = Verdict::next_stage;
    return write(std::move(decision), std::move(next));
  }
  if (target_.percent < kEveryMachine) {
    decision.verdict = Verdict::paused;
    return decision;
  }
  // This write changes no machine's version, so the reports about the last stage confirm it.
  decision = confirm(write(std::move(decision), {.version = plan_.version}), revision, Duration());
  decision.verdict = Verdict::done;
  return decision;
}

unsigned Controller::choose_percent(std::vector<unsigned>::const_iterator stage) const {
  if (*stage == 0) return 0;
  // Only the registry knows all machines, and it knows their places only if their followers have the same names.
  const bool knows_all = fleet_.is_watched() && fleet_.unmatched().empty();
  bool is_first = true;
  std::vector<std::string_view> candidates;  // machines that would test the version if they switched
  std::vector<std::string_view> ill;
  for (const auto& [name, member] : fleet_.members()) {
    if (knows_all ? !member.healthy.has_value() : member.reports.empty()) continue;
    if (is_told_to_switch(name)) {
      is_first = false;
    } else {
      (member.healthy.value_or(true) ? candidates : ill).push_back(name);
    }
  }
  if (candidates.empty()) candidates = std::move(ill);
  const auto added_by = [&](unsigned percent) {
    return std::ranges::count_if(candidates, [&](auto name) { return is_in_stage(name, plan_.version, percent); });
  };
  const auto planned = stage;
  while (knows_all && stage + 1 != plan_.stages.cend() && added_by(*stage) == 0) ++stage;

  // In a small fleet the planned percentages may jump from no machine to many. Then one machine goes first.
  const bool wants_canary = std::ranges::any_of(plan_.stages, [](unsigned p) { return p > 0 && p < kEveryMachine; });
  const bool jumps = stage != planned || added_by(*stage) == std::ssize(candidates);
  if (!is_first || !wants_canary || !jumps || candidates.size() < 2 || CONCLAVE_PLANT(canary_skipped)) return *stage;
  unsigned percent = 1;
  while (percent < *stage && added_by(percent) == 0) ++percent;
  return percent;
}

Decision Controller::roll_back(Decision decision) {
  abandoned_ = target_;
  decision = write(std::move(decision), {.version = target_.former});
  if (CONCLAVE_PLANT(rollback_not_confirmed)) {
    return {.verdict = Verdict::gone_back, .write = decision.write, .cause = decision.cause};
  }
  // The stragglers of this decision explain its cause; the next observation begins to count confirmations.
  decision.verdict = Verdict::confirming;
  return decision;
}

Decision Controller::confirm(Decision decision, const std::string& revision, Duration passed) {
  decision.confirmed = 0;
  decision.stragglers.clear();
  size_t awaited = 0;
  bool has_errors = false;
  bool has_downloads = false;
  for (const auto& [name, member] : fleet_.members()) {
    const Standing standing = member.standing(target_.version, revision);
    if (standing == Standing::running) {
      ++decision.confirmed;
      continue;
    }
    decision.stragglers.push_back({.machine = name, .standing = standing, .error = std::string(member.error())});
    const bool was_not_told = abandoned_ && version_for(*abandoned_, name) == target_.version;
    if (standing == Standing::silent || (standing == Standing::lost && was_not_told)) continue;
    ++awaited;
    const bool fails = standing == Standing::lost || std::ranges::any_of(member.reports, &Report::failing);
    has_errors = has_errors || fails;
    has_downloads = has_downloads || (standing == Standing::lacking && !fails);
  }
  if (has_errors) worse_for_ = worse_for_ + passed;
  // A download that stalls becomes an error, so waiting for downloads needs no timeout.
  if (!has_downloads) slow_for_ = slow_for_ + passed;
  const bool timed_out = worse_for_ >= plan_.patience || slow_for_ >= plan_.hold + plan_.patience;
  if (awaited == 0) {
    decision.verdict = abandoned_ ? Verdict::gone_back : Verdict::done;
  } else if (!timed_out) {
    decision.verdict = Verdict::confirming;
  } else {
    const bool is_tolerated = !abandoned_ && !exceeds_tolerance(awaited, awaited + decision.confirmed);
    decision.verdict = is_tolerated ? Verdict::done : Verdict::unconfirmed;
  }
  return decision;
}

Decision Controller::write(Decision decision, Target target) {
  decision.write = target;
  target_ = std::move(target);
  observed_at_.reset();
  well_for_ = worse_for_ = slow_for_ = Duration();
  return decision;
}

}  // namespace conclave::rollout
