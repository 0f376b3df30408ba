#include "consensus/parts/lead.h"

#include <utility>

#include "base/log.h"
#include "base/probe.h"

namespace conclave::consensus {

Lead::Lead(EngineState& state, Ballot ballot)
    : engine_(&state),
      ballot_(ballot),
      lease_(state.config, state.quorum(), state.now),
      told_committed_(state.committed()) {
  state.patience.listen(state.now);
}

void Lead::fold(StateFold& fold) const {
  fold.add(ballot_, peers_.size());
  lease_.fold(fold);
  barriers_.fold(fold);
  for (const auto& [id, peer] : peers_) {
    fold.add(id, abstains(id));
    peer.fold(fold);
  }
  fold.add(transfer_.has_value());
  if (transfer_) {
    fold.add(transfer_->to, transfer_->told);
    fold.remaining(transfer_->deadline);
  }
  fold.add(removed_, bytes_in_flight_, told_committed_);
  fold.remaining(heartbeat_at_);
}

// ---------------------------------------------------------------- peers

Progress* Lead::find(ReplicaId peer) {
  const auto found = peers_.find(peer);
  return found == peers_.end() ? nullptr : &found->second;
}

Progress* Lead::heard(ReplicaId from, const Stamp& stamp) {
  Progress* const peer = find(from);
  if (!peer) return nullptr;
  lease_.heard(from, stamp, engine_->now);
  peer->alive(engine_->now);
  return peer;
}

Progress* Lead::heard(ReplicaId from, const Stamp& stamp, bool abstains) {
  Progress* const peer = find(from);
  if (!peer) return nullptr;
  abstaining_.set(from.value, abstains);
  if (!abstains) return heard(from, stamp);
  peer->alive(engine_->now);
  return peer;
}

void Lead::peer_hint(ReplicaId id, bool up) {
  Progress* const peer = find(id);
  if (!peer) return;
  if (!up) return peer->unreachable();
  peer->reconnected();
  heartbeat(id, *peer);
}

void Lead::backlog_begins(ReplicaId id) {
  if (Progress* const peer = find(id)) peer->forget_heartbeats();
}

bool Lead::ready_to_vote(ReplicaId id) const {
  return !abstains(id) && consensus::ready_to_vote(peers_, id, engine_->memberships.current_index(),
                                                   engine_->committed(), engine_->now, engine_->config);
}

void Lead::part_from_former() {
  for (auto peer = peers_.begin(); peer != peers_.end();) {
    if (engine_->memberships.current().concerns(peer->first)) {
      ++peer;
    } else {
      heartbeat(peer->first, peer->second);
      peer = peers_.erase(peer);
    }
  }
}

void Lead::leave() {
  CONCLAVE_PROBE("lead.master-removed");
  removed_ = true;
  const ReplicaId best = best_informed(peers_, engine_->memberships.current());
  if (best == ReplicaId()) return;
  heartbeat(best, peers_.at(best));
  send_stand(best);
}

// ---------------------------------------------------------------- entries

void Lead::propose(Propose proposal) {
  const size_t in_flight = last() - engine_->committed();
  size_t bytes = bytes_in_flight_;
  for (const Blob& payload : proposal.payloads) bytes += payload.size();
  const bool full = in_flight + proposal.payloads.size() > engine_->config.slots_in_flight_max ||
                    (in_flight > 0 && bytes > engine_->config.bytes_in_flight_max);
  const bool allowed =
      proposal.kind != EntryKind::membership || (proposal.payloads.size() == 1 && takes(proposal.payloads.front()));
  if (!may_propose() || engine_->config.witness || transfer_ || full || !allowed) {
    CONCLAVE_PROBE("lead.proposal-refused");
    engine_->outbox.output().refused.push_back(proposal.cookie);
    return;
  }
  append(proposal.kind, std::move(proposal.payloads));
}

void Lead::pump_all() {
  for (auto& [id, peer] : peers_) pump(id, peer);
}

void Lead::request_old_entries(ReplicaId to, Progress& peer, Index base) {
  CONCLAVE_PROBE("lead.peer-needs-snapshot");
  if (!peer.is_present(engine_->now)) return;
  Output& output = engine_->outbox.output();
  const Progress::Window room = room_of(peer);
  if (room.slots > 0 && room.bytes > 0) output.entries_needed.push_back({.to = to, .from = peer.next()});
  if (peer.snapshot_due(engine_->now))
    output.snapshots_needed.push_back({.to = to, .at_least = base, .from = peer.next()});
}

void Lead::send_excerpt(ReplicaId to, const LogExcerpt& excerpt) {
  CONCLAVE_ASSERT(excerpt.last() <= engine_->committed());
  Progress* const peer = find(to);
  if (peer == nullptr) return;
  while (excerpt.holds(peer->next())) {
    const Ballot before = excerpt.ballot_at(peer->next().prev());
    std::vector<Entry> entries = next_entries(*peer, excerpt, excerpt.last());
    if (entries.empty()) return;
    CONCLAVE_PROBE("lead.sends-old-entries");
    send_old_entries(to, before, std::move(entries));
  }
  pump(to, *peer);
}

void Lead::find_loss(ReplicaId from, Progress& peer, Instant sent) {
  if (!peer.heartbeat_answered(sent)) return;
  CONCLAVE_PROBE("lead.sends-lost-entries-again");
  log::debug(engine_->name, "resending log entries that a follower did not receive",
             {{"to", to_string(from)}, {"from", to_string(peer.next())}});
}

// ---------------------------------------------------------------- heartbeats

void Lead::heartbeat(ReplicaId to, Progress& peer) {
  send_heartbeat(to, peer);
  if (!engine_->has_backlog(to)) peer.heartbeat_sent(engine_->now);
}

void Lead::send_heartbeats() {
  measure();
  for (auto& [id, peer] : peers_) heartbeat(id, peer);
  told(engine_->committed());
  rest_heartbeats();
}

void Lead::beat() {
  engine_->patience.heard(lease_.quorum_heard(engine_->now));
  if (engine_->now >= heartbeat_at_) send_heartbeats();
}

void Lead::feed() {
  for (auto& [id, peer] : peers_) peer.pace(engine_->committed());
  pump_all();
}

void Lead::announce() {
  if (told_committed_ >= engine_->committed()) return;
  for (const auto& [id, peer] : peers_) send_committed(id, peer);
  told(engine_->committed());
}

// ---------------------------------------------------------------- reads

void Lead::wait_to_read(uint64_t token, Index index, bool vouched) {
  if (serves() && !engine_->config.witness) return barriers_.add(token, index, vouched);
  engine_->outbox.output().reads_refused.push_back(token);
}

void Lead::ask_for_reads() {
  if (!barriers_.empty() && barriers_.start_round(confirmed())) send_heartbeats();
}

void Lead::grant_reads(uint64_t confirmed) {
  if (barriers_.empty()) return;
  for (const ReadGrant& grant : barriers_.take_granted(confirmed, engine_->committed())) {
    engine_->outbox.output().reads.push_back(grant);
  }
}

// ---------------------------------------------------------------- transfer

void Lead::transfer(ReplicaId to) {
  const bool may_lead = engine_->quorum().is_voter(to) && !engine_->memberships.current().is_witness(to);
  if (!serves() || !peers_.contains(to) || !may_lead) {
    log::warning(engine_->name, "cannot transfer leadership", {{"to", to_string(to)}});
    return;
  }
  if (transfer_ && transfer_->to == to && !transfer_->told) return;  // A repeated request must not move the deadline.
  const Duration patience = engine_->distance.added_to(engine_->config.election_timeout_max);
  transfer_ = Transfer{.to = to, .deadline = engine_->now + patience};
}

void Lead::advance_transfer() {
  if (engine_->config.witness) return pass_on();
  if (!transfer_) return;
  const bool is_late = engine_->now >= transfer_->deadline;
  const bool has_whole_log = peers_.at(transfer_->to).durable() >= last();
  // Open proposals get time to commit. That can be impossible here, when our disk hangs and a follower is cut off, and
  // then the successor commits them.
  if (!transfer_->told && has_whole_log && (is_late || engine_->committed() >= last())) {
    CONCLAVE_PROBE("lead.transfer-told");
    if (is_late) transfer_->deadline = engine_->now + engine_->distance.added_to(engine_->config.election_timeout_max);
    tell_to_stand();
  } else if (is_late) {
    CONCLAVE_PROBE("lead.transfer-times-out");
    log::warning(engine_->name, "the leadership transfer did not complete; this replica remains the master",
                 {{"to", to_string(transfer_->to)}});
    transfer_.reset();
  }
}

// Does not wait for a commit: the majority may include a replica that only the successor's snapshot brings up to date.
// Those that have the whole log are told in turn, since one may be dead or unable to stand.
void Lead::pass_on() {
  if (transfer_ && engine_->now < transfer_->deadline) return;
  std::vector<ReplicaId> ready;
  for (const auto& [id, peer] : peers_) {
    const bool may_lead = engine_->quorum().is_voter(id) && !engine_->memberships.current().is_witness(id);
    if (may_lead && !abstains(id) && peer.placed() && peer.durable() >= last()) ready.push_back(id);
  }
  if (ready.empty()) return;
  CONCLAVE_PROBE("lead.witness-passes-on");
  const auto next = std::ranges::upper_bound(ready, transfer_ ? transfer_->to : ReplicaId());
  transfer_ = Transfer{.to = next == ready.end() ? ready.front() : *next,
                       .deadline = engine_->now + engine_->distance.added_to(engine_->config.heartbeat * 2)};
  tell_to_stand();
}

void Lead::give_way_to(ReplicaId to) {
  lease_.give_up();
  send_stand(to);
}

void Lead::tell_to_stand() {
  transfer_->told = true;
  give_way_to(transfer_->to);
}

}  // namespace conclave::consensus
