// One state on its way to the program, and the deliveries that follow it. They are held back until the state is whole.
// Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

#include "base/bytes.h"
#include "client/group/program.h"
#include "group/message.h"

namespace conclave::group {

class Intake {
 public:
  // `order`: the position of the state.
  Intake(Program& program, uint64_t order) : program_(program), order_(order) {}

  // Parts after the last one are ignored.
  void take(Part part);
  void deliver(std::vector<Delivery> deliveries);

  bool has_state() const { return has_state_; }
  // Whether so many deliveries wait, here or at the program, that the process has to stop following. The limit is four
  // times that of a member, because messages pile up while a large state is loaded.
  bool overflows(size_t backlog_max) const;

 private:
  Program& program_;
  const uint64_t order_;
  std::deque<Blob> parts_;
  bool has_state_ = false;
  std::vector<Delivery> held_back_;
  size_t bytes_ = 0;  // of all deliveries so far
};

}  // namespace conclave::group
