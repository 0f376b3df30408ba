// Is all well with the cell? One sentence for an operator, and one more. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace conclave::server {

// A member, as far as it is known where somebody asks.
struct MemberState {
  std::string id;
  bool voter = true;
  bool reachable = true;            // from here
  bool in_step = true;              // the master says so, or it is the master
  uint64_t behind = 0;              // places in the log, by the master's word
  std::string memory_warning = {};  // empty: its tree has room
};

struct CellState {
  std::string self;
  std::string waits_for;      // why it is no member of the cell; empty: it is one
  std::string master;         // empty: none is known
  bool master_tells = false;  // which members are in step
  bool master_has_quorum = true;
  std::vector<MemberState> members;  // self included
  std::string why_no_master;         // empty: nothing is known but who is reachable
};

struct Verdict {
  bool ok = false;  // nothing is to be done
  std::string text, more;
  int64_t may_fail = 0;  // voters, and the cell still serves
};

Verdict judge(const CellState& cell);

}  // namespace conclave::server
