#include "replica/vitals/progress_watch.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "state/keys/keyspace.h"

namespace conclave::replica {
namespace {

// Replicas count the same size unless they count compressed values.
uint64_t comparable_bytes(const state::Service& service) {
  const keys::Keyspace& keyspace = service.keyspace();
  const bool counts_packed =
      service.measure() == keys::Measure::packed && keyspace.values().figures().packed_plain_bytes > 0;
  return counts_packed ? keyspace.settled_bytes() : 0;
}

}  // namespace

void ProgressWatch::sample(bool has_work_to_apply, bool has_master, bool may_lead, bool is_current) {
  const Instant now = clock_.now();
  const bool was_paused = now - sampled_at_ > CatchUp::kShortRound;
  // Time during which the process did not run says nothing about its disk or its peers.
  const Duration elapsed = std::min(now - std::exchange(sampled_at_, now), kInterval * 2 + options_.consensus.tick);
  const consensus::EngineStatus engine = driver_.status();
  const Duration slowest_peer = peers_.longest_sync_time_of_unfailed_peers();
  const std::optional<Duration> others = peers_.sync_time_of_others();
  disk_.sample(elapsed, /*is_urgent=*/slowest_peer > kInterval + disk_.journal_disk().recent() * 4,
               /*is_dispensable=*/others.has_value());

  // After a pause, the replica first has to hear how much it has missed.
  if (was_paused) resumed_at_ = now;
  catch_up_.sample(driver_.applied(), engine.cell_committed, elapsed);
  if (resumed_at_ && now - *resumed_at_ < options_.consensus.election_timeout_min) catch_up_.restart();

  const Ailment before = fitness_.ailment();
  fitness_.sample(
      {.journal_disk = CONCLAVE_PLANT(unfinished_sync_not_measured) ? Stall() : disk_.journal_disk(),
       .data_disk = disk_.data_disk(),
       .is_disk_full = disk_.is_full(),
       .has_disk_error = disk_.journal_fails(),
       .journal_lacks_space = disk_.journal_lacks_space(),
       .has_work_to_apply = has_work_to_apply,
       .has_master = has_master,
       .blocking_snapshot = keeper_.holds_up_applying() ? std::optional(keeper_.usage().bytes) : std::nullopt,
       .applied = driver_.applied(),
       .cell_committed = engine.cell_committed,
       .sync_time_of_others = others},
      elapsed);
  log_change(before);

  const bool has_no_limit = options_.consensus.witness && disk_.state_bytes_max() > 0;
  const bool only_lacks_files = fitness_.ailment() == Ailment::none && !files_.loss().empty();
  peers_.publish({.ailment = only_lacks_files ? Ailment::files_missing : fitness_.ailment(),
                  .has_failed = fitness_.has_failed(),
                  .may_vote = engine.damaged == 0 && !roster_.waits_for(),
                  .may_lead = may_lead,
                  .serves_locks = options_.serves_locks(),
                  .sync_time = disk_.journal_disk().recent(),
                  .syncs = disk_.syncs(),
                  .state_bytes_max = has_no_limit ? UINT64_MAX : disk_.state_bytes_max(),
                  .refuses_clients = !is_current || options_.refuses_connections(),
                  .keyspace_bytes = is_current ? comparable_bytes(service_) : 0,
                  .memory_limit = options_.memory_limit()},
                 elapsed);
  state_bytes_max_ = peers_.state_bytes_max_of_quorum();
  keyspace_excess_ = peers_.keyspace_excess();
  move_goal(engine);
}

void ProgressWatch::move_goal(const consensus::EngineStatus& engine) {
  if (sampled_at_ < goal_moves_at_) return;
  goal_moves_at_ = sampled_at_ + Duration::seconds(2);
  goal_ = std::exchange(next_goal_, engine.committed);
}

void ProgressWatch::log_change(Ailment before) const {
  const Ailment ailment = fitness_.ailment();
  if (ailment == before) return;
  if (ailment == Ailment::none) return log::info("health", "this replica has recovered");
  if (ailment == Ailment::disk_error) return log::error("health", "the disk has failed", {{"reason", disk_.error()}});
  const bool is_data_disk = disk_.data_disk().current() > disk_.journal_disk().recent();
  log::error("health",
             ailment == Ailment::disk_stalled ? "the disk has stalled: a sync has not completed"
             : ailment == Ailment::disk_full
                 ? "the disk is full: there is no space for the next snapshot or journal file"
                 : "this replica has stopped applying committed transactions",
             {{"slowest_directory", is_data_disk ? "data" : "journal"},
              {"sync_ms", (is_data_disk ? disk_.data_disk() : disk_.journal_disk()).recent().ms()},
              {"free_bytes", disk_.free_bytes().value_or(0)}});
}

void ProgressWatch::note_refused_write() {
  refused_at_ = clock_.now();
  if (*refused_at_ < quiet_until_) return;
  quiet_until_ = *refused_at_ + Duration::seconds(10);
  log::error(
      "health", "refused a write: no quorum of the voters has enough disk space",
      {{"data_bytes_max", state_bytes_max_}, {"help", "add disk space, delete data, or lower etcd.history_min_ms"}});
}

DiskStatus ProgressWatch::disk_status() const {
  return {.free_bytes = disk_.free_bytes(),
          .journal_bytes = driver_.journal().usage().bytes_on_disk,
          .snapshot_bytes = keeper_.usage().bytes,
          .has_refused = refused_at_ && clock_.now() - *refused_at_ < Duration::seconds(60),
          .error = disk_.error(),
          .loss = files_.loss()};
}

}  // namespace conclave::replica
