#include "sim/rollout/judge.h"

#include <algorithm>

namespace conclave::sim::rollout {

void Judge::on_write(const shipped::Target& next) {
  const std::string& version = subject_.plan.version;
  // The last write, and perhaps a stage for the first machine, come on top of the plan.
  if (++writes_ > subject_.plan.stages.size() + 2) record_.violate("staged", "there are more writes than stages");
  is_rolled_back_ = next.version != version;
  if (!is_rolled_back_ && record_.target.is_under_way()) check_end_of_stage();
  if (record_.calm && !witnesses_.empty() && swarm_.fetched_at > first_switch_at_) {
    record_.violate("staged", "pieces were fetched after the first machines were told to switch");
  }
  if (witnesses_.empty()) {
    first_switch_at_ = record_.now();
    if (record_.calm) check_first_stage(next);
  }
  const auto& health = (subject_.watched ? registry_.answered() : registry_.view()).health;
  for (const Host& host : hosts_) {
    const bool switches =
        version_for(record_.target, host.name()) != version && version_for(next, host.name()) == version;
    if (switches && health.contains(host.name()) && health.at(host.name())) witnesses_.push_back(&host);
  }
  written_at_ = record_.now();
}

void Judge::check_end_of_stage() {
  if (record_.now() - written_at_ < subject_.plan.hold) record_.violate("stops", "a stage ends before its time");
  for (const Host* host : witnesses_) {
    // A controller cannot miss a machine that was gone before it started.
    const bool shows = subject_.watched && host->running() == subject_.plan.version &&
                       subject_.quality != Quality::good && registry_.answered().struck.contains(host->name()) &&
                       registry_.has_listed(host->name());
    if (!shows && (!record_.calm || subject_.quality == Quality::good)) continue;
    record_.violate("stops", fmt::format("a bad release continues from `{}`, where {} had it",
                                         to_string(record_.target), host->name()));
  }
}

void Judge::check_first_stage(const shipped::Target& next) {
  const auto inside = [&](unsigned percent) {
    return std::ranges::count_if(
        hosts_, [&](const Host& host) { return shipped::is_in_stage(host.name(), subject_.plan.version, percent); });
  };
  if (next.version != subject_.plan.version || inside(next.percent) < std::ssize(hosts_)) return;
  for (unsigned percent = 1; percent < next.percent; ++percent) {
    if (inside(percent) == 0 || inside(percent) == std::ssize(hosts_)) continue;
    return record_.violate("staged", fmt::format("`{}` switches all machines at once", to_string(next)));
  }
}

void Judge::on_result(std::string_view text, const std::function<bool(const Host&)>& was_reporting) {
  constexpr std::string_view kCount = "; confirmed by ";
  const std::string& version = record_.target.version;
  const std::string claim(text.substr(text.find(kCount) + kCount.size()));
  const auto users = std::ranges::count_if(hosts_, [&](const Host& host) { return host.uses(version); });
  const int64_t confirmed = std::stoll(claim);
  if (confirmed > users || (record_.calm && confirmed < std::ssize(hosts_))) {
    record_.violate("reported", fmt::format("{} machines use {}, and the controller says: {}", users, version, text));
  }
  if (claim.contains(" more")) return;  // the list is cut short
  const std::string named = claim.substr(0, claim.find("; not healthy"));
  for (const Host& host : hosts_) {
    const bool is_known = was_reporting(host) || registry_.has_listed(host.name());
    if (host.uses(version) || !is_known || named.contains(" " + host.name())) continue;
    record_.violate("reported",
                    fmt::format("{} does not use {}, and the controller says: {}", host.name(), version, text));
  }
}

}  // namespace conclave::sim::rollout
