#include "sim/cluster/clients/proxy_hosts.h"

#include <fmt/format.h>
#include <memory>
#include <utility>

#include "base/assert.h"
#include "base/checksum.h"
#include "services/proxy/core/proxy.h"

namespace conclave::sim {
namespace {

constexpr uint16_t kProxyPort = 2191;
constexpr size_t kTinyCacheBytes = 1'000;  // two nodes

}  // namespace

ProxyHosts::ProxyHosts(World& world, const Plan& plan, std::vector<env::Address> replicas, uint32_t first_client,
                       std::vector<uint32_t> clients)
    : world_(world),
      plan_(plan),
      replicas_(std::move(replicas)),
      first_(first_client),
      clients_(std::move(clients)),
      random_(xxh3_64("proxies", static_cast<uint64_t>(plan.seed))) {
  for (const env::Address& replica : replicas_) replica_hosts_.push_back(host_of(replica.host)->value);
  for (uint32_t number = 0; number < size(); ++number) host(number);
}

std::vector<env::Address> ProxyHosts::addresses() const {
  std::vector<env::Address> out;
  out.reserve(size());
  for (uint32_t number = 0; number < size(); ++number) {
    out.push_back(World::address(World::kFirstClient + first_ + number, kProxyPort));
  }
  return out;
}

std::vector<std::string> ProxyHosts::principals() const {
  std::vector<std::string> out;
  for (const env::Address& address : addresses()) out.push_back("ip:" + address.host);
  return out;
}

void ProxyHosts::start(uint32_t number) {
  if (host(number).running()) return;
  if (host(number).lives() > 0) return host(number).restart();
  proxy::Settings settings{.listen = {addresses()[number]}, .replicas = replicas_, .cell = {}, .encryption = nullptr};
  if (random_.chance(1, 4)) settings.cache_bytes_max = kTinyCacheBytes;
  host(number).boot([settings](const env::World& env) {
    auto process = std::make_shared<proxy::Proxy>(
        proxy::Proxy::Surroundings{
            .clock = env.clock, .executor = env.executor, .network = env.network, .entropy = env.entropy},
        settings);
    const bool listens = process->listen(env.network).has_value();
    CONCLAVE_ASSERT(listens);
    return process;
  });
}

void ProxyHosts::start_all() {
  for (uint32_t number = 0; number < size(); ++number) start(number);
}

void ProxyHosts::maybe_strike() {
  const Instant now = world_.now();
  const auto pace = static_cast<uint64_t>(plan_.proxy_fault_pace.us);
  if (size() == 0 || pace == 0 || now < next_strike_) return;
  next_strike_ = now + Duration::micros(static_cast<int64_t>(random_.between(1, 2 * pace)));
  const auto number = static_cast<uint32_t>(random_.below(size()));
  const auto most = static_cast<uint64_t>((random_.chance(1, 2) ? plan_.lock_lease / 2 : plan_.lock_lease * 2).us);
  const auto lasting = Duration::micros(static_cast<int64_t>(random_.between(1, most)));
  Host& struck = host(number);
  if (!struck.running() || struck.paused()) return;
  const uint32_t here = struck.id().value;
  const auto restart = [this, number] {
    if (ended_) return;
    host(number).crash(Crash::kill);
    start(number);
  };
  switch (random_.below(8)) {
    case 0:
      struck.crash(random_.chance(1, 2) ? Crash::kill : Crash::power_cut);
      world_.scheduler().at(now + lasting, restart);
      break;
    case 1:
      struck.process<proxy::Proxy>().stop();
      world_.scheduler().at(now + lasting, restart);
      break;
    case 2:
      struck.pause_for(lasting);
      break;
    case 3:
      cut(number, replica_hosts_, lasting);
      break;
    case 4:
      cut(number, clients_, lasting);
      break;
    case 5:  // one way, as when TCP backs off
      for (const bool up = random_.chance(1, 2); const uint32_t replica : replica_hosts_) {
        world_.stall(up ? here : replica, up ? replica : here, lasting);
      }
      break;
    case 6:  // only one of the two knows that their connection is gone
      for (const bool proxy_knows = random_.chance(1, 2); const uint32_t replica : replica_hosts_) {
        world_.half_open(proxy_knows ? here : replica, proxy_knows ? replica : here);
      }
      break;
    default:  // a client moves on, and the proxy stays
      if (!clients_.empty()) world_.reset_connections(here, clients_[random_.below(clients_.size())]);
  }
}

void ProxyHosts::cut(uint32_t number, const std::vector<uint32_t>& others, Duration lasting) {
  world_.partition({host(number).id().value}, others);
  world_.scheduler().after(lasting, [this, number] { heal(number); });
}

void ProxyHosts::heal(uint32_t number) {
  const uint32_t here = host(number).id().value;
  for (const auto& others : {replica_hosts_, clients_}) {
    for (const uint32_t there : others) {
      world_.heal(here, there);
      world_.heal(there, here);
    }
  }
}

void ProxyHosts::end_faults() {
  ended_ = true;
  for (uint32_t number = 0; number < size(); ++number) {
    heal(number);
    host(number).resume();
    const bool has_stopped = host(number).running() && host(number).process<proxy::Proxy>().addresses().empty();
    if (has_stopped) host(number).crash(Crash::kill);
    start(number);
  }
}

std::string ProxyHosts::describe() {
  std::string out;
  for (uint32_t number = 0; number < size(); ++number) {
    if (!host(number).running()) {
      out += fmt::format("  proxy {}: not running\n", number);
      continue;
    }
    const proxy::Proxy& process = host(number).process<proxy::Proxy>();
    out += fmt::format("  proxy {}: linked {}, {} connections\n", number, process.linked(), process.connections());
  }
  return out;
}

}  // namespace conclave::sim
