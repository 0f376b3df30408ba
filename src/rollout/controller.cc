#include "rollout/controller.h"

#include <algorithm>
#include <fmt/format.h>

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
      return fail(ErrorKind::invalid_argument, "expected rising whole percentages up to 100, such as 0,1,10,50,100");
    }
    stages.push_back(*percent);
  } while (!text.empty());
  return stages;
}

Result<Controller> Controller::begin(Plan plan, Target found) {
  if (found.is_under_way() && found.version != plan.version) {
    return fail(ErrorKind::already_exists,
                fmt::format("the roll-out of {} stands at {} %", found.version, found.percent));
  }
  return Controller(std::move(plan), std::move(found));
}

bool Controller::has_switched(const std::string& machine) const {
  return version_for(target_, machine) == plan_.version;
}

void Controller::note_health(const std::map<std::string, bool>& health) {
  if (CONCLAVE_PLANT(dead_machine_forgotten)) healthy_.clear();
  for (auto& [machine, healthy] : healthy_) healthy = false;
  for (const auto& [machine, healthy] : health) {
    healthy_[machine] = healthy;
    if (healthy) excused_.erase(machine);
  }
}

Decision Controller::observe(Instant now, const Observation& observation) {
  Decision decision;
  if (target_.version.empty() || (!target_.is_under_way() && target_.version == plan_.version)) {
    return write(decision, Verdict::done, {.version = plan_.version});  // there is nothing to go back to
  }
  Duration passed = now - observed_at_.value_or(now);
  observed_at_ = now;
  if (passed > kGapMax || !observation.health) well_for_ = passed = Duration();
  if (!observation.health) return {.verdict = Verdict::blind};

  note_health(*observation.health);
  for (const auto& [machine, healthy] : healthy_) {
    if (excused_.contains(machine)) continue;
    Group& group = has_switched(machine) ? decision.switched : decision.others;
    ++group.counted;
    if (!healthy) group.ill.push_back(machine);
  }
  if (!target_.is_under_way()) return go_on(std::move(decision));

  if (const auto& downloads = observation.downloads) {
    // A machine whose follower does not run is not fetching either.
    const auto healthy =
        static_cast<size_t>(std::ranges::count_if(healthy_, [](const auto& one) { return one.second; }));
    decision.lacking = std::max(downloads->fetching, healthy - std::min(healthy, downloads->complete));
  }
  decision.verdict = judge(decision, observation);
  if (decision.verdict == Verdict::switched_ill) {
    worse_for_ = worse_for_ + passed;
    if (worse_for_ >= plan_.patience)
      return write(std::move(decision), Verdict::gone_back, {.version = target_.former});
  }
  // At 0 % nothing runs the new version, so the time that fetching takes counts towards the hold.
  const bool counts = decision.verdict == Verdict::holding || target_.percent == 0;
  well_for_ = counts ? well_for_ + passed : Duration();
  return decision.verdict == Verdict::holding && well_for_ >= plan_.hold ? go_on(std::move(decision)) : decision;
}

Verdict Controller::judge(const Decision& groups, const Observation& observation) const {
  if (is_worse(groups.switched, groups.others, plan_.tolerance)) return Verdict::switched_ill;
  if (is_worse(groups.switched, {}, plan_.tolerance)) return Verdict::all_ill;
  if (!observation.downloads) return Verdict::holding;
  const size_t all = groups.lacking + observation.downloads->complete;
  return groups.lacking * kEveryMachine > all * plan_.tolerance ? Verdict::fetching : Verdict::holding;
}

Decision Controller::go_on(Decision decision) {
  Target next = target_;
  auto stage = plan_.stages.begin();
  if (target_.is_under_way()) {
    stage = std::ranges::upper_bound(plan_.stages, target_.percent);
  } else {
    next = {.version = plan_.version, .former = target_.version};
  }
  if (stage == plan_.stages.end()) {
    if (target_.percent == kEveryMachine) return write(std::move(decision), Verdict::done, {.version = plan_.version});
    decision.verdict = Verdict::paused;
    return decision;
  }
  // A stage that adds no machine would show nothing.
  const auto adds_none = [&](unsigned percent) {
    return percent > 0 && !healthy_.empty() && std::ranges::none_of(healthy_, [&](const auto& machine) {
             return !has_switched(machine.first) && is_in_stage(machine.first, plan_.version, percent);
           });
  };
  while (stage + 1 != plan_.stages.end() && adds_none(*stage)) ++stage;
  next.percent = *stage;
  for (const auto& [machine, healthy] : healthy_) {
    if (!healthy && !has_switched(machine)) excused_.insert(machine);
  }
  return write(std::move(decision), Verdict::next_stage, std::move(next));
}

Decision Controller::write(Decision decision, Verdict verdict, Target target) {
  decision.verdict = verdict;
  if (target != target_) decision.write = target;
  target_ = std::move(target);
  observed_at_.reset();
  well_for_ = worse_for_ = Duration();
  return decision;
}

}  // namespace conclave::rollout
