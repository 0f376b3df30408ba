// Which session waits for which at the locks. Cycles are deadlocks, unless one of the sessions releases a lock without
// getting the one that it waits for. `conclave locks` reports them; the master, and the Fake of the client library, end
// a wait that allows it. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"

namespace conclave::wire::chubby {

// A session that holds a lock or waits for it.
struct WaitPlace {
  SessionId session;
  bool shared = false;
  bool lost = false;       // of a holder: its lock-delay passes, so nobody waits for it for ever
  uint64_t gives_way = 0;  // of a waiter: its wait may be ended; the larger number, the sooner. 0: it may not
  bool stands_by = false;  // of a waiter: its session continues meanwhile
};
struct WaitLine {
  std::string path;
  std::vector<WaitPlace> holders;
  std::vector<WaitPlace> waiters;  // in order
};

// `waiter` waits for the lock of `path`, which `blocker` holds, or will hold before it since it came first.
struct Wait {
  SessionId waiter;
  std::string path;
  SessionId blocker;
  friend bool operator==(const Wait&, const Wait&) = default;
};
// Each blocker is the next waiter, the last one's the first.
using WaitCycle = std::vector<Wait>;

// For every group of sessions that all wait for each other one of the shortest cycles through its smallest session,
// which it begins with.
std::vector<WaitCycle> waiting_cycles(const std::vector<WaitLine>& lines);

struct GivingWay {
  uint64_t number = 0;  // as in WaitPlace
  WaitCycle cycle;      // begins with the wait that ends
};
// For every such group the first wait to end, if one of those that keep it together may. There may be cycles left.
std::vector<GivingWay> giving_way(const std::vector<WaitLine>& lines);

// "session 0x1 waits for /b behind session 0x2; session 0x2 waits for /a behind session 0x1", the first few.
std::string to_text(const WaitCycle& cycle);

}  // namespace conclave::wire::chubby
