// One member of a gossiping group. A pure state machine, like the engines of `consensus/`: events in, messages to send
// out; time, random seed and addresses come from outside. It can always answer with what it knows, in a minority too
// (CA-01). README.md has the parts.
//
// Promises:
//   G1  A live, reachable member is never considered dead permanently.
//   G2  A member that has left, or is dead, is not alive again until it says so itself. Others forget it after a time;
//       so a member that was away for half as long starts again, and does not pass on what it knew.
//   G3  Members that can reach each other agree in the end, whatever messages were lost and members cut off.
//   G4  It decides nothing: a suspicion is a hint for others to check.
// The caller gives times that do not go back, and calls tick() every Config::tick.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "gossip/anti_entropy.h"
#include "gossip/config.h"
#include "gossip/detector.h"
#include "gossip/rumours.h"
#include "gossip/state.h"

namespace conclave::gossip {

// The stage of a member with respect to an update (GO-01).
enum class Stage : uint8_t { susceptible, infected, removed };

class Gossip {
 public:
  // `known`: what this member knew when it last ran, no more than half of Config::remember ago; or nothing.
  Gossip(const Config& config, Table known, Instant now);
  Gossip(const Gossip&) = delete;
  Gossip& operator=(const Gossip&) = delete;

  Output tick(Instant now);
  Output receive(Instant now, const Packet& packet);

  // Asks whoever has these addresses for the group. Worth repeating until somebody is known.
  Output join(Instant now, const std::vector<std::string>& addresses);

  // What this member says about itself leaves with the next ticks.
  // Gives a value a new content; an empty one withdraws it. False: the name or the content is too long, or there are
  // too many.
  bool set(Instant now, std::string name, Bytes value);
  // Says good-bye, to some at once. Go on with tick() until telling() is false, or for a few rounds.
  Output leave(Instant now);

  // Tells all that somebody who is silent will not come back. False: it is alive, or nobody knows it. If it lives
  // all the same it says so, and nothing has happened.
  bool dismiss(Instant now, MemberId id);

  const Table& table() const { return state_.table; }
  // Whether a member of the table is there, as far as this one can tell: by what was told of it, and by its silence.
  // Of itself: what it has said.
  Life life(MemberId id) const;
  // Whether another member was heard within the last few periods.
  bool hears_anybody() const { return detector_.hears_anybody(); }
  bool telling() const { return !rumours_.empty(); }
  // How often others had a newer update about this member than its own. More than twice: another machine uses this id.
  uint64_t rivals() const { return rivals_; }
  Stage stage(const Update& update) const;

 private:
  Output finish() { return std::exchange(state_.output, {}); }
  // G2: it may know some as alive whom others have forgotten.
  bool was_away() const { return state_.now - heard_at_ > state_.config.remember / 2; }
  uint64_t next_version() const { return std::min(version_ + 1, kVersionMax); }
  Table::Taken take(const Update& update, bool rumour);
  Table::Taken contradict(const Update& update);
  void say(std::string name, Life life, Bytes value);
  void spread(const Update& update);
  void tell_rumours(uint32_t fanout);
  void receive(const Packet& from, const Tell& tell);

  State state_;
  Rumours rumours_;
  Detector detector_;
  AntiEntropy anti_entropy_;
  uint64_t version_;  // the last that this member gave, or has heard of itself
  uint64_t rivals_ = 0;
  const Instant began_at_;
  Instant round_at_;
  Instant heard_at_;  // anybody else
};

}  // namespace conclave::gossip
