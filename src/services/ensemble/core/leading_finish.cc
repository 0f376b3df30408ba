// The part of Leading that carries out the steps of its Finisher.
#include <algorithm>
#include <utility>

#include "base/log.h"
#include "services/ensemble/core/finish/first_state.h"
#include "services/ensemble/core/leading.h"

namespace conclave::ensemble {
namespace {

constexpr Duration kFarewellPoll = Duration::millis(2);

}  // namespace

wire::zookeeper::FinishStatus Leading::request_finish(wire::zookeeper::FinishAction action) {
  settle_soon();
  return finisher_.request(action, world_.clock.now());
}

Zxid Leading::announce(FinishStep step, Duration timeout) {
  world_.executor.schedule(timeout, alive_.guard([this] { settle_soon(); }));
  return refuse({.link = kOurs, .number = static_cast<int32_t>(step)}, SessionId(),
                {.code = state::Code::ok, .ops = {}});
}

std::set<int64_t> Leading::listed_servers() const {
  std::set<int64_t> servers;
  for (const auto& server : settings_.servers.members.servers) servers.insert(server.id);
  return servers;
}

std::set<int64_t> Leading::synced_servers() const {
  std::set<int64_t> servers = {settings_.self};
  for (const auto& [link, server] : leader_.serving_learners()) servers.insert(server);
  return servers;
}

bool Leading::is_drained() const {
  const Zxid last = leader_.last_proposed();
  return state_.tree().last_zxid() == last && std::ranges::all_of(leader_.serving_learners(), [&](const auto& learner) {
           return leader_.acknowledged(learner.first) >= last;
         });
}

void Leading::propose_plan() {
  const auto learners = leader_.serving_learners();
  const auto owner_of = [&](SessionId session) {
    const auto learner = learners.find(sessions_.owner(session).value_or(kOurs));
    return learner == learners.end() ? settings_.self : learner->second;
  };
  const FinishPlan plan =
      make_finish_plan(state_.tree(), settings_.servers, world_.clock.wall_ms(), world_.entropy, owner_of);
  log::info("ensemble", "all servers are ready: proposing to become a cell");
  leader_.propose({.zxid = plan.zxid, .transaction = std::make_shared<const Bytes>(encode(plan))});
}

void Leading::take_report(LinkId link, BytesView report) {
  const auto learners = leader_.serving_learners();
  auto readiness = decode_readiness(report);
  if (readiness && learners.contains(link)) finisher_.on_report(learners.at(link), *std::move(readiness));
}

void Leading::finish(FinishPlan plan, Instant deadline) {
  world_.executor.schedule(kFarewellPoll, alive_.guard([this, plan = std::move(plan), deadline]() mutable {
    if (over_) return;
    if (!connections_.empty() && world_.clock.now() < deadline) return finish(std::move(plan), deadline);
    over_ = true;
    host_.on_finished(std::move(plan));
  }));
}

}  // namespace conclave::ensemble
