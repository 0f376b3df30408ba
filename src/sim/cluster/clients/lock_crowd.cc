#include "sim/cluster/clients/lock_crowd.h"

#include <fmt/format.h>
#include <memory>
#include <numeric>
#include <utility>

#include "base/checksum.h"
#include "sim/cluster/clients/lock_program.h"
#include "sim/cluster/clients/lock_stranger.h"
#include "sim/cluster/clients/onlooker.h"

namespace conclave::sim {
namespace {

constexpr Duration kOnlookerPace = Duration::seconds(8);  // between two strikes at it, on average

}  // namespace

LockCrowd::LockCrowd(World& world, const Plan& plan, std::vector<env::Address> replicas,
                     std::vector<env::Address> servers, uint32_t first_client, Findings& findings, Recorder& recorder)
    : world_(world),
      plan_(plan),
      replicas_(std::move(replicas)),
      servers_(std::move(servers)),
      first_(first_client),
      proxies_(world, plan, replicas_, first_ + size() + (has_stranger() ? 1 : 0), client_hosts()),
      all_servers_(replicas_),
      findings_(findings),
      oracles_(findings),
      recorder_(recorder),
      random_(xxh3_64("lock crowd", static_cast<uint64_t>(plan.seed))) {
  for (uint32_t number = 0; number < size(); ++number) host(number);
  for (uint32_t number = 1; number < size() && proxies_.size() == 0; number += 2) one_address_.insert(number);
  if (has_stranger()) stranger_host();
  if (plan.onlooker) onlooker_host();
  for (env::Address& proxy : proxies_.addresses()) all_servers_.push_back(std::move(proxy));
}

std::vector<uint32_t> LockCrowd::client_hosts() const {
  std::vector<uint32_t> out(size());
  std::iota(out.begin(), out.end(), World::kFirstClient + first_);
  return out;
}

// Every third client knows the replicas as well, and moves between them and the proxies.
std::vector<env::Address> LockCrowd::servers_of(uint32_t number) const {
  if (one_address_.contains(number)) return {replicas_[number % replicas_.size()]};
  return proxies_.size() == 0 || number % 3 == 2 ? all_servers_ : proxies_.addresses();
}

LockProgram& LockCrowd::program(uint32_t number) {
  return host(number).process<LockProgram>();
}

LockStranger& LockCrowd::stranger() {
  return stranger_host().process<LockStranger>();
}

Onlooker& LockCrowd::onlooker() {
  return onlooker_host().process<Onlooker>();
}

void LockCrowd::start(uint32_t number) {
  if (host(number).running()) return;
  if (host(number).lives() > 0) return host(number).restart();
  host(number).boot([this, number](const env::World& env) {
    const bool is_behind_balancer = proxies_.size() == 0 && number % 4 == 2;
    return std::make_shared<LockProgram>(env, plan_, servers_of(number), is_behind_balancer, number,
                                         host(number).lives(), oracles_, world_.scheduler());
  });
}

void LockCrowd::start_stranger() {
  if (!has_stranger() || stranger_host().running()) return;
  stranger_host().boot(
      [this](const env::World& env) { return std::make_shared<LockStranger>(env, plan_, servers_, oracles_); });
}

void LockCrowd::start_onlooker() {
  if (!plan_.onlooker || onlooker_host().running()) return;
  onlooker_host().boot([this](const env::World& env) {
    return std::make_shared<Onlooker>(env, plan_, replicas_, onlooker_host().lives(), recorder_);
  });
}

void LockCrowd::start_all() {
  proxies_.start_all();
  for (uint32_t number = 0; number < size(); ++number) start(number);
  start_stranger();
  start_onlooker();
}

void LockCrowd::maybe_strike() {
  if (size() > 0) strike_clients();
  if (plan_.onlooker) strike_onlooker();
  proxies_.maybe_strike();
}

// What a recorded client has asked for is held while its connection breaks, once or more often.
void LockCrowd::strike_onlooker() {
  const Instant now = world_.now();
  if (now < next_strike_at_onlooker_) return;
  next_strike_at_onlooker_ =
      now + Duration::micros(static_cast<int64_t>(random_.between(1, 2 * static_cast<uint64_t>(kOnlookerPace.us))));
  const auto lasting =
      Duration::micros(static_cast<int64_t>(random_.between(1, static_cast<uint64_t>(plan_.lock_lease.us))));
  // Where answers have to come in time, it does not keep them waiting.
  if (plan_.answer_within == Duration{0}) onlooker_host().pause_for(lasting);
  const uint32_t client = first_ - 1 - static_cast<uint32_t>(random_.below(static_cast<uint64_t>(plan_.clients)));
  for (uint64_t n = random_.between(1, 2); n > 0; --n) {
    const auto later = Duration::micros(static_cast<int64_t>(random_.below(static_cast<uint64_t>(lasting.us))));
    world_.scheduler().at(now + later, [this, client] {
      for (const env::Address& replica : replicas_) {
        world_.reset_connections(world_.client(client).id().value, host_of(replica.host)->value);
      }
    });
  }
}

void LockCrowd::strike_clients() {
  const Instant now = world_.now();
  if (now < next_strike_) return;
  const auto pace = static_cast<uint64_t>(plan_.lock_fault_pace.us);
  if (pace == 0) return;
  next_strike_ = now + Duration::micros(static_cast<int64_t>(random_.between(1, 2 * pace)));
  const auto number = static_cast<uint32_t>(random_.below(size()));
  const auto lasting = Duration::micros(static_cast<int64_t>(
      random_.between(1, static_cast<uint64_t>((random_.chance(1, 2) ? plan_.lock_lease : plan_.lock_lease * 3).us))));
  const uint64_t what = random_.below(6);
  if (!host(number).running()) return start(number);
  if (what == 0) {
    host(number).crash(Crash::kill);
  } else if (what == 1) {
    oracles_.doubts_all(number);  // it cannot know
    host(number).pause_for(lasting);
  } else if (what == 2) {
    stall(number, lasting);
  } else {
    world_.isolate(host(number).id().value);
    world_.scheduler().at(now + lasting, [this, number] { reconnect(number); });
  }
}

// Its streams bring nothing, one way or both; what is sent in datagrams passes.
void LockCrowd::stall(uint32_t number, Duration lasting) {
  const uint32_t here = host(number).id().value;
  const uint64_t ways = random_.between(1, 3);
  for (const env::Address& server : all_servers_) {
    const uint32_t there = host_of(server.host)->value;
    if ((ways & 1) != 0) world_.stall(here, there, lasting);
    if ((ways & 2) != 0) world_.stall(there, here, lasting);
  }
}

void LockCrowd::reconnect(uint32_t number) {
  const uint32_t here = host(number).id().value;
  for (const env::Address& server : all_servers_) {
    const uint32_t there = host_of(server.host)->value;
    world_.heal(here, there);
    world_.heal(there, here);
  }
}

void LockCrowd::end_faults(bool members_have_changed) {
  proxies_.end_faults();
  for (uint32_t number = 0; number < size(); ++number) {
    reconnect(number);
    host(number).resume();
    // One address is enough only for a client that has had the chance to learn the others.
    const bool could_learn = host(number).running() && program(number).has_met_cell() && !members_have_changed;
    if (!could_learn && one_address_.erase(number) > 0 && host(number).running()) host(number).crash(Crash::kill);
    start(number);
  }
  if (plan_.onlooker) onlooker_host().resume();
}

void LockCrowd::check_leases(const std::set<SessionId>& ended) {
  for (uint32_t number = 0; number < size(); ++number) {
    const SessionId session = host(number).running() ? program(number).leased_session() : SessionId();
    if (!ended.contains(session)) continue;
    findings_.add("expiry", fmt::format("session {:#x} has ended, and the lease of lock client {} still runs",
                                        session.value, number));
  }
}

void LockCrowd::start_probing() {
  for (uint32_t number = 0; number < size(); ++number) program(number).start_probing();
}

void LockCrowd::stop_asking() {
  for (uint32_t number = 0; number < size(); ++number) program(number).stop_asking();
  if (has_stranger()) stranger().stop_asking();
}

void LockCrowd::leave() {
  for (uint32_t number = 0; number < size(); ++number) program(number).leave();
  if (has_stranger()) stranger().leave();
  if (plan_.onlooker) onlooker().leave();
}

bool LockCrowd::quiet() {
  for (uint32_t number = 0; number < size(); ++number) {
    if (program(number).under_way() > 0) return false;
  }
  return !has_stranger() || stranger().under_way() == 0;
}

bool LockCrowd::gone() {
  for (uint32_t number = 0; number < size(); ++number) {
    if (!program(number).gone()) return false;
  }
  return (!has_stranger() || stranger().gone()) && (!plan_.onlooker || onlooker().gone());
}

std::string LockCrowd::without_progress_since(Instant from) {
  std::string out;
  for (uint32_t number = 0; number < size(); ++number) {
    if (program(number).last_progress() < from) out += " lock " + std::to_string(number);
  }
  return out;
}

std::string LockCrowd::describe() {
  std::string out;
  for (uint32_t number = 0; number < size(); ++number) {
    out += "  lock client " + std::to_string(number) + ": ";
    out += (host(number).running() ? program(number).describe() : std::string("not running")) + "\n";
  }
  return out + proxies_.describe();
}

LockFigures LockCrowd::figures() {
  LockFigures figures = oracles_.figures;
  figures.files_judged = oracles_.files.judged();
  for (uint32_t number = 0; number < size(); ++number) {
    if (host(number).running()) program(number).add_figures(figures);
  }
  return figures;
}

}  // namespace conclave::sim
