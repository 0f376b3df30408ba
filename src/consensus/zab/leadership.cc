#include "consensus/zab/leadership.h"

#include <utility>

#include "base/plant.h"

namespace conclave::zab {

Leadership::Leadership(ServerState& state) : LogLead(state, state.promised), state_(state), history_(state.log.last()) {
  state_.get_in_step(ballot().round);
  send_heartbeats();
}

void Leadership::fold(consensus::StateFold& fold) const {
  LogLead::fold(fold);
  fold.add(history_, synchronised_);
  for (const auto& [id, peer] : peers()) fold.add(in_step_.test(id.value));
}

// ---------------------------------------------------------------- synchronisation and broadcast

void Leadership::send_entries(ReplicaId to, Index prev, Ballot prev_ballot, std::vector<Entry> entries) {
  if (!entries.empty() && prev < history_ && CONCLAVE_PLANT(history_not_passed_on)) return;
  state_.outbox.send(to, Proposals{.ballot = ballot(),
                                   .prev_index = prev,
                                   .prev_ballot = prev_ballot,
                                   .history = history_,
                                   .committed = state_.log.committed(),
                                   .last = state_.log.last(),
                                   .stamp = stamp(),
                                   .entries = std::move(entries)});
}

void Leadership::on(ReplicaId from, const Ack& message) {
  if (message.ballot != ballot()) return;
  if (!copied(from, {.received = message.received,
                     .durable = message.durable,
                     .stamp = message.stamp,
                     .abstains = message.abstains})) {
    return;
  }
  if (message.abstains) {
    in_step_.reset(from.value);
  } else if (message.in_step && message.durable >= history_) {
    in_step_.set(from.value);
  }
}

void Leadership::on(ReplicaId from, const Mismatch& message) {
  if (message.ballot != ballot()) return;
  differs(from, {.prev_index = message.prev_index,
                 .hint_index = message.hint_index,
                 .hint_round = message.hint_epoch,
                 .stamp = message.stamp,
                 .abstains = message.abstains});
}

// ---------------------------------------------------------------- commitment

bool Leadership::in_step(ReplicaId id) const {
  if (id == state_.config.self) return state_.in_step(ballot().round);
  return in_step_.test(id.value) || CONCLAVE_PLANT(copies_of_history_counted);
}

void Leadership::advance_commit() {
  if (!synchronised_) {
    consensus::ReplicaSet all;
    for (const ReplicaId id : state_.quorum().voters()) all.set(id.value, in_step(id));
    if (!state_.quorum().reached(all)) return;
    synchronised_ = true;
  }
  const Index reached =
      state_.quorum().reached_by([this](ReplicaId id) { return in_step(id) ? durable_at(id) : Index(); });
  if (reached >= history_) state_.log.commit_to(reached);
}

}  // namespace conclave::zab
