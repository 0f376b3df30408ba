#include "sim/rollout/registry.h"

#include <fmt/ranges.h>
#include <utility>
#include <vector>

namespace conclave::sim::rollout {
namespace {

constexpr uint16_t kAgentPort = 7980;
constexpr Duration kRestart = Duration::seconds(1);     // for so long a service that loads a version is unhealthy
constexpr Duration kIncubation = Duration::seconds(2);  // after that time a bad release shows

}  // namespace

Registry::Registry(Record& record, const Qualities& qualities) : record_(record), qualities_(qualities) {
  const env::World env = record.world.client(0).env();
  server_ = *http::Server::listen(env.executor, env.network, World::address(World::kFirstClient, kAgentPort),
                                  [this](const http::Request& /*request*/) { return answer(); });
}

void Registry::step(const std::deque<Host>& hosts) {
  View view;
  for (const Host& host : hosts) {
    if (!host.has_power()) continue;
    const Duration age = record_.now() - host.running_since();
    const Quality shown = host.running().empty() || age < kIncubation ? Quality::good : qualities_.at(host.running());
    if (shown != Quality::good) view.struck.insert(host.name());
    if (shown == Quality::kills_the_agent) continue;
    view.health[host.name()] = !host.running().empty() && shown == Quality::good && age >= kRestart;
  }
  views_.push_back(std::move(view));
  if (views_.size() > 2) views_.pop_front();
}

http::Response Registry::answer() {
  if (record_.now() < away_until_) return {.status = 503};
  answered_ = view();
  std::vector<std::string> rows;
  for (const auto& [machine, healthy] : answered_.health) {
    listed_.insert(machine);
    rows.push_back(fmt::format(R"({{"member":"{}","state":"alive","healthy":{}}})", machine, healthy));
  }
  return {.body = fmt::format(R"({{"silence_ms":0,"services":[{}]}})", fmt::join(rows, ","))};
}

}  // namespace conclave::sim::rollout
