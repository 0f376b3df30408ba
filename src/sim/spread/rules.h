// The promises of client/chubby/cells/cells.h and replica/ranks.h, checked while a trial runs.
//
//   order     The changes of a session take effect in the order of its calls, over all cells, and none takes effect
//             behind one that was lost (X1). One that was acknowledged has taken effect.
//   session   When a program was told that its session has expired, its ephemeral files go in every cell (X2).
//   names     Each child of the spread directory is in the cell that its name hashes to, a listing has every child that
//             was acknowledged before, and a client with an incomplete list of cells is refused (X3).
//   locks     No program gets the lock while another one holds it with a session that is safe.
//   masters   After the faults each master is on the machine of the highest rank, and stays there.
//   liveness  After the faults every program makes changes again.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/check/history/history.h"

namespace conclave::sim::spread {

// Those that no other profile has.
inline constexpr std::array kRules = {"order", "session", "names", "masters"};

// A change, as its contents name it.
struct Stamp {
  uint64_t program = 0;
  uint64_t session = 0;  // of the program, from 0
  uint64_t number = 0;   // in the order of its calls
  friend auto operator<=>(const Stamp&, const Stamp&) = default;

  std::string text() const;
};

class Rules {
 public:
  explicit Rules(std::set<std::string> without) : without_(std::move(without)) {}

  void asked(const Stamp& change);
  // The program has cancelled it, or was told that it failed: it need not take effect before those asked for later.
  void excused(const Stamp& change, uint64_t next_number);
  void acknowledged(const Stamp& change);
  // The first replica of a cell has applied a write of these contents.
  void applied(std::string_view contents);

  void broken(const std::string& rule, std::string what);
  const check::Violations& violations() const { return violations_; }
  uint64_t changes() const { return applied_.size(); }

 private:
  const std::set<std::string> without_;
  std::map<std::string, Stamp, std::less<>> stamps_;  // by text
  std::map<Stamp, uint64_t> missing_;                 // not applied yet, and the first number that may pass it
  std::set<Stamp> applied_;
  check::Violations violations_;  // the first of each rule
};

}  // namespace conclave::sim::spread
