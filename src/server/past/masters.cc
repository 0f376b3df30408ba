#include "server/past/masters.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/server_number.h"
#include "health/report.h"

namespace conclave::server {

MasterChange* MasterChanges::on_role(const replica::RoleReport& report, Instant now, int64_t now_ms) {
  const bool serves = report.role == "master";
  const bool follows = report.master != ReplicaId() && (report.role == "follower" || report.role == "observer");
  if (!serves && !follows) {
    if (loss_) return nullptr;
    // Who seeks the lead while it hears from its master was told to.
    const bool told = master_ != self_ && master_ != ReplicaId() && report.role == "candidate";
    loss_ = {.since = now - std::max(report.silence, Duration{0}),
             .since_ms = now_ms - std::max(report.silence, Duration{0}).ms(),
             .reason = std::string(report.reason),
             .silence = report.silence,
             .handed_over = told,
             .master_ailment = report.master_ailment};
    return nullptr;
  }
  if (report.ballot == ballot_) {  // the same one is heard again
    loss_.reset();
    return nullptr;
  }
  MasterChange& change = changes_.add({.at_ms = now_ms,
                                       .ballot = report.ballot,
                                       .from = master_,
                                       .to = report.master,
                                       .why = why(report.master),
                                       .knows = report.master == self_ ? Knows::all
                                                : master_ == self_     ? Knows::part
                                                                       : Knows::little});
  change.outage_at_ms = no_master_since_ms().value_or(0);
  silent_since_ = loss_ && master_ != ReplicaId() ? std::optional(loss_->since) : std::nullopt;
  master_ = report.master;
  ballot_ = report.ballot;
  epoch_ = report.epoch;
  loss_.reset();
  return &change;
}

MasterChange* MasterChanges::on_new_epoch(Epoch epoch, Instant now) {
  if (!silent_since_ || epoch != epoch_) return nullptr;
  MasterChange* const change = changes_.newest();
  change->silent = now - *std::exchange(silent_since_, std::nullopt);
  return change;
}

MasterChange* MasterChanges::learn(MasterChange change) {
  MasterChange* const known = changes_.find([&](const MasterChange& one) { return one.ballot == change.ballot; });
  if (known == nullptr) return changes_.insert(std::move(change));
  const bool knows_more = change.knows > known->knows;
  const bool only_it_measured = known->silent < Duration{0} && change.silent >= Duration{0};
  if (!knows_more && !only_it_measured) return nullptr;
  change.at_ms = known->at_ms;  // by our clock, as all others
  if (knows_more) std::swap(*known, change);
  // A master that has just restarted knows why it was elected, but not how long the outage lasted.
  if (known->silent < Duration{0}) known->silent = change.silent;
  if (known->outage_at_ms == 0) known->outage_at_ms = change.outage_at_ms;
  if (known->from == ReplicaId() && change.from != ReplicaId()) {
    known->from = change.from;
    known->why += fmt::format(" The previous master was replica {}, and an election needs a majority of the voters.",
                              name_of(change.from));
  }
  return known;
}

std::string MasterChanges::why(ReplicaId to) const {
  const std::string from = name_of(master_), next = name_of(to);
  const bool was_silent = loss_ && loss_->silence >= Duration{0};
  if (to == self_) {
    if (master_ == ReplicaId()) {
      return fmt::format("Replica {} was elected at start-up.", next);
    }
    if (master_ == self_) {
      return fmt::format("Replica {} stepped down ({}) and was elected again.", next, loss_ ? loss_->reason : "");
    }
    if (was_silent) {
      return fmt::format(
          "Replica {} received no heartbeat from the master, replica {}, for {} ms and was elected the new master.",
          next, from, loss_->silence.ms());
    }
    if (loss_ && loss_->handed_over && loss_->master_ailment != wire::admin::Ailment::none) {
      return fmt::format("Replica {0} transferred leadership to replica {1}, because replica {0} {2}.", from, next,
                         health::failure_text(loss_->master_ailment));
    }
    if (loss_ && loss_->handed_over) {
      return fmt::format(
          "Replica {} transferred leadership to replica {}, for example because the old master was shutting down.",
          from, next);
    }
    return fmt::format("Replica {} stopped following replica {} ({}) and was elected the new master.", next, from,
                       loss_ ? loss_->reason : "");
  }
  if (master_ == ReplicaId())
    return fmt::format("Replica {} was already the master when replica {} connected.", next, name_of(self_));
  if (master_ == self_) {
    return fmt::format("Replica {} stepped down ({}), and replica {} was elected.", from, loss_ ? loss_->reason : "",
                       next);
  }
  if (was_silent) {
    return fmt::format(
        "Replica {} was elected master. Replica {} had received no heartbeat from the previous master, replica {}, for "
        "{} ms.",
        next, name_of(self_), from, loss_->silence.ms());
  }
  return fmt::format("Replica {} replaced replica {} as master. Only the new master recorded the reason.", next, from);
}

}  // namespace conclave::server
