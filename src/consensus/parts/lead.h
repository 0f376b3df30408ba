// Holding the lead, as far as it is the same in every engine: the lease, reads that wait, how far the peers are, what
// is in flight, heartbeats, and handing the lead to another. An engine derives its own from it, which knows when
// something is decided, what a master must do before it serves, and its messages.
//
//   1  It is dropped whole when the lead is lost; nothing of it survives into another one.
//   2  A read is granted only while it serves, under a valid lease or a round confirmed after it was asked for (B23,
//      B24).
//   3  Whoever is told to stand has all of the log on its disk, and the lease was given up before.
//   4  A witness takes no proposals and grants no reads. It holds the lead only to pass its log on to a full replica,
//      which it then tells to stand.
// Pure.
#pragma once

#include <algorithm>
#include <optional>
#include <vector>

#include "base/assert.h"
#include "consensus/parts/engine_state.h"
#include "consensus/parts/lease.h"
#include "consensus/parts/peers.h"
#include "consensus/parts/read_barriers.h"

namespace conclave::consensus {

class Lead {
 public:
  Lead& operator=(const Lead&) = delete;

  Ballot ballot() const { return ballot_; }
  // Does it take proposals and reads (E4)?
  virtual bool serves() const = 0;
  const Lease& lease() const { return lease_; }
  // Is this master alive to the cell?
  bool live() const { return lease_.live(engine_->now, engine_->patience.get()); }
  const Peers& peers() const { return peers_; }

  void propose(Propose proposal);
  virtual void read(uint64_t token) = 0;
  void transfer(ReplicaId to);
  size_t reads_waiting() const { return barriers_.size(); }
  // Reads that wait, when the lead ends.
  std::vector<uint64_t> take_reads() { return barriers_.take_all(); }

  void peer_hint(ReplicaId peer, bool up);
  virtual void link_busy(const LinkBusy& link) { lease_.heard_data(link.peer, engine_->now); }
  void backlog_begins(ReplicaId id);
  // Sends entries that the peer needs and that were no longer in memory.
  void send_excerpt(ReplicaId to, const LogExcerpt& excerpt);
  bool abstains(ReplicaId peer) const { return abstaining_.test(peer.value); }
  virtual void tick() = 0;
  virtual void stood_still(Duration time) { lease_.stood_still(time); }
  // Why the lead must be given up now, or nullptr.
  virtual const char* lost() const = 0;
  // `entry` was given out as committed.
  virtual void given_out(const Entry& entry) { bytes_in_flight_ -= std::min(bytes_in_flight_, entry.payload.size()); }
  // After every event, when what is committed was given out.
  virtual void settle() = 0;
  // This replica is no voter any more. The best informed one was told to stand.
  bool removed() const { return removed_; }

 protected:
  Lead(EngineState& state, Ballot ballot);
  // A copy that belongs to another engine.
  Lead(EngineState& state, const Lead& other) : Lead(other) { engine_ = &state; }
  Lead(const Lead&) = default;
  ~Lead() = default;

  void fold(StateFold& fold) const;

  // --- peers
  // nullptr: it is none.
  Progress* find(ReplicaId peer);
  // The progress of a peer, which may be new.
  Progress& meet(ReplicaId peer) { return peers_[peer]; }
  // An answer of `from` to what was sent with `stamp`. nullptr: it is no peer any more.
  Progress* heard(ReplicaId from, const Stamp& stamp);
  // The same of an answer that says whether its sender abstains: then it counts for nothing.
  Progress* heard(ReplicaId from, const Stamp& stamp, bool abstains);
  // May this observer become a voter? (peers.h)
  virtual bool ready_to_vote(ReplicaId id) const;
  // Other voters count from now on.
  void count_voters() { lease_.set_quorum(engine_->quorum(), engine_->now); }
  // Whom the membership in force does not concern is told, as far as one message can, and left alone.
  void part_from_former();
  // The best informed voter is to stand, so that the cell pauses for a round trip only.
  void leave();

  // --- entries
  // Proposed and not committed yet.
  void flies(const Entry& entry) { bytes_in_flight_ += entry.payload.size(); }
  void nothing_flies() { bytes_in_flight_ = 0; }
  void pump_all();
  // What to send the peer next of `log` up to `last`, as far as its window allows; it counts as sent. Empty: nothing.
  template <class Log>
  std::vector<Entry> next_entries(Progress& peer, const Log& log, Index last);
  // The log in memory begins behind `base`, and the peer lacks more.
  void request_old_entries(ReplicaId to, Progress& peer, Index base);
  // An answer to what was sent at `sent`, when its report was taken in: begins again if something was lost.
  void find_loss(ReplicaId from, Progress& peer, Instant sent);

  // --- heartbeats
  Stamp stamp() const {
    return {.sent = engine_->now, .read_round = barriers_.round(), .distance = engine_->distance.get()};
  }
  void heartbeat(ReplicaId to, Progress& peer);
  void send_heartbeats();
  // All peers were sent something just now.
  void rest_heartbeats() { heartbeat_at_ = engine_->now + engine_->config.heartbeat; }
  // How far away a quorum is.
  void measure() { lease_.measure(&engine_->distance); }
  // Every tick: listens to the quorum, and sends heartbeats when they are due.
  void beat();
  // Every tick: what the peers may be sent now.
  void feed();
  // The peers that are sent something now hear of `committed` with it.
  void told(Index committed) { told_committed_ = committed; }
  // Followers apply an entry when they hear that it is committed. The next message with entries tells them; if none is
  // to be expected soon, they are told at once.
  void announce();

  // --- reads
  // `vouched`: the lease is valid, no round is needed. Refused if it does not serve.
  void wait_to_read(uint64_t token, Index index, bool vouched);
  // Begins a round if somebody waits for one.
  void ask_for_reads();
  // The newest round that a quorum has confirmed.
  uint64_t confirmed() const { return lease_.confirmed_round(barriers_.round()); }
  void grant_reads(uint64_t confirmed);

  // --- transfer
  void advance_transfer();
  // Tells a voter to stand at once, without a look at its log.
  void give_way_to(ReplicaId to);
  // Whoever left is not handed the lead.
  void drop_transfer_to_former() {
    if (transfer_ && !peers_.contains(transfer_->to)) transfer_.reset();
  }

  // --- what the engine adds
  virtual Index last() const = 0;  // that was proposed
  virtual bool may_propose() const = 0;
  // Can this membership be the next one, and now?
  virtual bool takes(const Blob& membership) = 0;
  virtual void append(EntryKind kind, std::vector<Blob> payloads) = 0;
  // Sends what the peer lacks, as far as its window allows.
  virtual void pump(ReplicaId to, Progress& peer) = 0;
  // Sends entries that follow one with the ballot `before`.
  virtual void send_old_entries(ReplicaId to, Ballot before, std::vector<Entry> entries) = 0;
  virtual void send_heartbeat(ReplicaId to, const Progress& peer) = 0;
  virtual void send_committed(ReplicaId to, const Progress& peer) = 0;
  // "Stand now."
  virtual void send_stand(ReplicaId to) = 0;

 private:
  struct Transfer {
    ReplicaId to;
    Instant deadline;
    bool told = false;
  };

  Progress::Window room_of(const Progress& peer) const {
    return peer.room(Progress::window(engine_->config, engine_->distance));
  }
  void pass_on();
  void tell_to_stand();

  EngineState* engine_;
  Ballot ballot_;
  Lease lease_;
  ReadBarriers barriers_;
  Peers peers_;
  ReplicaSet abstaining_;  // peers that said so: they learn only
  std::optional<Transfer> transfer_;
  bool removed_ = false;
  size_t bytes_in_flight_ = 0;
  Index told_committed_;
  Instant heartbeat_at_;
};

template <class Log>
std::vector<Entry> Lead::next_entries(Progress& peer, const Log& log, Index last) {
  const Progress::Window room = room_of(peer);
  if (room.slots == 0 || room.bytes == 0) return {};
  std::vector<Entry> entries = log.run(peer.next(), std::min(last, peer.next() + (room.slots - 1)),
                                       std::min(room.bytes, engine_->config.message_bytes_max));
  CONCLAVE_ASSERT(!entries.empty());
  size_t bytes = 0;
  for (const Entry& entry : entries) bytes += entry.payload.size();
  peer.sent(entries.back().index, bytes);
  return entries;
}

}  // namespace conclave::consensus
