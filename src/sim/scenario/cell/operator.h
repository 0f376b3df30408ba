// What a script asks of the replicas directly, without a client and without waiting:
//
//   write N        replica N gets the next write, v1, v2 ..., from a client on its own machine
//   add N          the master makes N a voter; N is one of the cell's `spares`, or was removed
//   remove N       the master removes N from the members
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "page/recording/recording.h"
#include "sim/scenario/hosts.h"
#include "sim/scenario/stage.h"

namespace conclave::sim::scenario {

class Operator {
 public:
  // `recording` may be null. All outlive the replicas.
  Operator(Cell& cell, const Hosts& hosts, recording::Recording* recording, Output& told)
      : cell_(cell), hosts_(hosts), recording_(recording), told_(told) {}

  static bool knows(std::string_view word) { return word == "write" || word == "add" || word == "remove"; }
  // REQUIRES: it knows the command's next word.
  Result<> perform(Command& command);
  // Every acknowledged write must be on each replica that has come that far.
  void check();
  // Call it before the cell is destroyed.
  void close() { is_closed_ = true; }

 private:
  Result<> write(ReplicaId id);
  Result<> change_members(ReplicaId id, bool adds);
  void mark(ReplicaId id, recording::Mark mark, const std::string& text);

  Cell& cell_;
  const Hosts& hosts_;
  recording::Recording* const recording_;
  Output& told_;
  bool is_closed_ = false;
  size_t writes_ = 0;
  std::vector<std::pair<std::string, Zxid>> acknowledged_;
};

}  // namespace conclave::sim::scenario
