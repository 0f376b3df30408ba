// The cell, as a driver needs it: a Seat, perhaps on another loop. Answers come on the driver's loop.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/bytes.h"
#include "flow/state.h"

namespace conclave::flow {

class Cell {
 public:
  virtual ~Cell() = default;
  // Driver::on_record() follows each of the two, and whenever others have written.
  virtual void read() = 0;
  // `over`: the generation of the contents that it replaces, if they are still there.
  virtual void write(Bytes record, uint64_t over) = 0;
  virtual void check(std::string sequencer, std::move_only_function<void(bool)> done) = 0;
  // See Seat::network_of().
  virtual void network_of(Name name, uint64_t life, std::move_only_function<void(std::string)> done) = 0;
};

}  // namespace conclave::flow
