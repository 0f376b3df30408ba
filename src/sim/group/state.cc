#include "sim/group/state.h"

#include "base/checksum.h"

namespace conclave::sim::group {

uint64_t digest_of(const conclave::group::Delivered& message) {
  return xxh3_64(message.item.content.view(),
                 message.sender.value ^ message.item.number << 2 ^ static_cast<uint64_t>(message.item.order));
}

// A listener is told neither the number of a message nor its Order.
void State::deliver(conclave::group::MemberId sender, const conclave::group::Item& item) {
  const uint64_t digest = xxh3_64(item.content.view(), sender.value);
  all += digest;
  if (is_ordered(item.order)) in_order = in_order * 0x9E3779B97F4A7C15 + digest;
}

}  // namespace conclave::sim::group
