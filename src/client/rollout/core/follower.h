// What a machine that follows a directory of releases has to do next. Pure. The caller asks after every change and
// carries the steps out; a step that failed is named again.
//
// A content is what one manifest describes. Its name changes with the manifest, so the files of a content are never
// overwritten with other bytes, even if a version is published anew.
//
// Promises:
//   R1  The link is switched to a content, and the command runs for it, only when all of it is verified and durable.
//   R2  The linked content is never removed. The link does not move while the command runs, and after the last move
//       the command runs until it has succeeded once.
//   R3  Both versions of a roll-out are fetched at any percentage: going on and going back need no download.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/rollout/core/target.h"

namespace conclave::rollout {

// What the cell says.
struct Wish {
  Target target;
  std::map<std::string, std::string> contents;  // by version; a version without a usable manifest is missing
};

struct Machine {
  std::string name;
  size_t keep = 1;  // contents to keep besides those that are needed

  // On its disk:
  std::vector<std::string> stored = {};  // contents, whole or not, the most recently used first
  std::string linked = {};               // empty: there is no link yet
  bool command_is_due = false;           // set before the link moves, cleared when the command has succeeded

  // Of this process:
  std::set<std::string> fetching = {};  // checked, fetched and then served to others
  std::set<std::string> verified = {};  // of those
  bool command_runs = false;
};

struct Steps {
  std::vector<std::string> fetch;
  std::vector<std::string> release;  // stop fetching and serving them
  std::vector<std::string> remove;   // from the disk
  std::optional<std::string> link;
  bool run_command = false;
  bool stop_command = false;  // it holds up the next switch

  friend bool operator==(const Steps&, const Steps&) = default;
};

Steps next_steps(const Wish& wish, const Machine& machine);

}  // namespace conclave::rollout
