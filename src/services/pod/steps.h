// What a pod does next so that the members of the cell are the pods of its StatefulSet. Each step follows from what the
// pod sees now, so a step may be refused, lost or taken by another pod. Promotions and lost disks are decided by the
// same rules as the cell's automatic repair (replica/repair/plan.h). Pure.
//
// Invariants:
//   K1  A pod becomes a voter only from an observer that is in step.
//   K2  A pod removes itself for a lost disk only if its server says so of the cell's present membership. While it
//       catches up it passes through earlier ones.
//   K3  Members are removed for a smaller StatefulSet only if its size is known and is not 0, which stops a cell and
//       keeps its members. Members that are no pods of it are left alone.
//   K4  No step needs two pods to have the same password, which differs between a change of the Secret and their
//       restart: a pod can take its steps at its own server, and the master's pod adds those that are no members.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "admin/member/plan.h"
#include "services/pod/pod.h"

namespace conclave::cli {

// Of a cell that has a master.
struct PodView {
  std::optional<int64_t> replicas;  // that the StatefulSet is to have; nothing: not known
  MemberConfig members;
  std::string why_needed = {};  // as health::why_needed
  bool changing = false;        // a membership change is in progress, which needs two majorities
  // The pod's own server:
  bool serves = false;
  bool leads = false;
  bool knows_members = false;  // it has applied the present membership
  bool lost_disk = false;
  bool in_step = false;
  std::vector<int64_t> running{};  // ordinals of the pods whose servers answer
};

struct PodStep {
  std::optional<MemberStep> change;
  std::string waits_for;  // for people; empty: the pod is a member as it should be
};

// Ordinals below `pods` that no member has the number of.
std::vector<int64_t> unlisted_pods(const Pod& pod, const MemberConfig& members, int64_t pods);

PodStep next_step(const Pod& pod, const PodView& view);

// Why a pod that was told to stop should not yet; empty: it may.
std::string reason_to_stay(const Pod& pod, const PodView& view);

}  // namespace conclave::cli
