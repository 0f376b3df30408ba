// The faults of an EngineStage, and how it runs when no script moves it.
#include <algorithm>
#include <fmt/format.h>

#include "sim/scenario/engine_stage.h"

namespace conclave::sim::scenario {

using explore::ActionKind;

Result<> EngineStage::at(Duration time, const std::string& fault) {
  Command command(fault);
  const std::string what = command.word();
  if (what != "kill" && what != "start" && what != "isolate" && what != "heal") {
    return wrong("at TIME: expected kill N, start N, isolate N or heal");
  }
  const auto replica = what == "heal" ? Result<uint8_t>(0) : place(command.word());
  if (!replica) return std::unexpected(replica.error());
  faults_.emplace(time, Fault{what, *replica});
  return command.finished();
}

void EngineStage::strike_due(Output& out) {
  while (origin_ && !faults_.empty() && *origin_ + faults_.begin()->first <= now_) {
    has_struck_ = true;
    strike(faults_.extract(faults_.begin()).mapped(), out);
  }
}

void EngineStage::strike(const Fault& fault, Output& out) {
  const bool is_kill = fault.what == "kill";
  if (is_kill || fault.what == "start") {
    if ((replica_at(fault.place).engine != nullptr) == is_kill) {
      return act_alone({is_kill ? ActionKind::crash : ActionKind::restart, fault.place, 0}, out);
    }
    return out.push_back(fmt::format("{}possible: {} {}", kNot, fault.what, fault.place + 1));
  }
  for (uint8_t from = 0; from < size_; ++from) {
    for (uint8_t to = 0; to < size_; ++to) {
      const bool is_cut_now = fault.what == "isolate" && from != to && (from == fault.place || to == fault.place) &&
                              cut_.emplace(from, to).second;
      const bool is_healed = fault.what == "heal" && cut_.erase({from, to}) > 0;
      if (recorder_ && (is_cut_now || is_healed)) recorder_->link(now_, from, to, is_cut_now);
    }
  }
}

bool EngineStage::is_cut(explore::MessageId id) const {
  const explore::Sent& sent = cell_.messages()[id];
  return cut_.contains({sent.from.value - 1, sent.to.value - 1});
}

// It ends when a value is committed after the last fault, or when every replica has tried twice to become the master.
void EngineStage::go_on(bool /*is_derailed*/, Output& out) {
  constexpr size_t kRoundsMax = 200;
  begin_story();
  const auto committed = [this] {
    size_t most = 0;
    for (uint8_t place = 0; place < size_; ++place) most = std::max(most, replica_at(place).given.size());
    return most;
  };
  for (size_t round = 0, idle = 0; round < kRoundsMax; ++round) {
    const size_t faults = faults_.size();
    strike_due(out);
    settle(out);
    const size_t before = committed();
    run_round(round, out);
    idle = faults_.size() == faults ? idle + 1 : 0;
    if (idle == 0 || (committed() <= before && idle < size_t{2} * size_)) continue;
    if (faults_.empty()) return;
    now_ = std::max(now_, *origin_ + faults_.begin()->first);
  }
}

void EngineStage::run_round(size_t round, Output& out) {
  const auto runs = [this](uint8_t place) { return replica_at(place).engine != nullptr; };
  const auto leads = [&](uint8_t place) {
    return runs(place) && replica_at(place).role.role == consensus::Role::master;
  };
  const auto is_reached = [&](uint8_t place) {
    size_t replicas = 0;
    for (uint8_t other = 0; other < size_; ++other) replicas += runs(other) && !cut_.contains({place, other}) ? 1 : 0;
    return replicas > size_ / 2U;
  };
  bool has_master = false;
  for (uint8_t place = 0; place < size_; ++place) {
    if (leads(place)) act({ActionKind::resend, place, 0}, out);
    settle(out);
    if (!leads(place) || !is_reached(place)) continue;
    has_master = true;
    act({ActionKind::propose, place, 0}, out);
  }
  const auto next = static_cast<uint8_t>(round % size_);
  if (!has_master && runs(next)) act({ActionKind::timeout, next, 0}, out);
  settle(out);
}

}  // namespace conclave::sim::scenario
