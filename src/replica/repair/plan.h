// Decides which membership change repairs a cell next. The master (repair.h) and `conclave pod` both use it. Pure.
//
// Invariants:
//   P1  An action changes the vote of one member, or passes one vote from a member to a spare.
//   P2  No action lowers the number of failures that the cell tolerates: only a healthy replica gains a vote, and only
//       a replica that cannot use its vote loses it.
//   P3  A voter that still has its disk loses its vote only to a spare, and only after it has been silent for
//       RepairPolicy::replace_after in total, without a recovery. It does not take the vote back when it returns.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "base/ids.h"
#include "base/time.h"
#include "state/txn/cell_record.h"

namespace conclave::replica {

enum class Condition : uint8_t {
  unknown,    // for example, it is catching up
  healthy,    // it answers, keeps up with the log and is fit to vote
  silent,     // it does not answer, makes no progress, or reports that it has failed
  lost_disk,  // it runs with another disk than the membership lists
};

struct MemberHealth {
  ReplicaId id;
  bool voter = true;
  bool witness = false;
  state::Mark mark = state::Mark::none;
  std::string zone = {};
  Condition condition = Condition::unknown;
  Duration since{0};         // its time in that condition; only a silence may have had breaks
  bool is_disputed = false;  // It is silent for the master, but other replicas mostly heard it.
};

// Returns nothing if nothing needs to be done, or can be done yet.
std::optional<state::RepairAction> next_repair(std::span<const MemberHealth> members,
                                               const state::RepairPolicy& policy);

}  // namespace conclave::replica
