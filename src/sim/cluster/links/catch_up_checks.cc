#include "sim/cluster/links/catch_up_checks.h"

#include <algorithm>
#include <fmt/format.h>

#include "base/probe.h"
#include "replica/replica.h"

namespace conclave::sim {

void CatchUpChecks::observe() {
  if (!cell_.plan().catch_up_checks) return;
  const auto master = cell_.master();
  if (!master) return;
  const Instant now = cell_.world().now();
  committed_.sample(now, cell_.engine_checks().committed());
  for (const ReplicaId id : cell_.replicas()) {
    if (!cell_.up(id)) absences_.try_emplace(id, Absence{.written = written(*master, id), .back = {}});
    const auto absence = absences_.find(id);
    if (absence == absences_.end() || !cell_.up(id)) continue;
    std::optional<Return>& back = absence->second.back;
    if (!back) {
      const uint64_t missed = written(*master, id) - absence->second.written;
      back = {.at = now,
              .needed = std::min<uint64_t>(missed, cell_.at(*master).state().counted_bytes()),
              .written = written(*master, id),
              .sent = cell_.world().bytes_sent(master->value, id.value)};
    }
    if (check(*master, id, *back)) absences_.erase(absence);
  }
}

uint64_t CatchUpChecks::written(ReplicaId master, ReplicaId absent) const {
  uint64_t most = 0;
  for (const ReplicaId id : cell_.replicas()) {
    if (id != absent) most = std::max(most, cell_.world().bytes_sent(master.value, id.value));
  }
  return most;
}

bool CatchUpChecks::check(ReplicaId master, ReplicaId id, const Return& back) {
  const uint64_t needed = back.needed + written(master, id) - back.written;
  const uint64_t sent = cell_.world().bytes_sent(master.value, id.value) - back.sent;
  const Duration taken = cell_.world().now() - back.at;
  const uint64_t rate = cell_.world().shape(master.value, id.value).bytes_per_second;
  const auto transfer_ms = static_cast<int64_t>(rate == 0 ? 0 : needed * 1000 / (rate * 6 / 10));
  if (sent > needed * 3 / 2 + (64 << 10) || taken > Duration::seconds(3) + Duration::millis(transfer_ms)) {
    cell_.findings().add("links",
                         fmt::format("replica {} needs {} bytes to catch up, and has not done so after {} and {} "
                                     "bytes, on a link of {} bytes per second",
                                     id.value, needed, to_text(taken), sent, rate));
    return true;
  }
  if (cell_.at(id).status().applied < committed_.get()) return false;
  CONCLAVE_PROBE("links.caught-up-in-time");
  return true;
}

}  // namespace conclave::sim
