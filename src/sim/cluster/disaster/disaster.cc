#include "sim/cluster/disaster/disaster.h"

#include <algorithm>
#include <vector>

#include "sim/cluster/disaster/new_incarnation.h"

namespace conclave::sim {

Disaster::Disaster(const Plan& plan, Cell& cell, Nemesis& nemesis, Archiver& archiver)
    : plan_(plan),
      cell_(cell),
      nemesis_(nemesis),
      archiver_(archiver),
      saving_(cell, nemesis.atlas()),
      taker_(cell, saving_) {}

Plan Disaster::before(const Plan& plan) {
  Plan before = plan;
  before.safety = plan.disaster_at;
  std::erase_if(before.faults, [&](const Fault& fault) { return fault.at >= plan.disaster_at; });
  return before;
}

Plan Disaster::after() const {
  Plan after = plan_;
  after.safety = plan_.safety - plan_.disaster_at;
  std::erase_if(after.faults, [&](const Fault& fault) { return fault.at < plan_.disaster_at; });
  for (Fault& fault : after.faults) fault.at = fault.at - plan_.disaster_at;
  after.disaster_at = after.backup_at = after.archive_every = Duration{0};
  after.replicas = plan_.founders;
  after.observers = after.witnesses = after.spare_witnesses = 0;
  after.spares = static_cast<int64_t>(cell_.replicas().size()) - plan_.founders;
  after.founded = false;  // their disks say who founded it
  if (plan_.other_engine) after.engine = plan_.engine == 0 ? 1 : 0;
  return after;
}

std::optional<Heritage> Disaster::strike() {
  nemesis_.stop();
  for (const ReplicaId id : cell_.replicas()) nemesis_.hold_down(id);
  if (plan_.archive_every > Duration{0}) {
    if (const auto held = archiver_.restore_any()) saved_ = saving_.through_file(*held);
  } else {
    saved_ = plan_.backup_at > Duration{0} ? taker_.take() : last_replica();
  }
  if (!saved_ || cell_.findings().any()) return std::nullopt;
  clients_ = std::make_unique<FormerClients>(cell_);
  std::vector<ReplicaId> founders;
  for (int64_t id = 1; id <= plan_.founders; ++id) founders.emplace_back(static_cast<uint8_t>(id));
  auto heritage = make_incarnation(cell_, *saved_, static_cast<consensus::EngineKind>(after().engine), founders);
  return cell_.findings().any() ? std::nullopt : heritage;
}

// Any that has a state.
std::optional<SavedState> Disaster::last_replica() {
  Random random(static_cast<uint64_t>(plan_.seed) ^ 0x1057);
  const auto& ids = cell_.replicas();
  const uint64_t first = random.below(ids.size());
  for (size_t n = 0; n < ids.size(); ++n) {
    if (auto saved = saving_.last_replica(ids[(first + n) % ids.size()], plan_.undecided)) return saved;
  }
  return std::nullopt;
}

}  // namespace conclave::sim
