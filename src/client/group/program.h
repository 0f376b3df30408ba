// What a participant tells the program that it serves. On the loop; the program must not destroy the participant in it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "group/member.h"

namespace conclave::group {

class Program {
 public:
  virtual ~Program() = default;
  // A new life begins, as another member. It sends nothing before on_member().
  virtual void on_life(MemberId self) = 0;
  // Replaces the program's state; `order` messages had a place in the order before. The answer is loaded().
  virtual void on_state(std::deque<Blob> parts, uint64_t order) = 0;
  // One after the other, behind the state. A Save wants the state behind those before it. The answer is saved(), for
  // every Save and in their order, even if another life has begun.
  virtual void on_deliveries(std::vector<Delivery> deliveries) = 0;
  virtual void on_member() = 0;
  // The end of a turn of a member.
  virtual void on_turn(const Member& member) = 0;
  // It is in no view any more: of its messages those up to this number count. Another life follows, unless it leaves.
  virtual void on_out(uint64_t counted) = 0;
  // It cannot go on, and why, for a person. Empty: it can again. `hopeless`: the cell refuses it.
  virtual void on_waiting(const std::string& why, bool hopeless) = 0;
  // Bytes of states and deliveries that it has not handled yet.
  virtual size_t backlog() const = 0;
};

}  // namespace conclave::group
