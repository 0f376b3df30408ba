#include "consensus/paxos/follower.h"

#include "base/plant.h"
#include "base/probe.h"

namespace conclave::paxos {

void Follower::follow(Ballot ballot) {
  state_.promised = ballot;
  state_.saw(ballot);
  if (!hear(ballot)) return;
  learner_.set_ballot(ballot);
  received_ = state_.log.committed();
  if (!CONCLAVE_PLANT(former_durability_counted)) durable_ = std::min(durable_, received_);
  advance_received();
}

void Follower::advance_received() {
  received_ = std::max(received_, state_.log.committed());
  for (const Entry* entry = state_.log.at(received_.next()); entry && entry->ballot == ballot();
       entry = state_.log.at(received_.next())) {
    received_ = received_.next();
  }
}

void Follower::promise(ReplicaId to, Index from_index) {
  const SlotLog& log = state_.log;
  Promise part{.ballot = state_.promised,
               .committed = log.committed(),
               .covers_from = std::max(from_index, log.committed().next()),
               .covers_to = kEnd,
               .entries = {}};
  size_t bytes = 0;
  for (Index i = part.covers_from; i <= log.last(); i = i.next()) {
    const Entry* entry = log.at(i);
    if (!entry) continue;
    bytes += entry->payload.size();
    if (!part.entries.empty() && bytes > state_.config.message_bytes_max) {
      CONCLAVE_PROBE("paxos.promise-in-parts");
      Promise rest{
          .ballot = part.ballot, .committed = part.committed, .covers_from = i, .covers_to = kEnd, .entries = {}};
      part.covers_to = i.prev();
      state_.outbox.send_when_durable(to, std::exchange(part, std::move(rest)));
      bytes = entry->payload.size();
    }
    part.entries.push_back(*entry);
  }
  state_.outbox.send_when_durable(to, std::move(part));
}

void Follower::accept(ReplicaId from, Accept message) {
  const Index first = message.entries.front().index;
  const Index last = message.entries.back().index;
  if (last > state_.log.committed() + Tally::kWindowMax)
    return state_.log_drop(from, "a Paxos Accept message has log entries too far beyond this replica's commit index");
  bool stored = false;
  for (Entry& entry : message.entries) {
    if (entry.index <= state_.log.committed()) continue;  // chosen: nothing else can ever be proposed there
    const Entry* own = state_.log.at(entry.index);
    if (own && own->ballot == entry.ballot) continue;
    state_.accept(std::move(entry));
    stored = true;
  }
  advance_received();
  if (stored) {
    state_.marks.add({.persist = state_.outbox.persist_number(),
                      .ballot = ballot(),
                      .first = first,
                      .last = last,
                      .received = received_});
  }
  learner_.told(message.committed);
  const Accepted reply{.ballot = ballot(),
                       .first = first,
                       .last = last,
                       .committed = state_.log.committed(),
                       .stamp = echo(message.stamp)};
  for (const ReplicaId to : learner_.audience(master())) {
    if (CONCLAVE_PLANT(accepted_before_durable)) state_.outbox.send(to, reply);
    state_.outbox.send_when_durable(to, reply);
  }
}

void Follower::acknowledge_heartbeat(const Stamp& stamp) {
  advance_received();
  if (state_.marks.empty()) durable_ = received_;
  state_.outbox.send(master(), HeartbeatAck{.ballot = ballot(),
                                            .stamp = echo(stamp),
                                            .committed = state_.log.committed(),
                                            .received = received_,
                                            .durable = std::min(durable_, received_),
                                            .damaged_last = state_.damaged.empty() ? Index(0) : state_.damaged.back(),
                                            .noted = state_.outbox.noted(),
                                            .abstains = state_.memberships.abstains()});
}

void Follower::persisted(const DurableMark& mark) {
  if (mark.ballot && mark.ballot != ballot()) return;
  durable_ = std::max(durable_, mark.received);
  if (!mark.ballot) return;
  if (state_.config.learning != consensus::Learning::distinguished) {
    learner_.accepted(state_.config.self, mark.first, mark.last);
  }
}

}  // namespace conclave::paxos
