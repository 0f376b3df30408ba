// The fault atlas: which replicas' disks still hold, intact, all that they made durable. The cell promises full service
// while a majority of the voters does; the nemesis asks here before it damages one more. Outside, a replica may refuse
// to start or abstain, and must say why; it must never answer wrongly. Witnesses make up for no damaged disk: the full
// replicas that are intact remain a majority.
#pragma once

#include <set>
#include <utility>

#include "base/ids.h"

namespace conclave::sim {

class Atlas {
 public:
  Atlas(size_t voters, std::set<ReplicaId> witnesses)
      : may_be_damaged_((voters - 1) / 2), witnesses_(std::move(witnesses)) {}

  // A replica's disk is about to be damaged in a way that syncs do not protect from. False: one too many; leave it.
  // A replica once damaged stays so for the run: what is latent on its disk is not known.
  bool may_damage(ReplicaId replica) const {
    std::set<ReplicaId> out = damaged_;
    out.insert(witnesses_.begin(), witnesses_.end());
    out.insert(replica);
    return damaged_.contains(replica) || out.size() <= may_be_damaged_;
  }
  void damage(ReplicaId replica) { damaged_.insert(replica); }
  bool intact(ReplicaId replica) const { return !damaged_.contains(replica); }

 private:
  size_t may_be_damaged_;
  std::set<ReplicaId> witnesses_;  // among the voters
  std::set<ReplicaId> damaged_;
};

}  // namespace conclave::sim
