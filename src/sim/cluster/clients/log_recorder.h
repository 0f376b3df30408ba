// Turns the entries that the cell commits into the log of a history, and says for each zxid where it stands. Applies
// the primary-order rule by itself (architecture, "The log holds facts"), so that a replica that applies it wrongly is
// found out.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "consensus/api/entry.h"
#include "sim/check/history/history.h"
#include "sim/cluster/findings.h"
#include "sim/world/scheduler.h"
#include "state/txn/transaction.h"

namespace conclave::sim {

class LogRecorder {
 public:
  LogRecorder(const Scheduler& scheduler, Findings& findings) : scheduler_(scheduler), findings_(findings) {}

  // In order of the log, each once.
  void committed(const consensus::Entry& entry);
  // All that came later never happened.
  void forget_after(Zxid last);
  // Begins with the log of a former incarnation of the cell.
  void begin_with(const LogRecorder& former);

  // Before it is made: a file of clients that are not recorded.
  void leave_out(const std::string& file) { files_left_out_.insert(file); }
  // At the end: sessions of clients that are not recorded. Nothing is known of when they gave signs of life.
  void leave_out(const std::set<SessionId>& sessions);

  const std::vector<check::Transaction>& log() const { return log_; }
  size_t given() const { return given_; }  // so many of them were there from the beginning
  // Where the transaction stands; 0 if it never took effect.
  Index index_of(Zxid zxid) const;
  Zxid last() const { return log_.empty() ? Zxid() : log_.back().zxid; }
  bool has_ended(SessionId session) const { return ended_sessions_.contains(session); }
  const std::set<SessionId>& ended_lock_sessions() const { return ended_lock_sessions_; }
  uint64_t skipped() const { return skipped_; }  // dropped by the primary-order rule

 private:
  void record(const state::Transaction& txn, Index index);

  const Scheduler& scheduler_;
  Findings& findings_;
  std::vector<check::Transaction> log_;
  size_t given_ = 0;
  std::map<std::pair<SessionId, uint64_t>, Zxid> calls_;  // numbered requests that were done (RP-02)
  std::set<std::string> files_left_out_;
  std::set<SessionId> lock_sessions_;        // that were ever open
  std::set<SessionId> ended_lock_sessions_;  // in this incarnation of the cell
  std::set<SessionId> ended_sessions_;       // likewise, of all clients
  uint64_t skipped_ = 0;
};

}  // namespace conclave::sim
