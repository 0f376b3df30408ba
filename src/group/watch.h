// The clock of a member: who is silent, when somebody who lives has to say so, and whose turn it is to begin the next
// view. Pure.
//
// The oldest of those who stay acts at once, the others one after the other, in case those before them are gone too.
// A member that would expel several that may still run waits longer: they may be the larger part.
//
// A process that did not run for a while, on a busy machine or since it was stopped, could not hear the others: that
// time says nothing about them.
//
// A member that blocks the others for Timing::slow is expelled as well, and joins again once it keeps up. It blocks
// them if it reports that it is full, or if it alone lacks half a window of this member's messages.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>

#include "base/time.h"
#include "gossip/slowness.h"
#include "group/member.h"
#include "group/timing.h"

namespace conclave::group {

class Watch {
 public:
  explicit Watch(const Timing& timing) : timing_(timing) {}

  void heard(MemberId from, Instant now);
  // Nothing listens at its address any more: its process has ended.
  void refused(MemberId who);

  // What the time tells the member. Repeat it at the returned time, after events too.
  Instant tick(Member& member, Instant now);
  // A member that blocks the group and is not expelled, because fewer than Timing::members_min would remain.
  std::optional<MemberId> blocker() const { return blocker_; }

 private:
  struct Peer {
    Instant heard;
    gossip::Slowness slowness;
    bool refused = false;
    std::optional<Instant> slow_since = {};
    bool too_slow = false;  // until the next view: a stopped member catches up, however hung its program is
  };
  Duration patience(const Peer& peer) const;
  bool is_gone(const Peer& peer, Instant now) const { return peer.refused || now >= peer.heard + patience(peer); }
  void find_slow(const Member& member, Instant now);
  Duration delay(const Member& member) const;
  void forgive(Duration late, Instant now);
  Instant look(Member& member, Instant now);

  const Timing timing_;
  uint64_t view_ = 0;
  std::map<MemberId, Peer> peers_;  // the other members of the view
  std::optional<Instant> next_;     // when tick() has to be repeated
  std::optional<MemberId> blocker_;
  Instant beat_at_;
  std::optional<Instant> due_since_;
  Instant turn_at_;
};

}  // namespace conclave::group
