// Moves the mastership to the voter of the highest rank (Options::rank), so that the masters of several cells on the
// same machines are spread over them. Pure: the replica passes the time, and carries out the hand-over.
//
//   R1  A master hands over only to a voter of a higher rank than its own that has been in step for Options::rank_wait
//       without a break. Equal ranks never move a master; a replica that does not send its rank has rank 0.
//   R2  The wait doubles, up to 128 times, with each further time within an hour that this voter lost the mastership or
//       did not take it. Every replica counts that, since any of them may be the next master.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "base/ids.h"
#include "base/time.h"
#include "consensus/api/engine.h"

namespace conclave::replica {

class Ranks {
 public:
  // How often a voter that is fit to lead sends its rank to the master.
  static constexpr Duration kInterval = Duration::millis(250);

  Ranks(uint32_t own, Duration wait) : own_(own), wait_(wait) {}

  // A peer has sent its rank.
  void heard(ReplicaId peer, uint32_t rank, Instant now);
  // Call it with every change of role. `master`: 0 if none is known.
  void on_master(ReplicaId master, Instant now);
  // Of a peer that has sent it lately; otherwise 0.
  uint32_t of(ReplicaId peer, Instant now) const;

  // Has a peer of a higher rank than this replica sent it?
  bool outranked() const;
  // The voter to hand over to now, if any. The master calls it every kInterval.
  std::optional<ReplicaId> successor(const consensus::EngineStatus& engine, const consensus::Membership& members,
                                     Instant now);

 private:
  struct Peer {
    uint32_t rank = 0;
    Instant heard_at{0};
    std::optional<Instant> in_step_since;
  };

  void note_failure(ReplicaId peer, Instant now);
  Duration wait_for(ReplicaId peer, Instant now) const;

  const uint32_t own_;
  const Duration wait_;
  std::map<ReplicaId, Peer> peers_;                    // heard during this mastership
  std::map<ReplicaId, std::deque<Instant>> failures_;  // R2; oldest first
  ReplicaId last_master_;
  Index committed_before_;  // at the previous call of successor()
  struct Attempt {
    ReplicaId to;
    Instant until{0};
  };
  std::optional<Attempt> attempt_;
};

}  // namespace conclave::replica
