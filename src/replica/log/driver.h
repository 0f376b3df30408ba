// The driver: the only code that turns the outputs of an engine into actions, always in this order: start persisting,
// send, apply what is committed, grant reads, report the role; and, when durable, send the messages that waited for
// that and notify the engine. It listens on the channel `engine`. Loop thread only.
//
// Invariants:
//   D1  No message of `send_when_durable` leaves before the persists of its output and all earlier ones are durable.
//   D2  Entries are applied in index order, each once.
//   D3  After a failed write nothing is stepped, sent or applied any more (fail-stop, B36).
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "consensus/api/engine.h"
#include "env/world.h"
#include "replica/engine_observer.h"
#include "replica/turns.h"
#include "storage/journal/journal.h"

namespace conclave::replica {

class DriverHandler {
 public:
  virtual ~DriverHandler() = default;
  virtual void on_committed(const consensus::Entry& entry) = 0;
  virtual void on_reads_granted(const std::vector<consensus::ReadGrant>& reads) = 0;
  virtual void on_reads_refused(const std::vector<uint64_t>& tokens) = 0;
  virtual void on_role(const consensus::RoleChange& role) = 0;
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
         DriverHandler& handler, EngineObserver* observer = nullptr);

  // Steps the engine with `body` now, or right after the event being performed.
  void feed(consensus::EventBody body);
  // Offers transactions to the engine now. False: it did not take them. REQUIRES: the engine is not being stepped: what
  // is asked for from inside a call of the handler comes behind others, and nobody could say what became of it.
  bool propose(std::vector<Blob> transactions);

  Index applied() const { return applied_; }
  consensus::Ballot applied_ballot() const { return applied_ballot_; }
  // The state was replaced by a snapshot; tells the engine.
  void installed(Index index, consensus::Ballot ballot, const consensus::Membership& membership);

  consensus::EngineStatus status() const { return engine_->status(world_.clock.now()); }
  storage::Journal& journal() { return *journal_; }
  const storage::Journal& journal() const { return *journal_; }
  bool failed() const { return failed_; }
  bool may_learn() const { return handler_.may_learn(); }
  void log_begins() const { handler_.on_log_begins(); }
  // Begun and not durable yet.
  uint64_t persists_waiting() const { return persist_started_ - persist_durable_; }

 private:
  // env::PeerReceiver
  void on_peer_frame(ReplicaId from, BytesView frame) override;
  void on_peer_up(ReplicaId peer) override { feed(consensus::PeerHint{.peer = peer, .up = true}); }
  void on_peer_down(ReplicaId peer) override { feed(consensus::PeerHint{.peer = peer, .up = false}); }

  struct Waiting {
    uint64_t persist;
    std::vector<consensus::Envelope> messages;
  };

  void perform(consensus::Output output);
  void apply(const std::vector<consensus::Entry>& committed);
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
  std::deque<Waiting> waiting_;
  bool failed_ = false;
};

}  // namespace conclave::replica
