// One backup of several cells, in which a transaction over them (docs/internals/protocols/transactions.md) is in all or
// in none.
//
// Such a transaction takes three steps, each after all of the one before: every cell *promises*, the record is
// *decided*, every cell *applies*. A cut, a zxid for each cell, is consistent if with a step it has all earlier ones.
// The cells as they are at one instant are such a cut, but no instant can be read. So all cells are asked for their
// zxid three times, each round after all answers of the one before:
//
//   floor     Some instant lies between this round and the next, so there is a consistent cut between their answers.
//   ceiling   The search starts here, and goes back.
//   horizon   Every step that precedes one below the ceiling is below the horizon.
//
// No clocks are compared. What is promised at the cut is then applied or dropped in the backup, as decided at the cut.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "admin/backup/core/held_state.h"

namespace conclave::backup {

struct Rounds {
  Zxid floor;
  Zxid ceiling;
  Zxid horizon;
};

// What one cell knows of transactions over several cells.
struct Window {
  enum class Phase { promised, decided, applied };
  struct Step {
    std::string transaction;
    Phase phase = Phase::promised;
    Zxid zxid;
    Zxid before;  // of the log entry before it
  };
  Rounds rounds;
  std::vector<Step> steps = {};          // above the floor, up to the horizon
  std::set<std::string> committed = {};  // transactions, by their records at the floor
  std::set<std::string> names = {};      // by which participants know this cell
};

// Errors: those of read_held_state; unavailable, if the disk does not have the log from floor to horizon.
Result<Window> read_window(env::Files& files, env::Files& journal, const Rounds& rounds);

struct Cut {
  std::vector<Zxid> zxids;  // of each window
  std::set<std::string> committed;
  std::set<std::string> names;  // of all cells
};
// The latest consistent one.
Cut find_cut(const std::vector<Window>& windows);

struct Settled {
  size_t applied = 0;
  size_t dropped = 0;
  std::vector<std::string> left;  // promises that none of the cells decides
};
// Ends the promises in the state of one cell at the cut, by transactions of an epoch of their own.
Result<Settled> settle(const Cut& cut, HeldState* held);

}  // namespace conclave::backup
