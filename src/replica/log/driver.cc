#include "replica/log/driver.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/plant.h"
#include "base/probe.h"
#include "base/work/prefetch.h"
#include "replica/peer_words.h"
#include "wire/peer/engine_message.h"

namespace conclave::replica {

namespace {

size_t bytes_of(const consensus::Entry& entry) {
  return 2 * sizeof(entry) + entry.payload.size();
}

}  // namespace

Driver::Driver(env::World& world, Turns& turns, std::unique_ptr<consensus::Engine> engine,
               std::unique_ptr<storage::Journal> journal, Index applied, consensus::Ballot applied_ballot,
               DriverHandler& handler, EngineObserver* observer, size_t backlog_bytes_max)
    : world_(world),
      turns_(turns),
      engine_(std::move(engine)),
      journal_(std::move(journal)),
      handler_(handler),
      observer_(observer),
      applied_(applied),
      applied_ballot_(applied_ballot),
      backlog_bytes_max_(backlog_bytes_max) {
  journal_->on_failure([this](const Error& error) {
    failed_ = true;
    queue_.clear();
    handler_.on_fatal(error);
  });
}

void Driver::feed(consensus::EventBody body) {
  if (failed_) return;
  queue_.push_back(std::move(body));
  if (!draining_) drain();
}

void Driver::drain() {
  draining_ = true;
  while (!queue_.empty()) {
    consensus::EventBody body = std::move(queue_.front());
    queue_.pop_front();
    if (!backlogs_.empty()) report_backlogs();
    step(std::move(body));
  }
  draining_ = false;
}

void Driver::step(consensus::EventBody body) {
  const consensus::Event event{.now = world_.clock.now(), .body = std::move(body)};
  consensus::Output output = engine_->step(event);
  if (observer_ != nullptr) observer_->on_step(event, output);
  perform(std::move(output));
}

void Driver::report_backlogs() {
  for (auto link = backlogs_.begin(); link != backlogs_.end();) {
    const auto [peer, was_known] = *link;
    const bool exists = has_backlog(peer);
    link->second = exists;
    link = exists ? std::next(link) : backlogs_.erase(link);
    // A backlog that has come and gone may have been overtaken, too.
    if (!was_known) step(consensus::LinkBacklog{.peer = peer, .exists = true});
    if (!exists) step(consensus::LinkBacklog{.peer = peer, .exists = false});
  }
}

void Driver::on_peer_activity(ReplicaId peer, env::LinkActivity activity) {
  using With = consensus::LinkBusy::With;
  if (!may_learn()) return;
  feed(consensus::LinkBusy{.peer = peer,
                           .with = activity == env::LinkActivity::delivering          ? With::outgoing
                                   : activity == env::LinkActivity::receiving_ordered ? With::incoming_entries
                                                                                      : With::incoming});
}

bool Driver::propose(std::vector<Blob> payloads, consensus::EntryKind kind) {
  CONCLAVE_ASSERT(!draining_);
  proposal_taken_ = true;
  feed(consensus::Propose{.cookie = ++last_cookie_, .kind = kind, .payloads = std::move(payloads)});
  return proposal_taken_;
}

void Driver::on_peer_frame(ReplicaId from, BytesView frame) {
  if (!may_learn()) return;
  auto message = heard(from, wire::peer::decode_engine_message(frame));
  if (!message) return;
  feed(consensus::MessageReceived{.from = from, .message = std::move(*message)});
  turns_.end_soon();
}

void Driver::perform(consensus::Output output) {
  if (output.persist.number != 0) {
    CONCLAVE_ASSERT(output.persist.number > persist_started_);
    persist_started_ = output.persist.number;
    log_begins();
    journal_->append(output.persist, [this, number = output.persist.number] { on_durable(number); });
  }
  send(output.send);
  if (!output.send_when_durable.empty()) {
    if (persist_durable_ == persist_started_ || CONCLAVE_PLANT(sent_before_durable)) {
      send(output.send_when_durable);
    } else {
      waiting_.push_back({.persist = persist_started_, .messages = std::move(output.send_when_durable)});
    }
  }
  if (!output.committed.empty()) apply(output.committed);
  if (!output.reads.empty()) handler_.on_reads_granted(output.reads);
  if (!output.reads_refused.empty()) handler_.on_reads_refused(output.reads_refused);
  if (std::ranges::find(output.refused, last_cookie_) != output.refused.end()) proposal_taken_ = false;
  for (const consensus::EntriesNeeded& needed : output.entries_needed) handler_.on_entries_needed(needed);
  for (const consensus::SnapshotNeeded& needed : output.snapshots_needed) handler_.on_snapshot_needed(needed);
  if (output.role) handler_.on_role(*output.role);
}

void Driver::apply(const std::vector<consensus::Entry>& committed) {
  const env::Activity activity(world_.executor, "applying transactions");
  auto entry = world_.executor.jobs().within_lane(env::Lane::applying, [&](Budget& budget) {
    auto next = committed.begin();
    for (; unapplied_.empty() && next != committed.end(); ++next) {
      if (next + 1 != committed.end()) prefetch(next[1].payload.view());  // it left the cache during the disk sync
      if (apply_one(*next, budget) != env::Progress::done) break;
    }
    return next;
  });
  if (entry != committed.begin()) queue_.push_back(consensus::Applied{applied_});
  if (entry != committed.end()) CONCLAVE_PROBE("replica.applying-lags");
  for (; entry != committed.end(); ++entry) {
    unapplied_bytes_ += bytes_of(unapplied_.emplace_back(*entry));
    if (entry->kind == consensus::EntryKind::membership) ++unapplied_memberships_;
  }
  resume_applying();
}

env::Progress Driver::apply_one(const consensus::Entry& entry, Budget& budget) {
  if (budget.is_spent()) return env::Progress::more;
  CONCLAVE_ASSERT(entry.index == applied_.next());
  applied_ = entry.index;
  const consensus::Ballot before = std::exchange(applied_ballot_, entry.ballot);
  const Instant began = world_.clock.now();
  const int64_t granted = budget.left();
  const env::Progress progress = handler_.on_committed(entry, budget);
  // The estimates leave out what the front ends do with an outcome, so at least half of the real time is charged.
  const int64_t uncharged = (world_.clock.now() - began).us * 1000 / 2 - (granted - budget.left());
  if (uncharged > 0) budget.spend(static_cast<size_t>(uncharged));
  if (progress != env::Progress::done) {
    applied_ = applied_.prev();
    applied_ballot_ = before;
  }
  return progress;
}

// The engine is not stepped meanwhile, as it is not when entries are applied at once.
env::Progress Driver::apply_backlog(Budget& budget) {
  if (failed_ || unapplied_.empty()) return env::Progress::done;
  env::Progress progress = env::Progress::done;
  draining_ = true;
  while (!unapplied_.empty() && !failed_ && progress == env::Progress::done) {
    if (unapplied_.size() > 1) prefetch(unapplied_[1].payload.view());
    progress = apply_one(unapplied_.front(), budget);
    if (progress == env::Progress::done) drop_unapplied();
  }
  if (!failed_) queue_.push_back(consensus::Applied{applied_});
  if (unapplied_.empty() && !failed_) handler_.on_caught_up();
  drain();
  report_durable();
  return progress;
}

void Driver::drop_unapplied() {
  unapplied_bytes_ -= bytes_of(unapplied_.front());
  if (unapplied_.front().kind == consensus::EntryKind::membership) --unapplied_memberships_;
  unapplied_.pop_front();
}

void Driver::send(const std::vector<consensus::Envelope>& messages) {
  for (const consensus::Envelope& envelope : messages) {
    const bool has_entries = !envelope.message.entries.empty();
    world_.peers.send(envelope.to, wire::peer::encode_engine_message(envelope.message),
                      has_entries || envelope.follows_entries ? env::PeerLane::ordered : env::PeerLane::urgent);
    if (has_entries && has_backlog(envelope.to)) backlogs_.try_emplace(envelope.to, false);
  }
}

void Driver::on_durable(uint64_t persist) {
  unreported_.push_back(persist);
  report_durable();
}

void Driver::report_durable() {
  while (!failed_ && !unreported_.empty() && unapplied_bytes_ <= backlog_bytes_max_) {
    const uint64_t persist = unreported_.front();
    unreported_.pop_front();
    CONCLAVE_ASSERT(persist > persist_durable_);
    persist_durable_ = persist;
    while (!waiting_.empty() && waiting_.front().persist <= persist) {
      send(waiting_.front().messages);
      waiting_.pop_front();
    }
    feed(consensus::Persisted{persist});
  }
}

void Driver::installed(Index index, consensus::Ballot ballot, const consensus::Membership& membership) {
  CONCLAVE_ASSERT(index > applied_);
  const bool is_news = index > committed();
  while (!unapplied_.empty() && unapplied_.front().index <= index) drop_unapplied();
  applied_ = index;
  applied_ballot_ = ballot;
  if (is_news) feed(consensus::SnapshotInstalled{.index = index, .ballot = ballot, .membership = membership});
  report_durable();
}

}  // namespace conclave::replica
