// States of the source that the target does not show yet, in their order. Successive ones are merged for as long as
// one transaction holds them, so a slow target passes over states and never mixes them (M1). Pure.
#pragma once

#include <deque>

#include "services/mirror/core/changes.h"

namespace conclave::mirror {

class Backlog {
 public:
  // Beyond it all states are merged into one, which is no larger than the subtree and its copy.
  static constexpr size_t kBytesMax = 64 << 20;

  struct State {
    Changes changes;  // since the state before
    Zxid zxid;
    size_t bytes = 0;
  };

  // `room`: bytes for changes in one transaction.
  void add(Changes changes, Zxid zxid, size_t room);
  bool empty() const { return states_.empty(); }
  // REQUIRES: not empty.
  State take();

 private:
  std::deque<State> states_;
  size_t bytes_ = 0;  // of all of them
};

}  // namespace conclave::mirror
