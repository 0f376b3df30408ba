#include "replica/serving.h"

#include "base/log.h"
#include "base/probe.h"

namespace conclave::replica {
namespace {

// A removed replica keeps its clients at most this long for their last answers.
constexpr Duration kLastAnswers = Duration::millis(500);

}  // namespace

void Serving::on_master(bool known) {
  if (has_master_ && serves_) master_lost_at_ = clock_.now();
  has_master_ = known;
  review();
}

void Serving::on_replacing(bool replacing) {
  replacing_ = replacing;
  if (replacing && !serves_) tell_(false);  // clients that are content with reads have to go elsewhere, too
  review();
}

void Serving::on_withdrawn(bool is_withdrawn) {
  if (std::exchange(is_withdrawn_, is_withdrawn) == is_withdrawn) return;
  if (is_withdrawn && !serves_) tell_(false);  // This closes the connections of read-only clients.
  review();
}

// It counts from the first sign of life that no master has heard, not from when that was noticed.
void Serving::review() {
  if (options_.consensus.witness) return;
  const Instant now = clock_.now();
  if (replacing_) return change(false, "the state of this replica is being replaced with a snapshot from a peer");
  if (roster_.left_out()) {
    if (!left_at_) {
      left_at_ = now;
      if (!serves_) tell_(false);  // clients that are content with reads have to go elsewhere, too
    }
    requests_.complete_last();
    if (serves_ && requests_.outstanding() > 0 && now - *left_at_ < kLastAnswers) return;
    return change(false, "this replica is not a member of the cell");
  }
  left_at_.reset();
  if (is_withdrawn_) return change(false, "this replica makes no progress, so its clients must use another one");
  const Instant long_ago = now - options_.serving_grace;
  const auto unheard_since = signs_.unheard_since();
  const bool heard = !unheard_since || *unheard_since >= long_ago;
  if (!has_master_) {
    if (serves_ && (!heard || master_lost_at_ < long_ago)) change(false, "no master is known");
    return;
  }
  if (!heard && serves_) CONCLAVE_PROBE("replica.master-does-not-hear-us");
  change(heard, heard ? "the master is receiving this replica's messages"
                      : "the master is not receiving this replica's messages");
}

void Serving::change(bool serves, std::string_view why) {
  if (serves_ == serves) return;
  serves_ = serves;
  log::info("replica", serves_ ? "serving" : "not serving", {{"reason", why}});
  if (!serves_) requests_.fail_all();
  tell_(serves_);
}

}  // namespace conclave::replica
