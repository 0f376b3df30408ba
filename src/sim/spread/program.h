// A program that uses the cells as one name space. In each session it keeps an ephemeral file in every cell, and does
// not wait for answers: it sends bursts of changes to those files and to the spread directory /jobs, and cancels some.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "client/chubby/cells/cells.h"
#include "env/world.h"
#include "sim/spread/rules.h"

namespace conclave::sim::spread {

class Program;

// What the programs of a trial know together.
struct Shared {
  Rules& rules;
  std::set<std::string> children = {};        // of /jobs, whose making was acknowledged
  std::map<uint64_t, Program*> holders = {};  // of the lock, by number
  uint64_t expiries = 0;
  uint64_t refusals = 0;  // of the program with an incomplete list
};

class Program {
 public:
  // `complete`: `cells` has all that /jobs is spread over. Otherwise the program only tries to use it.
  Program(const env::World& world, uint64_t number, std::vector<chubby::CellReplicas> cells, bool complete,
          Shared& shared);

  chubby::Cells& cells() { return cells_; }
  void start() { act(); }
  // The name of its ephemeral files in the present session.
  std::string presence() const { return Stamp{.program = number_, .session = session_}.text() + ".alive"; }
  uint64_t number() const { return number_; }
  uint64_t acknowledged() const { return acknowledged_; }

 private:
  void act();
  void on_session(chubby::SessionEvent event);
  void appear();
  void change();
  void list();
  void lock();
  void hold(chubby::HandleId handle);
  void intrude();

  env::Executor& executor_;
  Random random_;
  const uint64_t number_;
  const std::vector<chubby::CellReplicas> list_;
  const bool complete_;
  Shared& shared_;
  uint64_t session_ = 0;
  uint64_t next_change_ = 1;
  uint64_t unanswered_ = 0;
  uint64_t acknowledged_ = 0;
  std::vector<chubby::HandleId> files_;  // ephemeral, of this session
  std::set<std::string> appeared_;       // the cells in which one was asked for
  bool locking_ = false;
  chubby::Cells cells_;
  Alive alive_;
};

}  // namespace conclave::sim::spread
