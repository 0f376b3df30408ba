// How the members of an etcd cluster agree on the beginning of their cell (docs/internals/design/from-etcd.md). Each
// member polls the reports of all voters, and decides its next step from them alone. Pure.
//
// Invariants:
//   T1  The first state includes every entry that a majority of the voters has in its log, and so every write that etcd
//       has acknowledged.
//   T2  A replica runs only after all voters have stored the same plan in their fences. The plan has a nonce of each,
//       so none of them has run etcd since it made the report that the plan follows from.
//   T3  A voter replaces its plan only when another voter has a new nonce. That one has no fence with the former plan,
//       and will never write one.
//   T4  A majority of the voters has built the first state, so no master can be elected that does not get it.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <variant>

#include "services/etcd/core/report.h"

namespace conclave::takeover {

// The latest answer from each peer URL, or why there is none.
using Heard = std::map<std::string, std::expected<Report, std::string>>;

namespace step {

struct Wait {
  std::string reason;
  bool is_for_operator = true;  // false: the others are about to finish their own steps
};
struct Refuse {
  std::string reason;
};
// Build the state as of this index, and report its digest.
struct Prepare {
  uint64_t round = 0;
  uint64_t index = 0;
  bool has_entries = false;
  std::vector<Bytes> borrowed = {};   // They take the place of the end of its own log.
  uint64_t lends_after = UINT64_MAX;  // It reports its entries after this index.
};
struct Fence {
  Plan plan;
};
struct Commit {};
// Start empty in a cell that is running.
struct Join {
  Record record;
};

// Run the replica again, although a rollback has removed its fence, because the others may need it to finish.
struct Resume {};

}  // namespace step

using Step = std::variant<step::Wait, step::Refuse, step::Prepare, step::Fence, step::Commit, step::Join, step::Resume>;

// Returns the newest list that a member of this cluster has reported. These are the ones to ask.
const Members& newest_members(const Report& own, const Heard& heard);

enum class Origin : uint8_t {
  usual,
  joining,      // An empty member was told that its cluster exists.
  rolled_back,  // It has no fence, but still the data of its former replica.
};

Step next_step(const Report& own, const Heard& heard, Origin origin);

}  // namespace conclave::takeover
