#include "sim/cluster/digest_checks.h"

#include <algorithm>
#include <fmt/format.h>

#include "replica/replica.h"
#include "sim/cluster/cell.h"
#include "sim/cluster/checks/wrong_states.h"

namespace conclave::sim {
namespace {

constexpr Duration kLookEvery = Duration::millis(500);

bool is_wrong(const replica::Replica& replica) {
  return has_flipped_bit(replica.state()) || is_misapplied(replica.state());
}

}  // namespace

bool DigestChecks::strike_memory(ReplicaId id, uint64_t bit) {
  const replica::Replica& replica = cell_.at(id);
  const replica::DigestStatus status = replica.status().digests;
  if (status.verdict != replica::DigestStatus::Verdict::sound || is_wrong(replica)) return false;
  Seen& seen = observe(id);
  flip_bit(replica.state(), bit);
  seen.scrubs_before = status.scrubs;
  seen.flipped = true;
  return true;
}

// Always the same replica: its disk may keep a wrong state for long.
bool DigestChecks::strike_applying(ReplicaId id, uint64_t bit) {
  const replica::Replica& replica = cell_.at(id);
  if (replica.status().digests.verdict != replica::DigestStatus::Verdict::sound || is_wrong(replica)) return false;
  if (replica::voters_with_tree(cell_.membership()).size() < 3 || replica.state().last_zxid() == Zxid()) return false;
  if (std::ranges::any_of(misapplied_, [id](ReplicaId other) { return other != id; })) return false;
  misapply(replica.state(), bit);
  misapplied_.insert(id);
  return true;
}

bool DigestChecks::has_to_heal(ReplicaId id) const {
  const state::Service& state = cell_.at(id).state();
  return has_flipped_bit(state) || (is_misapplied(state) && !has_spread());
}

void DigestChecks::observe() {
  if (cell_.world().now() < next_) return;
  next_ = cell_.world().now() + kLookEvery;
  for (const ReplicaId id : cell_.state_checks().misapplied()) misapplied_.insert(id);
  for (const ReplicaId id : cell_.replicas()) {
    if (cell_.up(id)) observe(id);
  }
}

DigestChecks::Seen& DigestChecks::observe(ReplicaId id) {
  const replica::Replica& replica = cell_.at(id);
  const replica::DigestStatus status = replica.status().digests;
  Seen& seen = seen_[id];
  if (const uint64_t life = cell_.world().host(id).lives(); seen.life != life) seen = {.life = life};
  const auto find = [&](std::string_view what) {
    cell_.findings().add("digests", fmt::format("replica {} {}", id.value, what));
  };
  if (status.verdict == replica::DigestStatus::Verdict::disputed && misapplied_.empty()) {
    find("is disputed, though all are right: " + status.why);
  }
  if (replica.healing() && replica.serving()) find("serves a state that it knows to be wrong");
  if (has_flipped_bit(replica.state()) && !replica.healing() && status.scrubs >= seen.scrubs_before + 2) {
    find("has scrubbed its state twice, and not found the bit that flipped before");
  }
  return seen;
}

}  // namespace conclave::sim
