// Which replica is right when digests differ. Only voters that have a tree count, and a majority is more than half of
// all of them, reporting or not. The master counts as any other. Pure.
//
// Invariants:
//   V1  A replica is outvoted only by a majority of at least two, which has one and the same digest at one index. So no
//       more than a minority is outvoted there, and with fewer than three voters no voter ever is.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "consensus/api/membership.h"
#include "replica/digests/marks.h"

namespace conclave::replica {

using Reports = std::map<ReplicaId, std::vector<DigestMark>>;

struct Tally {
  struct Majority {
    DigestMark theirs;
    uint64_t ours = 0;
    std::vector<ReplicaId> voters;
    bool outvotes() const { return theirs.digest != ours; }
  };
  // At the last of our marks that has one.
  std::optional<Majority> majority;
  // The peers whose digest differs from ours at the last mark that we share, and since which mark it does.
  std::map<ReplicaId, Index> differing;
};

// REQUIRES: `reports` has those of `self`.
Tally count(const Reports& reports, ReplicaId self, const consensus::Membership& membership);
// Those that count.
std::vector<ReplicaId> voters_with_tree(const consensus::Membership& membership);
// Null: there is none at this index.
const DigestMark* find_mark(const std::vector<DigestMark>& marks, Index index);

}  // namespace conclave::replica
