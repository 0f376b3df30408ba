// The memory of an engine whose replicas copy the log of a leader: the round (Raft's term, Zab's epoch), the log, how
// much of it is on the disk, and what is owed. Pure.
//
// A replica uses the newest membership in its log, whether the entry is committed or not ("In Search of an
// Understandable Consensus Algorithm", section 6): so `memberships` follows the log.
#pragma once

#include "consensus/parts/engine_state.h"
#include "consensus/parts/log/contiguous_log.h"
#include "consensus/parts/log/durable_tail.h"

namespace conclave::consensus {

// The words of the engine's paper, for log lines and for reasons of a change of role.
struct LogWords {
  const char* round;       // "term"
  const char* stands;      // "starting an election"
  const char* elected;     // "a majority voted for it"
  const char* split;       // "the vote is split"
  const char* unanswered;  // "no majority voted in time"
};

struct LogState : EngineState {
  const LogWords& words;
  // The newest round heard of, and the candidate that this replica helps in it; 0: none yet. Durable with the output
  // that changed it, and before any answer that depends on it.
  Ballot promised;
  ContiguousLog log;
  DurableTail tail;
  // Some of what was durable here up to this position cannot be read any more. Until the log has reached that of a
  // leader once, this replica must not help to elect one as if it had never held more (B37). 0: nothing is owed.
  Index owed;

  // Some later round has begun.
  void enter(uint64_t round) { promised = {.round = round, .replica = {}}; }

  // REQUIRES: entry.index == log.last().next().
  void append(Entry entry);
  // Everything from `from` on contradicts the leader's log.
  void truncate(Index from);
  // What is committed is in the log of every later leader, and no leader changes its own: who says otherwise is none,
  // and nothing of it may reach our log. `matched`: how far the log is known to agree with this leader's.
  bool contradicts(Index matched, Index prev_index, Ballot prev_ballot, const std::vector<Entry>& entries) const;
  // Entries of the leader: what contradicts them goes, what is missing is appended. What is there already stays: a
  // message that is late must not cut off what came after it.
  void store(std::vector<Entry> entries);
  // Forgets entries up to `keep_after`.
  void release(Index keep_after);
  // The state jumped by a snapshot. False: it contradicts the log, which is gone.
  bool install(const SnapshotInstalled& snapshot);

  Index committed() const override { return log.committed(); }
  // While a membership without self is not committed it may still be needed (Ongaro's dissertation, 4.2.2).
  bool voter() const override {
    if (memberships.abstains()) return false;
    return quorum().is_voter(config.self) || memberships.as_of(log.committed()).is_voter(config.self);
  }

 protected:
  // Takes the entries from `recovered`. `owes`: what was owed before the restart.
  LogState(const char* engine, const LogWords& said, Config configuration, Recovered& recovered, Index owes);
  LogState(const LogState&) = default;
  ~LogState() = default;

  void fold(StateFold& fold) const;

 private:
  void take(Entry entry);
};

}  // namespace conclave::consensus
