#include "consensus/parts/log/log_lead.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "base/probe.h"

namespace conclave::consensus {

LogLead::LogLead(LogState& state, Ballot ballot) : Lead(state, ballot), server_(state) {
  for (Index i = server_.log.committed().next(); i <= server_.log.last(); i = i.next()) flies(*server_.log.at(i));
  follow_membership();
  if (server_.memberships.current_index() <= server_.log.committed()) parted_ = server_.memberships.current_index();
}

// ---------------------------------------------------------------- entries

void LogLead::append(EntryKind kind, std::vector<Blob> payloads) {
  for (Blob& payload : payloads) {
    server_.append({.index = last().next(), .ballot = ballot(), .kind = kind, .payload = std::move(payload)});
    flies(*server_.log.at(last()));
  }
  pump_all();
  if (kind == EntryKind::membership) follow_membership();
}

void LogLead::pump(ReplicaId to, Progress& peer) {
  while (peer.placed() && peer.next() <= last()) {
    if (peer.needs_old_entries(server_.log.first())) return request_old_entries(to, peer, server_.log.base());
    const Index prev = peer.next().prev();
    std::vector<Entry> entries = next_entries(peer, server_.log, last());
    if (entries.empty()) return;
    send_entries(to, prev, server_.log.ballot_at(prev), std::move(entries));
    told(server_.log.committed());
  }
}

void LogLead::send_old_entries(ReplicaId to, Ballot before, std::vector<Entry> entries) {
  const Index prev = entries.front().index.prev();
  send_entries(to, prev, before, std::move(entries));
}

bool LogLead::copied(ReplicaId from, const Copied& answer) {
  Progress* const peer = heard(from, answer.stamp, answer.abstains);
  if (!peer) return false;
  if (answer.received > last()) {
    server_.log_drop(from, "the follower acknowledged log entries that this replica does not have");
    return false;
  }
  const Index durable = answer.abstains ? Index() : answer.durable;
  if (!peer->outdated(answer.stamp.sent)) {
    peer->report(answer.received, durable, answer.stamp.sent);
  } else if (peer->placed() && durable > peer->durable()) {
    peer->accepted(peer->durable().next(), durable);  // late, and for good
  }
  find_loss(from, *peer, answer.stamp.sent);
  pump(from, *peer);
  return true;
}

void LogLead::differs(ReplicaId from, const Differs& answer) {
  Progress* const peer = heard(from, answer.stamp, answer.abstains);
  if (!peer || peer->outdated(answer.stamp.sent)) return;
  peer->went_back(server_.now);
  if (peer->placed() && answer.prev_index > peer->received()) {
    // Something before it was lost on the way.
    CONCLAVE_PROBE("log.goes-back-over-a-gap");
    peer->rewind();
    return pump(from, *peer);
  }
  CONCLAVE_PROBE("log.seeks-the-place");
  const Index below = std::min(answer.hint_index, answer.prev_index.prev());
  const Index place = server_.log.last_of_round(below, answer.hint_round, server_.log.base());
  peer->probe(place.next());
  heartbeat(from, *peer);
}

// A question: is your log as ours up to what you are sent next? If that entry is not in memory, the question is about
// the empty log, which every follower has. The answer then reports how much of its log is certain to be ours.
void LogLead::send_heartbeat(ReplicaId to, const Progress& peer) {
  const Index prev = peer.placed() ? peer.received() : peer.next().prev();
  if (prev < server_.log.base()) return send_entries(to, Index(), Ballot(), {});
  send_entries(to, prev, server_.log.ballot_at(prev), {});
}

Index LogLead::durable_at(ReplicaId id) const {
  if (id == server_.config.self) return server_.tail.durable();
  const auto peer = peers().find(id);
  return peer == peers().end() ? Index() : peer->second.durable();
}

// ---------------------------------------------------------------- membership

bool LogLead::takes(const Blob& payload) {
  const auto next = decode_membership(payload.view());
  if (!next) return false;
  const Membership& now = server_.memberships.current();
  // One change at a time, and none before the lead serves (B27).
  const bool settled = server_.memberships.current_index() <= server_.log.committed();
  if (!settled || !why_not(now, next->membership).empty()) return false;
  return std::ranges::all_of(next->membership.voters(), [&](ReplicaId id) {
    return now.is_voter(id) || id == server_.config.self || ready_to_vote(id);
  });
}

// From when a membership is in the log its members are sent entries, and its majorities count.
void LogLead::follow_membership() {
  const Membership& membership = server_.memberships.current();
  const auto begin = [&](ReplicaId id) {
    if (id != server_.config.self && !peers().contains(id)) meet(id).probe(last().next());
  };
  for (const Member& member : membership.members) begin(member.id);
  for (const ReplicaId id : membership.outgoing) begin(id);
  count_voters();
}

// ---------------------------------------------------------------- reads and time

void LogLead::read(uint64_t token) {
  const bool vouched =
      lease().valid(server_.now) || (server_.config.leases && CONCLAVE_PLANT(leader_lease_not_checked));
  wait_to_read(token, server_.log.committed(), vouched);
}

const char* LogLead::lost() const {
  return lease().has_quorum(server_.now, server_.patience.get()) || CONCLAVE_PLANT(check_quorum_left_out)
             ? nullptr
             : "lost its quorum";
}

void LogLead::settle() {
  const Index current = server_.memberships.current_index();
  if (current > parted_ && current <= server_.log.committed()) {  // some of the peers are former ones from now on
    parted_ = current;
    part_from_former();
    if (!server_.quorum().is_voter(server_.config.self)) leave();
  }
  advance_transfer();
  ask_for_reads();
  grant_reads(confirmed());
  announce();
}

}  // namespace conclave::consensus
