// Failure detection. In each period a member probes another one, all in turn; if that does not answer, it asks others
// to probe it; and if these do not hear it either, it is suspected, and all members are told (FD-01). Only the
// suspected one can refute that (U2). Without a refutation each member concludes after some time that it is dead. There
// is no message for that conclusion, so one member's error cannot spread. Pure.
//
//   D1  A suspicion needs two accusers. A member that hears neither the suspected one nor those that it asked for help
//       may be the cause: it keeps such suspicions to itself, and drops them as soon as any member answers.
//   D2  A sign of life ends a suspicion, however late, and lengthens the time-out for that member (FD-02).
//   D3  A member that notices that it is slow itself lengthens all time-outs: it was stopped, it was suspected, or it
//       heard neither a member nor those asked for help.
//   D4  Time in which this member was stopped is not silence of the others: first it reads the messages that arrived.
//   D5  A member that hears no other one must assume that it is cut off, and declares none dead: the last ones that it
//       knew stay suspected.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/time.h"
#include "gossip/slowness.h"
#include "gossip/state.h"

namespace conclave::gossip {

class Detector {
 public:
  explicit Detector(State& state);

  // Probes, gives up, concludes. Returns whom this member and another one do not hear: everybody has to know.
  std::vector<MemberId> tick();

  void receive(const Packet& from, const Probe& probe);
  void receive(const Packet& from, const ProbeForMe& probe);
  void receive(const Packet& from, const Answer& answer);
  // Something has come from it, whatever it was.
  void heard(MemberId from);

  // The table has a newer word about this member's life.
  void learnt(MemberId id);
  // Others do not hear this member.
  void doubted() { own_.more(); }

  // Lately. Otherwise this member is cut off.
  bool hears_anybody() const { return state_.config.period == Duration{0} || state_.now < cut_off_at_; }

  // Drops everything about the other members.
  void forget_all();

  // From what was told of another member, and from its silence. Others ask Gossip::life().
  Life concluded(MemberId id) const;
  // And the dismissed, who may live all the same. By id.
  std::vector<MemberId> dead() const;

 private:
  static constexpr size_t kRelayedMax = 1000;

  struct Sent {  // a probe
    uint64_t number = 0;
    MemberId target;
    Instant until;
    uint32_t helpers = 0;    // who were asked; 0: nobody yet
    uint32_t witnesses = 0;  // of these, who do not hear the target either
    uint32_t answered = 0;
  };
  struct Relayed {  // a probe for somebody else
    uint64_t number = 0;
    uint64_t asked_number = 0;
    std::string asked_by;
    Instant until;
  };
  struct Silence {
    Life life = Life::suspected;
    bool told = false;  // to others
    Instant until;      // then who is suspected is dead, and who is dead or has left is forgotten
  };

  void count_standstill();
  Instant time_to_hear() const;
  void probe_next();
  void ask_for_help(Sent& probe);
  void begin_silence(MemberId id, bool told);
  void end_silence(MemberId id);
  void conclude();

  Duration answer_time(MemberId target) const;
  Duration patience(MemberId target) const;
  int64_t slowness(MemberId target) const;

  State& state_;
  Slowness own_;
  std::map<MemberId, Slowness> others_;  // who has been late
  std::vector<Sent> sent_;
  std::vector<Relayed> relayed_;
  std::map<MemberId, Silence> silences_;
  std::vector<MemberId> untold_;  // of these, those that this member keeps to itself
  MemberId heard_last_;
  Instant cut_off_at_;  // unless somebody is heard before
  uint64_t number_;     // of the last probe; each run begins elsewhere, so no answer to a former one fits
  uint64_t position_;   // in the table, of whom to probe next
  Instant probe_at_;
  Instant ticked_at_;
};

}  // namespace conclave::gossip
