// How far one peer is, as its master knows: what was sent, what arrived, what is durable there. Decides what may be
// sent next and when something must be sent again. Pure.
// docs/internals/protocols/raft.md draws the states.
//
//   1  durable() <= received() < next().
//   2  Sent and not known received is bounded by the window given, in slots and bytes.
//      So is what it has received and not made durable: a slow disk must not fill its memory.
//   3  Only who is streaming is sent entries; who is probed is asked whether its log is ours before next().
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "consensus/api/engine.h"
#include "consensus/api/state_fold.h"
#include "consensus/parts/distance.h"
#include "consensus/parts/loss_detector.h"
#include "consensus/parts/pace.h"

namespace conclave::consensus {

class Progress {
 public:
  enum class State : uint8_t {
    unknown,    // it has told nothing yet
    probed,     // Raft: where its log agrees with ours is being sought, from next() downwards
    streaming,  // its place is known: it is sent entries ahead of its answers
  };
  struct Window {
    size_t slots;
    size_t bytes;
    size_t undurable_bytes = SIZE_MAX;  // received, and not durable yet
  };
  // What a peer may be sent ahead of its answers: enough to keep it busy for a round trip. One that is far behind would
  // otherwise be sent all of bytes_in_flight_max at once, while clients wait.
  static Window window(const Config& config, const Distance& distance);

  bool placed() const { return state_ == State::streaming; }
  Index next() const { return next_; }
  Index received() const { return received_; }
  Index durable() const { return durable_; }
  // Committed entries that a voter to be may lack: less than a moment's work, or every later write would wait for it.
  uint64_t lag_max() const { return 2 * pace_.slots_a_tick(); }
  std::optional<Instant> heard() const { return heard_; }
  // What it is to be sent next is not in a log in memory that begins at `first`.
  bool needs_old_entries(Index first) const { return next_ < first; }

  void alive(Instant now) {
    heard_ = now;
    reachable_ = true;
  }
  void unreachable() { reachable_ = false; }
  // What was under way on the connection before is lost. Who is probed is asked again where it was.
  void reconnected() {
    reachable_ = true;
    if (state_ != State::probed) rewind();
  }

  // The peer's log is another one at next.prev(). What it holds for good stays so.
  void probe(Index next);
  // We have gone back: answers to what was sent before tell of a place of no more interest.
  void went_back(Instant now) { went_back_at_ = now; }
  bool outdated(Instant sent) const { return went_back_at_ && sent < *went_back_at_; }
  // The peer holds everything up to `received`, `durable` of it for good: its answer to what was sent at `sent`. Less
  // than it held before means that it restarted and lost what was not durable, which is then to be sent again.
  void report(Index received, Index durable, Instant sent);
  // It holds first..last durably (phase 2b).
  void accepted(Index first, Index last);

  // Every tick, with how much of the log is committed.
  void pace(Index committed) { pace_.tick(committed, next_); }
  // How many slots and bytes may be sent now.
  Window room(Window window) const;
  void sent(Index last, size_t bytes);
  // Everything not known to have arrived is to be sent again.
  void rewind();

  void heartbeat_sent(Instant at) { losses_.heartbeat_sent(at, next_.prev(), received_); }
  void forget_heartbeats() { losses_ = {}; }
  // The peer answered the heartbeat sent at `sent`, after report(). True: something was lost, the progress rewound.
  bool heartbeat_answered(Instant sent);

  // Whether the peer answers. Otherwise nothing is read or written for it.
  bool is_present(Instant now) const;
  // Whether to ask for a snapshot for this peer now: at most once a second.
  bool snapshot_due(Instant now);

  void fold(StateFold& fold) const;

 private:
  struct Batch {
    Index last;
    size_t bytes;
    size_t slots;
  };
  void forget_received();

  State state_ = State::unknown;
  bool reachable_ = true;
  Index next_{1};
  Index received_;
  Index durable_;
  std::map<Index, Index> ahead_;  // durable beyond a gap, when acknowledgements overtake each other: first to last
  std::deque<Batch> unacknowledged_;
  size_t bytes_ = 0;              // of these
  std::vector<Batch> undurable_;  // with the memory of their entries
  size_t undurable_bytes_ = 0;
  Pace pace_;
  LossDetector losses_;
  std::optional<Instant> heard_;
  std::optional<Instant> reported_at_;  // when what the newest report answers was sent
  std::optional<Instant> went_back_at_;
  std::optional<Instant> snapshot_at_;  // when the last one was asked for
};

}  // namespace conclave::consensus
