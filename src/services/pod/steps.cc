#include "services/pod/steps.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/server_number.h"
#include "replica/repair/plan.h"

namespace conclave::cli {
namespace {

const ServerLine* listed_self(const Pod& pod, const PodView& view) {
  const auto found = std::ranges::find(view.members.servers, pod.id(), &ServerLine::id);
  return found == view.members.servers.end() ? nullptr : &*found;
}

bool is_surplus(int64_t ordinal, const PodView& view) {
  return view.replicas.value_or(0) > 0 && ordinal >= *view.replicas;
}

std::optional<MemberStep> removal_of_surplus(const Pod& pod, const PodView& view) {
  std::vector<int64_t> ids;
  for (const ServerLine& member : view.members.servers) {
    const auto ordinal = pod.ordinal_of(member);
    if (ordinal && is_surplus(*ordinal, view)) ids.push_back(member.id);
  }
  if (ids.empty()) return std::nullopt;
  auto plan = plan_remove(view.members, ids);  // refused while none of the pods that stay votes
  return plan ? std::optional(std::move(plan->steps.front())) : std::nullopt;
}

std::optional<MemberStep> step_of_master(const Pod& pod, const PodView& view) {
  if (auto removal = removal_of_surplus(pod, view)) return removal;
  for (const int64_t ordinal : unlisted_pods(pod, view.members, view.replicas.value_or(0))) {
    if (std::ranges::find(view.running, ordinal) == view.running.end()) continue;
    ServerLine newcomer = pod.member(ordinal);
    newcomer.observer = true;
    return MemberStep{.joining = {std::move(newcomer)}, .leaving = {}, .done = "another pod was added as an observer"};
  }
  return std::nullopt;
}

PodStep take_role(const Pod& pod, bool observer, std::string done, std::string waits_for) {
  ServerLine self = pod.member(pod.ordinal);
  self.observer = observer;
  return {.change = MemberStep{.joining = {std::move(self)}, .leaving = {}, .done = std::move(done)},
          .waits_for = std::move(waits_for)};
}

// A pod judges only itself, and acts at once, because Kubernetes waits for it. It is a learner if it is to vote.
std::optional<state::RepairAction::Kind> repair_of(const Pod& pod, const ServerLine& self, const PodView& view) {
  const replica::MemberHealth health{
      .id = replica_id_of(self.id),
      .voter = !self.observer,
      .mark = pod.votes(pod.ordinal) ? state::Mark::learner : state::Mark::none,
      .condition = view.lost_disk ? replica::Condition::lost_disk : replica::Condition::healthy};
  const auto action = replica::next_repair({&health, 1}, {.stable_for = Duration{0}});
  return action ? std::optional(action->kind) : std::nullopt;
}

PodStep wait_for(std::string what) {
  return {.change = std::nullopt, .waits_for = std::move(what)};
}

}  // namespace

std::vector<int64_t> unlisted_pods(const Pod& pod, const MemberConfig& members, int64_t pods) {
  std::vector<int64_t> ordinals;
  for (int64_t ordinal = 0; ordinal < pods; ++ordinal) {
    if (std::ranges::count(members.servers, pod.member(ordinal).id, &ServerLine::id) == 0) ordinals.push_back(ordinal);
  }
  return ordinals;
}

PodStep next_step(const Pod& pod, const PodView& view) {
  if (is_surplus(pod.ordinal, view)) {
    return {.change = removal_of_surplus(pod, view), .waits_for = "a StatefulSet scale-down is removing this pod"};
  }
  const ServerLine* const self = listed_self(pod, view);
  if (self == nullptr) {
    if (view.replicas.value_or(0) == 0)
      return wait_for("the pod cannot join the cell: the StatefulSet's replica count is unknown or 0");
    return take_role(pod, /*observer=*/true, "this pod is an observer now", "the pod is being added to the cell");
  }
  if (pod.ordinal_of(*self) != pod.ordinal) {
    return wait_for("another host has this pod's replica id in the cell: " +
                    wire::zookeeper::format_server_line(*self));
  }
  if (!view.serves || !view.knows_members || !view.in_step)
    return wait_for("the replica is catching up with the master");
  const auto repair = repair_of(pod, *self, view);
  if (repair == state::RepairAction::Kind::readmit) {
    return {.change =
                MemberStep{
                    .joining = {},
                    .leaving = {pod.id()},
                    .done = "removed this pod's replica from the cell's membership because its data volume was lost"},
            .waits_for = "the pod's volume was lost, and the pod is being added to the cell again"};
  }
  if (repair == state::RepairAction::Kind::promote) {
    return take_role(pod, /*observer=*/false, "this pod is a voter now", "the pod is being promoted to voter");
  }
  if (!self->observer && !pod.votes(pod.ordinal)) {
    return take_role(pod, /*observer=*/true, "this pod is an observer now", "the pod is being demoted to observer");
  }
  return {.change = view.leads ? step_of_master(pod, view) : std::nullopt, .waits_for = {}};
}

std::string reason_to_stay(const Pod& pod, const PodView& view) {
  const ServerLine* const self = listed_self(pod, view);
  if (self == nullptr || view.replicas.value_or(0) == 0) return {};
  if (is_surplus(pod.ordinal, view)) return "the pod has not been removed from the cell yet";
  if (self->observer || !view.serves || view.lost_disk) return {};
  const int64_t voters = std::ranges::count(view.members.servers, false, &ServerLine::observer);
  if (view.changing) return "a membership change is in progress";
  // A cell of three has two voters while one is being replaced.
  const int64_t voters_to_be = pod.voters == 0 ? *view.replicas : std::min(pod.voters, *view.replicas);
  const bool could_be_spared = std::max(voters, voters_to_be) > 2;
  return could_be_spared ? view.why_needed : "";
}

}  // namespace conclave::cli
