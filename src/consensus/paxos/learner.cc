#include "consensus/paxos/learner.h"

namespace conclave::paxos {

using consensus::Learning;

void Learner::set_ballot(Ballot ballot) {
  if (ballot != tally_.ballot()) tally_ = Tally(ballot, state_.log.committed());
}

bool Learner::advance() {
  const Index before = state_.log.committed();
  for (Index next = before.next();; next = next.next()) {
    const Entry* entry = state_.log.at(next);
    if (!entry || entry->ballot != tally_.ballot()) break;
    if (next > known_ && !tally_.chosen(next, state_.voters)) break;
    commit_next();
  }
  if (state_.log.committed() == before) return false;
  tally_.release(state_.log.committed());
  return true;
}

// Acceptances of what comes behind a membership are counted among its voters.
void Learner::commit_next() {
  if (state_.commit_next()) recount();
}

void Learner::ask(ReplicaId teacher) {
  state_.outbox.send(teacher, Learn{.from = state_.log.committed().next()});
}

void Learner::answer(ReplicaId asker, Index from, bool snapshot_allowed) {
  const SlotLog& log = state_.log;
  if (state_.has_backlog(asker)) return;  // The last answer may still be waiting for the link.
  if (from < log.first()) {
    state_.outbox.output().entries_needed.push_back({.to = asker, .from = from, .is_request = true});
    if (snapshot_allowed) {
      state_.outbox.output().snapshots_needed.push_back({.to = asker, .at_least = log.first().prev(), .from = from});
    }
    return;
  }
  state_.outbox.send(asker, Learned{.committed = log.committed(),
                                    .entries = log.run(from, log.committed(), state_.config.message_bytes_max)});
}

bool Learner::learn(std::vector<Entry> entries) {
  const Index before = state_.log.committed();
  for (Entry& entry : entries) {
    const Index next = state_.log.committed().next();
    if (entry.index < next) continue;
    if (entry.index > next) break;
    // An acceptor that accepted this very value under a higher ballot must go on saying so (P2c relies on it).
    const Entry* own = state_.log.at(next);
    const bool same = own && own->ballot >= entry.ballot && own->kind == entry.kind && own->payload == entry.payload;
    if (!same) state_.accept(std::move(entry));
    commit_next();
  }
  const Index committed = state_.log.committed();
  if (committed == before) return false;
  tally_.release(committed);
  state_.marks.add(
      {.persist = state_.outbox.persist_number(), .ballot = {}, .first = {}, .last = {}, .received = committed});
  state_.outbox.persist_hard_state();
  return true;
}

bool Learner::in_distinguished_set(ReplicaId id) const {
  const auto& ids = state_.quorum().voters();
  const size_t size = std::min(state_.config.distinguished_learners, ids.size());
  return std::find(ids.begin(), ids.begin() + static_cast<ptrdiff_t>(size), id) !=
         ids.begin() + static_cast<ptrdiff_t>(size);
}

bool Learner::distinguished() const {
  return state_.config.learning == Learning::distinguished_set && in_distinguished_set(state_.config.self);
}

std::vector<ReplicaId> Learner::audience(ReplicaId master) const {
  std::vector<ReplicaId> out;
  state_.for_each_other([&](ReplicaId id) {
    const bool wanted = state_.config.learning == Learning::everyone ||
                        (state_.config.learning == Learning::distinguished_set && in_distinguished_set(id));
    if (wanted || id == master) out.push_back(id);
  });
  return out;
}

}  // namespace conclave::paxos
