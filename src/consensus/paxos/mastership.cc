#include "consensus/paxos/mastership.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/log.h"
#include "base/plant.h"
#include "base/probe.h"

namespace conclave::paxos {

Mastership::Mastership(AcceptorState& state, Learner& learner, PromiseSet promises)
    : Lead(state, promises.ballot()), state_(state), learner_(learner), promises_(std::move(promises)) {
  learner_.set_ballot(ballot());
  state_.for_each_other([this](ReplicaId id) { meet(id); });
  for (const auto& [id, committed] : promises_.committed_by()) {
    if (Progress* const peer = find(id)) peer->report(committed, committed, consensus::kNoStamp.sent);
  }
  wait_to_learn();
  give_way_at_ = learn_by_;
  send_heartbeats();
  if (behind()) ask_teacher();
}

Mastership::Mastership(AcceptorState& state, Learner& learner, const Mastership& other)
    : Lead(state, other),
      state_(state),
      learner_(learner),
      promises_(other.promises_),
      stage_(other.stage_),
      first_own_(other.first_own_),
      proposed_(other.proposed_),
      change_(other.change_),
      asked_(other.asked_),
      noted_by_(other.noted_by_),
      teacher_(other.teacher_),
      ask_at_(other.ask_at_),
      learn_by_(other.learn_by_),
      give_way_at_(other.give_way_at_) {}

void Mastership::fold(consensus::StateFold& fold) const {
  Lead::fold(fold);
  fold.add(static_cast<uint8_t>(stage_));
  if (stage_ == Stage::learn || behind()) {
    promises_.fold(fold);
    fold.add(teacher_);
    fold.remaining(ask_at_);
    fold.remaining(learn_by_);
    fold.remaining(give_way_at_);
  }
  fold.add(first_own_, proposed_, change_, promises_.last());
  for (const auto& [id, peer] : peers()) fold.add(promises_.complete().test(id.value), asked_.test(id.value));
}

// ---------------------------------------------------------------- stage learn

void Mastership::wait_to_learn() {
  learn_by_ = state_.now + state_.distance.added_to(state_.config.election_timeout_max);
}

void Mastership::wait_to_ask() {
  ask_at_ = state_.now + state_.distance.added_to(state_.config.heartbeat * 2);
}

void Mastership::ask_teacher() {
  std::vector<ReplicaId> teachers = promises_.who_committed(promises_.committed());
  CONCLAVE_ASSERT(!teachers.empty());
  learner_.ask(teachers[teacher_++ % teachers.size()]);
  wait_to_ask();
}

void Mastership::taught(ReplicaId from) {
  wait_to_learn();
  if (!behind()) return;
  learner_.ask(from);
  wait_to_ask();
}

void Mastership::link_busy(const consensus::LinkBusy& link) {
  Lead::link_busy(link);
  if (!behind() || link.with != consensus::LinkBusy::With::incoming_entries) return;
  wait_to_learn();
  wait_to_ask();
}

// The teacher can serve at once, while this replica may need minutes to learn over a slow link. A witness cannot serve,
// and the teacher may not react, so learning continues.
void Mastership::give_way_to_teacher() {
  give_way_at_ = state_.now + state_.distance.added_to(state_.config.election_timeout_max);
  for (const ReplicaId teacher : promises_.who_committed(promises_.committed())) {
    if (!votes(teacher) || state_.memberships.current().is_witness(teacher)) continue;
    CONCLAVE_PROBE("paxos.gives-way-to-its-teacher");
    return give_way_to(teacher);
  }
}

// ---------------------------------------------------------------- stage synchronise

void Mastership::synchronise() {
  stage_ = Stage::synchronise;
  proposed_ = state_.log.committed();
  first_own_ = proposed_.next();
  log::info("paxos", "synchronises",
            {{"ballot", to_string(ballot())}, {"slots", std::max(promises_.last(), proposed_) - proposed_}});
}

// Proposes again what the promises told of, up to the next membership: what is behind it comes under that one.
void Mastership::propose_again() {
  if (changing() || behind() || !has_promises()) return;
  std::vector<Entry> entries;
  for (Index slot = proposed_.next(); slot <= promises_.last(); slot = slot.next()) {
    const Entry* best = promises_.best(slot);
    Entry entry = best ? *best : Entry{.index = slot, .ballot = {}, .kind = consensus::EntryKind::noop, .payload = {}};
    entry.ballot = ballot();
    entries.push_back(std::move(entry));
    if (entries.back().kind == consensus::EntryKind::membership) break;
  }
  if (!entries.empty()) propose_all(std::move(entries));
}

// ---------------------------------------------------------------- broadcast

void Mastership::append(consensus::EntryKind kind, std::vector<Blob> payloads) {
  std::vector<Entry> entries;
  entries.reserve(payloads.size());
  Index slot = proposed_;
  for (Blob& payload : payloads) {
    slot = slot.next();
    entries.push_back({.index = slot, .ballot = ballot(), .kind = kind, .payload = std::move(payload)});
  }
  propose_all(std::move(entries));
}

void Mastership::propose_all(std::vector<Entry> entries) {
  if (!entries.empty()) {
    const Index first = entries.front().index;
    const Index last = entries.back().index;
    proposed_ = last;
    if (entries.back().kind == consensus::EntryKind::membership) change_ = last;
    for (Entry& entry : entries) {
      flies(entry);
      state_.accept(std::move(entry));
    }
    state_.marks.add({.persist = state_.outbox.persist_number(),
                      .ballot = ballot(),
                      .first = first,
                      .last = last,
                      .received = last});
    const Accepted own{
        .ballot = ballot(), .first = first, .last = last, .committed = state_.log.committed(), .stamp = stamp()};
    for (const ReplicaId to : learner_.audience(state_.config.self)) state_.outbox.send_when_durable(to, own);
  }
  pump_all();
}

void Mastership::append_noops_to(Index last) {
  std::vector<Entry> noops;
  for (Index i = proposed_.next(); i <= last && noops.size() < state_.config.slots_in_flight_max; i = i.next()) {
    noops.push_back({.index = i, .ballot = ballot(), .kind = consensus::EntryKind::noop, .payload = {}});
  }
  propose_all(std::move(noops));
}

// Slots below first_own_ are committed: proposing their chosen values again under our ballot is what P2c asks for.
void Mastership::send_entries(ReplicaId to, std::vector<Entry> entries) {
  const Index committed = state_.log.committed();
  if (!votes(to)) return state_.outbox.send(to, Learned{.committed = committed, .entries = std::move(entries)});
  for (Entry& entry : entries) entry.ballot = ballot();
  state_.outbox.send(
      to, Accept{.ballot = ballot(), .committed = committed, .stamp = stamp(), .entries = std::move(entries)});
}

void Mastership::pump(ReplicaId to, Progress& peer) {
  const bool is_voter = votes(to);
  const Index committed = state_.log.committed();
  const Index end = is_voter && stage_ != Stage::learn ? std::max(proposed_, committed) : committed;
  while (peer.placed() && peer.next() <= end) {
    if (peer.needs_old_entries(state_.log.first())) return request_old_entries(to, peer, state_.log.first().prev());
    std::vector<Entry> entries = next_entries(peer, state_.log, end);
    if (entries.empty()) return;
    send_entries(to, std::move(entries));
    if (is_voter) told(committed);
  }
}

void Mastership::on(ReplicaId from, const Promise& message) {
  if (!asked_.test(from.value)) return;  // late, and not needed any more
  const bool was_behind = behind();
  if (!promises_.add(from, message))
    return state_.log_drop(from, "a Paxos Promise message has log entries too far beyond its sender's commit index");
  if (was_behind || !behind()) return;
  CONCLAVE_PROBE("paxos.learns-again");
  wait_to_learn();
  ask_teacher();
}

void Mastership::on(ReplicaId from, const Accepted& message) {
  if (message.ballot != ballot() && !CONCLAVE_PLANT(older_acceptance_counted)) return;
  Progress* const peer = heard(from, message.stamp);
  if (!peer) return;
  peer->accepted(message.first, message.last);
  learner_.accepted(from, message.first, message.last);
  pump(from, *peer);
}

void Mastership::on(ReplicaId from, const HeartbeatAck& message) {
  if (message.ballot != ballot()) return;
  Progress* const peer = heard(from, message.stamp, message.abstains);
  if (!peer) return;
  if (message.abstains) {
    peer->report(message.committed, message.committed, message.stamp.sent);
    peer->heartbeat_answered(message.stamp.sent);
    return pump(from, *peer);
  }
  noted_by_[from] = message.noted;
  // Acknowledgements that were lost are made up for here: all up to `durable` is accepted under our ballot or chosen.
  if (message.durable > peer->durable()) learner_.accepted(from, peer->durable().next(), message.durable);
  peer->report(message.received, message.durable, message.stamp.sent);
  find_loss(from, *peer, message.stamp.sent);
  // A position damaged there that our log does not reach would never be repaired by anything we send.
  if (may_propose() && message.damaged_last > proposed_) append_noops_to(message.damaged_last);
  pump(from, *peer);
}

void Mastership::send_heartbeat(ReplicaId to, const Progress&) {
  state_.outbox.send(to, Heartbeat{.ballot = ballot(), .committed = state_.log.committed(), .stamp = stamp()});
}

void Mastership::send_committed(ReplicaId to, const Progress&) {
  state_.outbox.send(to, Chosen{.ballot = ballot(), .committed = state_.log.committed()});
}

void Mastership::given_out(const Entry& entry) {
  if (entry.index >= first_own_) Lead::given_out(entry);
  if (stage_ != Stage::learn) proposed_ = std::max(proposed_, entry.index);
  if (entry.kind == consensus::EntryKind::membership) follow_membership();
}

void Mastership::jumped(bool to_other_members) {
  proposed_ = std::max(proposed_, state_.log.committed());
  nothing_flies();
  for (Index i = std::max(first_own_, state_.log.committed().next()); i <= proposed_; i = i.next()) {
    if (const Entry* entry = state_.log.at(i)) flies(*entry);
  }
  if (to_other_members) follow_membership();  // which gives all voters more time to answer
}

// ---------------------------------------------------------------- membership

void Mastership::ask_promise(ReplicaId acceptor) {
  if (acceptor == state_.config.self || promises_.complete().test(acceptor.value)) return;
  asked_.set(acceptor.value);
  state_.outbox.send(acceptor, Prepare{.ballot = ballot(), .from_index = promises_.from(), .proof = {}});
}

void Mastership::ask_promises() {
  for (const ReplicaId id : state_.quorum().voters()) ask_promise(id);
}

bool Mastership::takes(const Blob& payload) {
  const auto next = consensus::decode_membership(payload.view());
  const consensus::Membership& now = state_.memberships.current();
  if (!next || !consensus::why_not(now, next->membership).empty()) return false;
  // Slots are chosen one by one: who leaves may hold what only one of those that stay has. So before it may go, a
  // quorum of these holds all that was chosen without them.
  if (now.joint()) return held_by(consensus::Quorum(next->membership), state_.memberships.current_index());
  bool ready = true;
  for (const ReplicaId id : next->membership.voters()) {
    if (now.is_voter(id)) continue;
    ask_promise(id);
    ready &= promises_.complete().test(id.value) && ready_to_vote(id);
  }
  return ready;
}

bool Mastership::held_by(const consensus::Quorum& quorum, Index upto) const {
  consensus::ReplicaSet holders;
  holders.set(state_.config.self.value, state_.marks.all_durable(upto));
  for (const auto& [id, peer] : peers()) holders.set(id.value, peer.durable() >= upto);
  return quorum.reached(holders);
}

// Another membership counts from the next slot on.
void Mastership::follow_membership() {
  part_from_former();
  state_.for_each_other([this](ReplicaId id) { meet(id); });
  if (!CONCLAVE_PLANT(lead_goes_to_leaver)) drop_transfer_to_former();
  count_voters();
  if (stage_ != Stage::learn && !has_promises()) ask_promises();
  if (!state_.voter() && !removed()) leave();
}

bool Mastership::membership_firm() const {
  if (state_.memberships.current().joint() || changing()) return false;
  return state_.quorum().reached_by([&](ReplicaId id) {
    if (id == state_.config.self) return state_.outbox.noted();
    const auto noted = noted_by_.find(id);
    return noted == noted_by_.end() ? Index() : noted->second;
  }) >= state_.memberships.current_index();
}

// ---------------------------------------------------------------- reads and time

void Mastership::read(uint64_t token) {
  // Where other learners count for themselves, a write may have been acknowledged before we know it to be chosen; but
  // every such write was proposed by us.
  const bool first_to_know = state_.config.learning == consensus::Learning::distinguished;
  const bool vouched = lease().valid(state_.now) || (state_.config.leases && CONCLAVE_PLANT(lease_not_checked));
  wait_to_read(token, first_to_know ? state_.log.committed() : state_.log.last(), vouched);
}

void Mastership::tick() {
  beat();
  if (behind() && state_.now >= ask_at_) ask_teacher();
  if (stage_ == Stage::learn && behind() && state_.now >= give_way_at_) give_way_to_teacher();
  if (stage_ != Stage::learn && !has_promises()) ask_promises();
  feed();
}

void Mastership::stood_still(Duration time) {
  Lead::stood_still(time);
  learn_by_ = learn_by_ + time;
  give_way_at_ = give_way_at_ + time;
}

const char* Mastership::lost() const {
  if (!lease().has_quorum(state_.now, state_.patience.get()) && !CONCLAVE_PLANT(check_quorum_left_out))
    return "lost its quorum";
  if (stage_ != Stage::serve && behind() && state_.now >= learn_by_)
    return "the new master timed out while fetching committed log entries from its peers";
  return nullptr;
}

void Mastership::settle() {
  if (stage_ == Stage::learn && !behind()) synchronise();
  if (stage_ != Stage::learn) propose_again();
  const bool synchronised =
      !behind() && state_.log.committed() >= std::max(proposed_, promises_.last()) && has_promises();
  if (stage_ == Stage::synchronise && (synchronised || CONCLAVE_PLANT(serves_before_synchronised))) {
    stage_ = Stage::serve;
    state_.reason = "the new master has committed all log entries from earlier ballots (terms)";
  }
  advance_transfer();
  ask_for_reads();
  grant_reads(confirmed() + (CONCLAVE_PLANT(read_round_reused) ? 1 : 0));
  announce();
}

}  // namespace conclave::paxos
