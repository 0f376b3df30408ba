#include "sim/cluster/delay_checks.h"

#include <algorithm>
#include <fmt/format.h>

#include "frontend/zookeeper/server.h"
#include "replica/replica.h"
#include "sim/cluster/plan/fault.h"
#include "sim/cluster/witness_checks.h"

namespace conclave::sim {

void DelayChecks::observe() {
  if (cell_.plan().answer_within == Duration{0}) return;
  const Instant now = cell_.world().now();
  consensus::ReplicaSet running;
  for (const ReplicaId id : cell_.replicas()) running.set(id.value, cell_.up(id) && !cell_.world().host(id).paused());
  const bool changed = running != running_ || nemesis_.changes() != changes_;
  running_ = running;
  changes_ = nemesis_.changes();
  // Whoever was removed while it was out of touch does not know it, and keeps its clients for a while.
  const bool keeps_clients = std::ranges::any_of(cell_.replicas(), [&](ReplicaId id) {
    return running.test(id.value) && !cell_.membership().concerns(id) &&
           (cell_.at(id).serving() || cell_.front_end(id).figures().sessions > 0);
  });
  if (changed || keeps_clients || nemesis_.lasts() || !nemesis_.decide(running) || waits_for_full_replica(cell_))
    since_ = now;
  const auto oldest = cell_.recorder().waits_since();
  if (!oldest) return;
  const Duration waited = now - std::max(*oldest, since_);
  longest_ = std::max(longest_, waited);
  if (waited <= cell_.plan().answer_within) return;
  // Whoever has measured delays waits longer for the master, and then for the voters. It remembers them for seconds.
  Duration patience{0};
  for (const ReplicaId id : cell_.replicas()) {
    if (running.test(id.value)) patience = std::max(patience, cell_.at(id).figures().engine.distance);
  }
  if (waited <= cell_.plan().answer_within + patience * 2) return;
  cell_.findings().add("delays", fmt::format("at {:.3f} s a client has waited for {}, though a majority was there all "
                                             "the time",
                                             static_cast<double>(now.us) / 1e6, to_text(waited)));
}

}  // namespace conclave::sim
