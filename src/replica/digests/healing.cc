#include "replica/digests/healing.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"
#include "base/server_number.h"
#include "replica/digests/tally.h"
#include "replica/log/entry_applier.h"
#include "replica/log/recovery.h"
#include "state/keys/keyspace.h"

namespace conclave::replica {
namespace {

constexpr Duration kAskAgain = Duration::millis(500);
constexpr Duration kAskAnother = Duration::seconds(15);  // it may be writing the snapshot; its offer counts later too
// Of transactions that are held, beside twice the size of the state: the larger that is, the longer it takes to come.
constexpr uint64_t kHeldBytesMin = 128 << 20;
constexpr uint64_t kItemBytes = 128;  // an entry or a node, beside its payload

}  // namespace

void Healing::begin(Cause cause, const std::string& why) {
  cause_ = cause;
  why_ = why;
  began_ = moved_ = next_ask_ = world_.clock.now();
  source_ = ReplicaId();
  held_bytes_max_ = kHeldBytesMin + 2 * (service_.approximate_data_bytes() + service_.node_count() * kItemBytes +
                                         service_.keyspace().memory_bytes());
  raise_floor(driver_.applied());
  keeper_.abandon();
  handler_.on_healing_begins();
  kept_ = std::make_unique<KeptState>(world_, service_, driver_.applied(), why);
}

void Healing::hold(const consensus::Entry& entry) {
  if (entry.index <= floor_) return;
  held_.push_back(entry);
  held_bytes_ += entry.payload.size() + kItemBytes;
  const uint64_t bytes_max = std::min<uint64_t>(held_bytes_max_, memory_.room() / 2);
  while (held_bytes_ > bytes_max) raise_floor(held_.front().index);
  account();
}

void Healing::account() {
  memory_.set(held_bytes_ + (kept_ == nullptr ? 0 : kept_->memory_bytes()));
}

void Healing::raise_floor(Index floor) {
  floor_ = floor;
  for (; !held_.empty() && held_.front().index <= floor; held_.pop_front()) {
    held_bytes_ -= held_.front().payload.size() + kItemBytes;
  }
  if (received_ && received_->meta.index < floor) received_.reset();
  transfer_.want_from(received_ ? received_->meta.index.next() : floor);
}

void Healing::on_snapshot(const storage::SnapshotFile& file) {
  received_ = file;
  raise_floor(file.meta.index);
}

void Healing::on_tick(const std::vector<ReplicaId>& sources) {
  account();
  if (given_up_ || replacing_) return;
  const Instant now = world_.clock.now();
  if (kept_->finished() && !kept_->file().empty()) kept_file_ = kept_->file();
  const bool only_voter = voters_with_tree(roster_.current()) == std::vector{options_.consensus.self};
  if (!kept_->finished() && (received_ || only_voter)) {
    moved_ = now;
    wait_for("completion of the diagnostic dump of the corrupt state");
  } else if (only_voter) {
    give_up("there is no other voter to copy the state from");
  } else if (driver_.status().role == consensus::Role::master) {
    wait_for("the election of another replica as master");
  } else if (received_) {
    return replace(*std::exchange(received_, std::nullopt), now);
  } else if (transfer_.receiving()) {
    moved_ = now;
    wait_for("completion of the snapshot download");
  } else if (must_rest(now)) {
    moved_ = now;
  } else {
    ask(sources, now);
  }
  if (!given_up_ && cause_ == Cause::damaged && now - moved_ > options_.digests.patience) {
    give_up(fmt::format("the repair of this replica's corrupt state timed out after waiting {} s for {}",
                        options_.digests.patience.ms() / 1000, waits_for_));
  }
}

bool Healing::must_rest(Instant now) {
  const DigestOptions& options = options_.digests;
  while (!loads_.empty() && now - loads_.front() >= options.heals_window) loads_.pop_front();
  if (loads_.size() < options.heals_max) return false;
  wait_for(
      fmt::format("the rate limit on automatic repairs: this replica's state was already replaced {} times within {} s",
                  loads_.size(), options.heals_window.ms() / 1000));
  return true;
}

// One at a time, since it costs that replica a snapshot; and the master last.
void Healing::ask(const std::vector<ReplicaId>& sources, Instant now) {
  if (sources.empty()) return wait_for("a healthy replica to copy the state from");
  const auto asked = std::ranges::find(sources, source_);
  if (asked == sources.end()) {
    const ReplicaId master = driver_.status().master;
    source_ = sources.front() == master ? sources.back() : sources.front();
    source_since_ = now;
  } else if (now - source_since_ > kAskAnother) {
    source_ = asked + 1 == sources.end() ? sources.front() : *(asked + 1);
    source_since_ = now;
  }
  wait_for(fmt::format("a snapshot from replica {}", name_of(source_)));
  if (now < next_ask_) return;
  next_ask_ = now + kAskAgain;
  world_.peers.send(source_, encode(wire::peer::StateWanted{floor_}), env::PeerLane::urgent);
}

void Healing::replace(const storage::SnapshotFile& file, Instant now) {
  loads_.push_back(now);
  replacing_ = Replacing{file};
  const auto waits = [this] {
    transfer_.close();
    wait_for("loading of the downloaded snapshot");
  };
  loader_.load(file, waits, [this, membership = Bytes(service_.membership())](const Result<>& loaded) {
    on_loaded(loaded, membership);  // which was not held back
  });
}

void Healing::on_loaded(const Result<>& loaded, const Bytes& membership) {
  const storage::SnapshotFile file = replacing_->file;
  if (!loaded || file.meta.index <= driver_.applied()) service_.set_membership(membership);
  if (!loaded) {
    log::error("replica", "a snapshot from a peer is not usable", {{"reason", loaded.error().message}});
    store_.quarantine_later(file, [] {});
    replacing_.reset();
    source_since_ = world_.clock.now() - kAskAnother;
    return raise_floor(file.meta.index.next());
  }
  for (const storage::SnapshotFile& own : std::vector(store_.list())) {
    if (own.meta.index != file.meta.index || own.name == file.name) continue;
    ++replacing_->quarantines;  // A start might prefer that file, so the repair is not complete while it is there.
    store_.quarantine_later(own, alive_.guard([this] {
      if (--replacing_->quarantines == 0) catch_up_.wake();
    }));
  }
  if (!held_.empty() && CONCLAVE_PLANT(held_entry_dropped)) held_.pop_back();
  const auto progress =
      world_.executor.jobs().within_lane(env::Lane::applying, [this](Budget& budget) { return catch_up(budget); });
  if (progress == env::Progress::done) return;
  transfer_.close();
  catch_up_.wake();
}

env::Progress Healing::catch_up(Budget& budget) {
  if (kept_ != nullptr && !kept_->log_differences(budget)) return env::Progress::more;
  kept_.reset();
  for (; !held_.empty(); held_.pop_front()) {
    if (budget.is_spent()) return env::Progress::more;
    const Result<bool> is_complete = applier_.apply(held_.front(), world_.executor.jobs().slice(), budget);
    if (!is_complete) return handler_.on_healing_failed(is_complete.error()), env::Progress::blocked;
    if (!*is_complete) return env::Progress::more;
    replacing_->transactions += applier_.transactions();
    replacing_->payload_bytes += held_.front().payload.size();
  }
  if (replacing_->quarantines > 0) return env::Progress::blocked;
  finish();
  return env::Progress::done;
}

void Healing::finish() {
  const auto [file, transactions, payload_bytes, quarantines] = *std::exchange(replacing_, std::nullopt);
  held_bytes_ = 0;
  account();
  waits_for_.clear();
  ++heals_;
  transfer_.want_from(std::nullopt);
  CONCLAVE_PROBE("replica.healed");
  log::info("replica", "healed: replaced the corrupt state of this replica with a copy from another replica",
            {{"index", to_string(file.meta.index)},
             {"entries_behind_it", transactions},
             {"ms", (world_.clock.now() - began_).ms()}});
  handler_.on_healed(file, transactions, payload_bytes);
}

void Healing::wait_for(std::string what) {
  if (what == waits_for_) return;
  waits_for_ = std::move(what);
  log::info("replica", "healing", {{"waits_for", waits_for_}});
}

void Healing::give_up(std::string_view why) {
  given_up_ = true;
  handler_.on_healing_failed(
      {ErrorKind::corrupt, fmt::format("{}; {}. Restart the server to rebuild the state from disk", why_, why)});
}

void Healing::describe(DigestStatus* status) const {
  status->waits_for = waits_for_;
  status->kept = kept_file_;
  status->heals = heals_;
}

}  // namespace conclave::replica
