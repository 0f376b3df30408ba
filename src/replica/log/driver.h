// The driver: the only code that turns the outputs of an engine into actions, always in this order: start persisting,
// send, apply what is committed, grant reads, report the role; and, when durable, send the messages that waited for
// that and notify the engine. It listens on the channel `engine`. Loop thread only.
//
// Invariants:
//   D1  No message of `send_when_durable` leaves before the persists of its output and all earlier ones are durable.
//   D2  Entries are applied in index order, each once.
//   D3  After a failed write nothing is stepped, sent or applied any more (fail-stop, B36).
//   D4  Applying takes a limited share of each turn, and may lag behind the engine, which never waits for it. While it
//       lags much, persists are reported late, as by a slow disk, so that the master sends no more.
//   D5  Messages without entries overtake those with entries. The engine knows before each event on which links that
//       can happen (consensus::LinkBacklog).
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "consensus/api/engine.h"
#include "env/jobs.h"
#include "env/world.h"
#include "replica/engine_observer.h"
#include "replica/turns.h"
#include "storage/journal/journal.h"

namespace conclave::replica {

class DriverHandler {
 public:
  virtual ~DriverHandler() = default;
  // Applies it, and takes the cost from the budget. Unless that is done, it gets the same entry again later.
  virtual env::Progress on_committed(const consensus::Entry& entry, Budget& budget) = 0;
  // A part of the next entry is applied already.
  virtual bool is_within_entry() const { return false; }
  // Applying had lagged, and has caught up.
  virtual void on_caught_up() {}
  virtual void on_reads_granted(const std::vector<consensus::ReadGrant>& reads) = 0;
  virtual void on_reads_refused(const std::vector<uint64_t>& tokens) = 0;
  virtual void on_role(const consensus::RoleChange& role) = 0;
  virtual void on_entries_needed(const consensus::EntriesNeeded& /*needed*/) {}
  virtual void on_snapshot_needed(const consensus::SnapshotNeeded& needed) = 0;
  // The journal failed: the process must stop.
  virtual void on_fatal(const Error& error) = 0;
  // Not while this replica may found a cell (N2 of Founding): what peers tell of a log is passed over.
  virtual bool may_learn() const { return true; }
  // Something of a log is about to be written. Called again and again.
  virtual void on_log_begins() {}
};

class Driver final : public env::PeerReceiver {
 public:
  Driver(env::World& world, Turns& turns, std::unique_ptr<consensus::Engine> engine,
         std::unique_ptr<storage::Journal> journal, Index applied, consensus::Ballot applied_ballot,
         DriverHandler& handler, EngineObserver* observer = nullptr, size_t backlog_bytes_max = SIZE_MAX);

  // Steps the engine with `body` now, or right after the event being performed.
  void feed(consensus::EventBody body);
  // Offers entries to the engine now. False: it did not take them. REQUIRES: the engine is not being stepped: what
  // is asked for from inside a call of the handler comes behind others, and nobody could say what became of it.
  bool propose(std::vector<Blob> payloads, consensus::EntryKind kind = consensus::EntryKind::transaction);

  Index applied() const { return applied_; }
  consensus::Ballot applied_ballot() const { return applied_ballot_; }
  // The last entry that the engine has given out (D4).
  Index committed() const { return unapplied_.empty() ? applied_ : unapplied_.back().index; }
  bool has_unapplied_membership() const { return unapplied_memberships_ > 0; }
  // The memory of entries that wait to be applied, or to be written.
  size_t backlog_bytes() const { return unapplied_bytes_ + journal_->holdings().bytes_waiting; }
  bool is_congested() const { return backlog_bytes() > backlog_bytes_max_; }
  // The handler may take entries again.
  void resume_applying() {
    if (!unapplied_.empty()) applying_.wake();
  }
  // The state was replaced by a snapshot; tells the engine, unless that has come as far by itself.
  void installed(Index index, consensus::Ballot ballot, const consensus::Membership& membership);

  consensus::EngineStatus status() const { return engine_->status(world_.clock.now()); }
  storage::Journal& journal() { return *journal_; }
  const storage::Journal& journal() const { return *journal_; }
  bool failed() const { return failed_; }
  bool is_within_entry() const { return handler_.is_within_entry(); }
  bool may_learn() const { return handler_.may_learn(); }
  void log_begins() const { handler_.on_log_begins(); }
  // Begun and not durable yet.
  uint64_t persists_waiting() const { return persist_started_ - persist_durable_; }

 private:
  // env::PeerReceiver
  void on_peer_frame(ReplicaId from, BytesView frame) override;
  void on_peer_up(ReplicaId peer) override { feed(consensus::PeerHint{.peer = peer, .up = true}); }
  void on_peer_down(ReplicaId peer) override { feed(consensus::PeerHint{.peer = peer, .up = false}); }
  void on_peer_activity(ReplicaId peer, env::LinkActivity activity) override;

  struct Waiting {
    uint64_t persist;
    std::vector<consensus::Envelope> messages;
  };

  void perform(consensus::Output output);
  void drain();
  void step(consensus::EventBody body);
  void report_backlogs();
  bool has_backlog(ReplicaId peer) const { return world_.peers.queued_bytes(peer, env::PeerLane::ordered) > 0; }
  void apply(const std::vector<consensus::Entry>& committed);
  env::Progress apply_one(const consensus::Entry& entry, Budget& budget);
  env::Progress apply_backlog(Budget& budget);
  void drop_unapplied();
  void report_durable();
  void send(const std::vector<consensus::Envelope>& messages);
  void on_durable(uint64_t persist);

  env::World& world_;
  Turns& turns_;
  std::unique_ptr<consensus::Engine> engine_;
  std::unique_ptr<storage::Journal> journal_;
  DriverHandler& handler_;
  EngineObserver* observer_;
  Index applied_;
  consensus::Ballot applied_ballot_;
  std::deque<consensus::EventBody> queue_;
  bool draining_ = false;
  uint64_t last_cookie_ = 0;     // of the proposals made here
  bool proposal_taken_ = false;  // the last of them
  uint64_t persist_started_ = 0;
  uint64_t persist_durable_ = 0;
  std::deque<uint64_t> unreported_;  // durable (D4)
  std::deque<Waiting> waiting_;
  std::map<ReplicaId, bool> backlogs_;  // The value says whether the engine knows of it.
  bool failed_ = false;
  std::deque<consensus::Entry> unapplied_;
  size_t unapplied_bytes_ = 0;
  size_t unapplied_memberships_ = 0;
  const size_t backlog_bytes_max_;
  env::Job applying_{world_.executor, "applying transactions", [this](Budget& budget) { return apply_backlog(budget); },
                     env::Lane::applying};
};

}  // namespace conclave::replica
