#include "env/link/name_cache.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"

namespace conclave::env {
namespace {

constexpr Duration kSlowLookUp = Duration::seconds(1);

std::string slowness(const std::string& name, Duration time) {
  if (time <= kSlowLookUp) return {};
  return "resolve " + name + ": no answer for " + std::to_string(time.ms() / 1000) + " s";
}

}  // namespace

void NameCache::resolve(const std::string& name, IfUnknown if_unknown, Done done) {
  if (names_.size() >= kNamesMax && !names_.contains(name)) {
    const auto age = [](const auto& one) { return std::pair(one.second.is_running, one.second.began); };
    const auto oldest = std::ranges::min_element(names_, {}, age);
    if (!oldest->second.is_running) names_.erase(oldest);
  }
  const Instant now = clock_.now();
  Name& known = names_[name];
  known.waiters.push_back({.if_unknown = if_unknown, .done = std::move(done)});
  if (!std::exchange(known.is_running, true)) {
    known.began = now;
    look_up_(name, alive_.guard([this, name](const Result<Hosts>& result) { on_result(name, result); }));
  }
  if (!known.can_answer(known.waiters.back())) return;
  executor_.schedule(std::max(known.began + kWait - now, Duration{0}),
                     alive_.guard([this, name] { answer_from_memory(name); }));
}

void NameCache::answer_from_memory(const std::string& name) {
  const auto found = names_.find(name);
  if (found == names_.end() || clock_.now() < found->second.began + kWait) return;  // It is a later look-up.
  Name& known = found->second;
  std::vector<Done> answered;
  for (Waiter& waiter : std::exchange(known.waiters, {})) {
    if (known.can_answer(waiter)) {
      answered.push_back(std::move(waiter.done));
    } else {
      known.waiters.push_back(std::move(waiter));
    }
  }
  const Hosts hosts = known.hosts;
  for (Done& done : answered) done(hosts);
}

void NameCache::on_result(const std::string& name, const Result<Hosts>& result) {
  Name& known = names_.at(name);
  known.is_running = false;
  known.trouble = result ? slowness(name, clock_.now() - known.began) : result.error().message;
  if (result && !CONCLAVE_PLANT(resolved_name_forgotten)) known.hosts = *result;
  if (result || result.error().kind == ErrorKind::not_found) known.is_unknown = !result;
  // A caller may resolve again, or destroy the cache.
  std::vector<std::pair<Done, Result<Hosts>>> answers;
  for (Waiter& waiter : std::exchange(known.waiters, {})) {
    answers.emplace_back(std::move(waiter.done), known.can_answer(waiter) ? known.hosts : result);
  }
  for (auto& [done, hosts] : answers) done(std::move(hosts));
}

std::string NameCache::trouble_with(const std::string& name) const {
  const auto found = names_.find(name);
  if (found == names_.end()) return {};
  const Name& known = found->second;
  return known.is_running && known.trouble.empty() ? slowness(name, clock_.now() - known.began) : known.trouble;
}

}  // namespace conclave::env
