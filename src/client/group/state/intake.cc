#include "client/group/state/intake.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

namespace conclave::group {

void Intake::take(Part part) {
  if (has_state_) return;
  parts_.push_back(std::move(part.bytes));
  if (!part.last) return;
  has_state_ = true;
  program_.on_state(std::exchange(parts_, {}), order_);
  if (!held_back_.empty()) program_.on_deliveries(std::exchange(held_back_, {}));
}

void Intake::deliver(std::vector<Delivery> deliveries) {
  if (deliveries.empty()) return;
  for (const Delivery& delivery : deliveries) {
    const auto* message = std::get_if<Delivered>(&delivery);
    bytes_ += sizeof(Delivery) + (message == nullptr ? 0 : message->item.content.size());
  }
  if (has_state_) return program_.on_deliveries(std::move(deliveries));
  std::ranges::move(deliveries, std::back_inserter(held_back_));
}

// The backlog of a program may include the state, which does not count.
bool Intake::overflows(size_t backlog_max) const {
  return (has_state_ ? std::min(bytes_, program_.backlog()) : bytes_) > 4 * backlog_max;
}

}  // namespace conclave::group
