#include "consensus/raft/leadership.h"

#include <utility>

#include "base/plant.h"

namespace conclave::raft {

Leadership::Leadership(ServerState& state)
    : LogLead(state, state.promised), state_(state), first_own_(state.log.last().next()) {
  append(consensus::EntryKind::noop, {Blob()});
  // Whose log is as ours needs no question first.
  const Index prev = first_own_.prev();
  for (const auto& [id, peer] : peers())
    send_entries(id, prev, state_.log.ballot_at(prev), {*state_.log.at(first_own_)});
  rest_heartbeats();
  measure();
}

// ---------------------------------------------------------------- replication (5.3)

void Leadership::send_entries(ReplicaId to, Index prev, Ballot prev_ballot, std::vector<Entry> entries) {
  state_.outbox.send(to, Append{.ballot = ballot(),
                                .prev_index = prev,
                                .prev_ballot = prev_ballot,
                                .committed = state_.log.committed(),
                                .last = state_.log.last(),
                                .stamp = stamp(),
                                .entries = std::move(entries)});
}

void Leadership::on(ReplicaId from, const Appended& message) {
  if (message.ballot != ballot()) return;
  copied(
      from,
      {.received = message.received, .durable = message.durable, .stamp = message.stamp, .abstains = message.abstains});
}

void Leadership::on(ReplicaId from, const Conflict& message) {
  if (message.ballot != ballot()) return;
  differs(from, {.prev_index = message.prev_index,
                 .hint_index = message.hint_index,
                 .hint_round = message.hint_term,
                 .stamp = message.stamp,
                 .abstains = message.abstains});
}

// ---------------------------------------------------------------- commitment (5.3, 5.4.2)

void Leadership::advance_commit() {
  const Index reached = state_.quorum().reached_by([this](ReplicaId id) { return durable_at(id); });
  if (reached >= first_own_ || CONCLAVE_PLANT(older_terms_counted)) state_.log.commit_to(reached);
}

}  // namespace conclave::raft
