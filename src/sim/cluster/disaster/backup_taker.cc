#include "sim/cluster/disaster/backup_taker.h"

#include <algorithm>
#include <vector>

#include "replica/replica.h"

namespace conclave::sim {
namespace {

// As `conclave backup save` does while a replica runs: it writes down at least every second what is committed.
constexpr Duration kUntilWritten = Duration::millis(1500);
constexpr Duration kLookAgain = Duration::millis(10);
constexpr uint64_t kTransactionsBack = 60;

}  // namespace

BackupTaker::BackupTaker(Cell& cell, Saving& saving)
    : cell_(cell), saving_(saving), random_(static_cast<uint64_t>(cell.plan().seed) ^ 0xBAC0) {
  if (cell.plan().backup_at > Duration{0}) {
    cell.world().scheduler().after(cell.plan().backup_at, [this] { begin(); });
  }
}

void BackupTaker::begin() {
  master_ = cell_.master();
  for (const ReplicaId id : cell_.replicas()) {
    Source& source = sources_[id];
    source.life = cell_.world().host(id).lives();
    if (cell_.up(id)) source.applied = cell_.at(id).state().last_zxid();
  }
  if (master_) {  // whoever was told of a write was told of one that it has
    const auto& log = cell_.log().log();
    const Index told = cell_.engine_checks().acknowledged();
    const auto behind = std::ranges::upper_bound(log, told, {}, &check::Transaction::index);
    if (behind != log.begin())
      sources_[*master_].applied = std::max(sources_[*master_].applied, std::prev(behind)->zxid);
  }
  watch(cell_.world().now() + kUntilWritten);
}

void BackupTaker::watch(Instant until) {
  for (auto& [id, source] : sources_) {
    Host& host = cell_.world().host(id);
    const bool writes = host.running() && host.lives() == source.life && !host.paused() && !host.disk().stalled() &&
                        host.disk().free_bytes() > 0;
    if (!writes) source.applied = Zxid();
  }
  if (cell_.world().now() >= until) return save();
  cell_.world().scheduler().after(kLookAgain, [this, until] { watch(until); });
}

// From the master as often as from any other; if it cannot be read, from the next one.
void BackupTaker::save() {
  std::vector<ReplicaId> order = cell_.replicas();
  for (size_t i = order.size(); i > 1; --i) std::swap(order[i - 1], order[random_.below(i)]);
  if (master_ && random_.chance(1, 2))
    std::ranges::stable_partition(order, [&](ReplicaId id) { return id == *master_; });
  for (const backup::Extent& until : {extent(), backup::Extent{}}) {
    for (const ReplicaId id : order) {
      saved_ = saving_.save(id, until, sources_.at(id).applied);
      if (saved_) return;
    }
  }
}

backup::Extent BackupTaker::extent() {
  const auto& log = cell_.log().log();
  if (cell_.plan().backup_until == 0 || log.empty()) return {};
  const auto back = static_cast<ptrdiff_t>(random_.between(1, std::min<uint64_t>(log.size(), kTransactionsBack)));
  const check::Transaction& last = *(log.end() - back);
  if (cell_.plan().backup_until == 1) return {.zxid_max = last.zxid};
  return {.time_ms_max = last.time_ms};
}

}  // namespace conclave::sim
