#include "replica/serving.h"

#include <algorithm>

#include "base/log.h"
#include "base/probe.h"

namespace conclave::replica {
namespace {

// A removed replica keeps its clients at most this long for their last answers.
constexpr Duration kLastAnswers = Duration::millis(500);
// A longer time between two reviews, beyond a tick, is a pause of this process.
constexpr Duration kPauseMin = Duration::millis(100);

}  // namespace

void Serving::on_master(bool known) {
  if (has_master_ && serves_) master_lost_at_ = clock_.now();
  has_master_ = known;
  review();
}

void Serving::on_mode() {
  if (mode_.replaces_state() && !serves_) dismiss_remaining_clients();
  review();
}

void Serving::on_withdrawn(bool is_withdrawn) {
  if (std::exchange(is_withdrawn_, is_withdrawn) == is_withdrawn) return;
  if (is_withdrawn && !serves_) dismiss_remaining_clients();
  review();
}

// A replica that does not serve may still have read-only clients, and clients that wait for a master.
void Serving::dismiss_remaining_clients() {
  if (std::exchange(waits_since_, std::nullopt)) requests_.fail_all();
  tell_(false);
}

// It counts from the first sign of life that no master has heard, not from when that was noticed.
void Serving::review() {
  if (mode_.is_witness()) return;
  const Instant now = clock_.now();
  const Instant before = std::exchange(reviewed_at_, now);
  if (now - before > kPauseMin + options_.consensus.tick) {
    paused_at_ = before;
    resumed_at_ = now;
  }
  if (mode_.replaces_state())
    return change(false, "the state of this replica is being replaced with a snapshot from a peer");
  if (roster_.left_out()) {
    if (!left_at_) {
      left_at_ = now;
      if (!serves_) dismiss_remaining_clients();
    }
    requests_.complete_last();
    if (serves_ && requests_.outstanding() > 0 && now - *left_at_ < kLastAnswers) return;
    return change(false, "this replica is not a member of the cell");
  }
  left_at_.reset();
  if (is_withdrawn_) return change(false, "this replica's data is stale, so its clients must use another one");
  const auto unheard_since = signs_.unheard_since();
  const bool heard = !unheard_since || !is_long_ago(*unheard_since);
  if (has_master_ && heard && (serves_ || !is_catching_up_())) {
    waits_since_.reset();
    return change(true, "the master is receiving this replica's messages");
  }
  if (!serves_) {
    if (const auto waited = waiting_for_master()) requests_.fail_timed_out(*waited, /*spares_default=*/true);
  } else if (has_master_) {
    CONCLAVE_PROBE("replica.master-does-not-hear-us");
    lose_master("the master is not receiving this replica's messages");
  } else if (!heard || is_long_ago(master_lost_at_)) {
    lose_master("no master is known");
  }
}

bool Serving::is_long_ago(Instant time) const {
  const Duration pause = std::max(Duration{0}, resumed_at_ - std::max(time, paused_at_));
  return clock_.now() - time - pause > options_.serving_grace;
}

std::optional<Duration> Serving::waiting_for_master() const {
  if (!waits_since_) return std::nullopt;
  return clock_.now() - *waits_since_;
}

void Serving::lose_master(std::string_view why) {
  waits_since_ = clock_.now() - options_.serving_grace;
  change(false, why);
}

void Serving::change(bool serves, std::string_view why) {
  if (serves_ == serves) return;
  serves_ = serves;
  log::info("replica", serves_ ? "serving" : "not serving", {{"reason", why}});
  if (waits_since_) {
    requests_.fail_timed_out(options_.serving_grace, /*spares_default=*/false);
  } else if (!serves_) {
    requests_.fail_all();
  }
  tell_(serves_);
}

}  // namespace conclave::replica
