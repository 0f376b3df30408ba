#include "sim/cluster/repair/supervisor.h"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>

#include "base/probe.h"
#include "replica/replica.h"
#include "sim/cluster/cell.h"
#include "sim/cluster/repair/health_checks.h"

namespace conclave::sim {
namespace {

// Longer than the master needs to notice that a replica has failed or lags.
constexpr Duration kMargin = Duration::seconds(3);
constexpr Duration kAnswerTimeMax = Duration::millis(100);
constexpr Duration kGapMin = Duration::millis(500);
constexpr Duration kStableFor = Duration::millis(1500);

std::vector<ReplicaId> without(const std::vector<ReplicaId>& all, const std::vector<ReplicaId>& some) {
  std::vector<ReplicaId> rest;
  std::ranges::set_difference(all, some, std::back_inserter(rest));
  return rest;
}

}  // namespace

class RepairSupervisor::Life final : public replica::EngineObserver {
 public:
  Life(RepairSupervisor& supervisor, ReplicaId self) : supervisor_(supervisor), self_(self) {}

  void on_replayed(const consensus::Entry& /*entry*/) override {}
  void on_recovered(const consensus::Recovered& /*log*/, Index /*snapshot*/) override {}
  void on_snapshot(Index /*index*/) override {}
  void on_step(const consensus::Event& event, const consensus::Output& output) override {
    if (const auto* received = std::get_if<consensus::MessageReceived>(&event.body)) {
      // A peer that no longer hears this replica still sends it requests for votes, which are not answers.
      const Instant time = supervisor_.cell_.world().now();
      supervisor_.delivered_at_[{received->from, self_}] = time;
      const auto reached = supervisor_.delivered_at_.find({self_, received->from});
      if (reached != supervisor_.delivered_at_.end() && time - reached->second <= kAnswerTimeMax) {
        heard_at_[received->from].push_back(event.now);
      }
    }
    const auto* const proposal = std::get_if<consensus::Propose>(&event.body);
    if (proposal == nullptr || proposal->kind != consensus::EntryKind::membership || !output.refused.empty()) return;
    const consensus::Membership next = consensus::decode_membership(proposal->payloads.front().view())->membership;
    if (!next.joint()) return;
    if (const std::string why = supervisor_.objection(self_, next, *this, event.now); !why.empty()) {
      supervisor_.cell_.findings().add("repair",
                                       fmt::format("master {} proposes {}: {}", self_.value, to_string(next), why));
    }
  }

  // Adds up the peer's silences since it last recovered. It may have returned between the decision and the proposal.
  bool was_silent(ReplicaId peer, Duration silence, Instant now) const {
    const auto heard = heard_at_.find(peer);
    if (heard == heard_at_.end()) return true;
    Duration total{0}, answered{0};
    Instant end = now;
    for (auto at = heard->second.rbegin(); at != heard->second.rend(); end = *at++) {
      const bool is_gap = end - *at > kGapMin;
      total = is_gap ? total + (end - *at) : total;
      answered = is_gap ? Duration{0} : answered + (end - *at);
      if (total >= silence) return true;
      if (answered > kStableFor + kMargin) return false;
    }
    return true;  // It was also silent before its first answer.
  }

 private:
  RepairSupervisor& supervisor_;
  const ReplicaId self_;
  std::map<ReplicaId, std::vector<Instant>> heard_at_;
};

RepairSupervisor::RepairSupervisor(Cell& cell) : cell_(cell), committed_(kMargin) {
  cell.watch_engines([this](ReplicaId id) -> replica::EngineObserver& {
    return *lives_.emplace_back(std::make_unique<Life>(*this, id));
  });
}

RepairSupervisor::~RepairSupervisor() = default;

void RepairSupervisor::observe() {
  const Instant now = cell_.world().now();
  committed_.sample(now, cell_.engine_checks().committed());
  for (const ReplicaId id : cell_.replicas()) {
    if (disk_fault_of(cell_, id)) disk_failed_at_[id] = now;
    if (!cell_.up(id) || cell_.world().host(id).paused()) continue;
    const consensus::EngineStatus engine = cell_.at(id).figures().engine;
    if (std::max(engine.last, engine.committed) >= committed_.get()) worked_at_[id] = now;
  }
  if (!is_enabled_ && now >= next_attempt_) enable();
}

void RepairSupervisor::enable() {
  const auto master = cell_.master();
  if (!master || cell_.world().host(*master).paused()) return;
  replica::Replica& replica = cell_.at(*master);
  is_enabled_ = state::record_of(replica.state().cell_record()).policy.enabled;
  if (is_enabled_) return;
  state::CellChange change{.enabled = true, .replace_after = cell_.plan().repair_after, .stable_for = kStableFor};
  for (const consensus::Member& member : cell_.membership().members) {
    if (!member.voter) change.marks[member.id] = state::Mark::spare;
  }
  next_attempt_ = cell_.world().now() + Duration::seconds(1);
  replica.submit({.identities = state::super_identities(), .body = state::CellRequest{encode(change)}},
                 [](const replica::Reply& /*reply*/) {});
}

bool RepairSupervisor::works(ReplicaId id) const {
  const auto worked = worked_at_.find(id);
  return worked != worked_at_.end() && cell_.world().now() - worked->second <= kMargin;
}

int64_t RepairSupervisor::failures_tolerated(const std::vector<ReplicaId>& voters,
                                             const std::vector<ReplicaId>& without_disk) const {
  const auto working = std::ranges::count_if(without(voters, without_disk), [this](ReplicaId id) { return works(id); });
  return working - (std::ssize(voters) / 2 + 1);
}

std::string RepairSupervisor::objection(ReplicaId master, const consensus::Membership& joint, const Life& life,
                                        Instant now) {
  const std::vector<ReplicaId> before = joint.outgoing, after = joint.voters();
  const std::vector<ReplicaId> gaining = without(after, before), losing = without(before, after);
  if (gaining.size() > 1 || losing.size() > 1) return "these are two changes at once";
  const auto pending = state::record_of(cell_.at(master).state().cell_record()).pending;
  const auto is_named = [&](ReplicaId id) {
    return pending && (id == pending->action.member || id == pending->action.spare);
  };
  if (!std::ranges::all_of(gaining, is_named) || !std::ranges::all_of(losing, is_named)) {
    return "the log does not have this repair";
  }

  const consensus::Membership& listed = cell_.at(master).membership();
  std::vector<ReplicaId> without_disk = before;
  std::erase_if(without_disk, [&](ReplicaId id) { return cell_.has_vote(id, listed); });
  if (!std::ranges::all_of(gaining, [this](ReplicaId id) { return works(id); })) return "the new voter does not work";
  if (failures_tolerated(after, without_disk) < failures_tolerated(before, without_disk) ||
      without(after, without_disk).size() < without(before, without_disk).size()) {
    return "the cell would tolerate fewer failures";
  }
  for (const ReplicaId id : without(losing, without_disk)) {
    // A replica counts as failed until its disk has worked for some seconds.
    if (disk_failed_at_.contains(id) && cell_.world().now() - disk_failed_at_[id] <= kMargin * 3) continue;
    if (cell_.world().now() - worked_at_[id] >= cell_.plan().repair_after) continue;
    if (!life.was_silent(id, cell_.plan().repair_after, now))
      return "the replaced voter was not silent for long enough";
  }
  if (losing.empty()) CONCLAVE_PROBE("repair.promoted");
  if (gaining.empty()) CONCLAVE_PROBE("repair.readmitted");
  if (gaining.size() == losing.size()) CONCLAVE_PROBE("repair.replaced");
  return {};
}

bool RepairSupervisor::is_cell_whole() {
  const auto master = cell_.master();
  if (!master || state::record_of(cell_.at(*master).state().cell_record()).pending) return false;
  const consensus::Membership& members = cell_.membership();
  const auto has_its_disk = [this](const consensus::Member& member) { return member.disk == cell_.disk_of(member.id); };
  return std::ssize(members.voters()) == cell_.plan().replicas && members.members.size() == cell_.replicas().size() &&
         std::ranges::all_of(members.members, has_its_disk);
}

}  // namespace conclave::sim
