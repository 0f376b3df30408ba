// The end of a trial, when the faults are over: the rules that say what has to happen in time.
//
//   live     All processes that take part are soon in one view, also after a sender has died in the middle.
//   kept     V8: what they have sent is delivered by all of them.
//   heard    Every listener gets as far as the members.
//   silence  Then processes send heartbeats and nothing else,
//   history  members keep no messages,
//   alone    V9: and ask the cell for nothing. Whoever is left when all others die at once goes on with all there was.
//   blocked  A member whose service hangs blocks neither senders, nor a newcomer, nor a listener.
#pragma once

#include <functional>
#include <string>

#include "base/random.h"
#include "sim/group/machines.h"

namespace conclave::sim::group {

class Ending {
 public:
  // `trace` gets a line for each step.
  Ending(Machines& machines, Random& random, std::function<void(const std::string&)> trace);

  // False: a rule is broken.
  bool settle();
  // REQUIRES: it has settled.
  void check();

 private:
  // False, and the rule is broken: `why` has not become empty in time.
  bool within(Duration time, const std::string& rule, const std::string& after,
              const std::function<std::string()>& why);
  std::string unsettled();
  std::string undelivered();
  std::string unheard();
  void operate();

  bool all_deliver();
  void rest();
  bool hang_one();
  bool kill_sender();
  void leave_one();

  Machines& machines_;
  Rules& rules_;
  Random& random_;
  const std::function<void(const std::string&)> trace_;
  uint64_t restarted_at_ = 0;  // the view at which the operator last restarted the processes
};

}  // namespace conclave::sim::group
