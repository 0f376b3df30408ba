#include "registry/joining.h"

#include <algorithm>
#include <utility>
#include <variant>

namespace conclave::registry {

void Joining::expect_former_members(Instant now) {
  if (!former_members_until_) former_members_until_ = now + kFormerMembersTimeout;
}

void Joining::restart() {
  caught_up_ = false;
  comparisons_ = 0;
  contact_until_.reset();
}

void Joining::heard(const gossip::Packet& packet, const gossip::Table& table, Instant now) {
  if (caught_up_) return;
  if (!contact_until_) contact_until_ = now + kContactTimeout;
  partner_ = packet.address;
  const auto* holdings = std::get_if<gossip::Holdings>(&packet.message);
  if (holdings == nullptr) return;
  bool lacks_member = false;
  bool lacks_update = false;
  for (const gossip::Holdings::Held& theirs : holdings->members) {
    if (theirs.member == self_) continue;
    const gossip::Member* const own = table.find(theirs.member);
    lacks_member |= own == nullptr;
    lacks_update |= own == nullptr || (own->sum() != theirs.sum && own->newest() <= theirs.newest);
  }
  comparisons_ = lacks_member ? 0 : comparisons_ + 1;
  const bool may_be_truncated = holdings->members.size() == gossip::Holdings::kMembersMax ||
                                holdings->parts.size() == gossip::Holdings::kPartsMax;
  caught_up_ = (!lacks_update && !may_be_truncated) || comparisons_ >= kComparisonsMax;
}

std::optional<gossip::Packet> Joining::question(const gossip::Table& table, Instant now) {
  if (caught_up_ || partner_.empty() || (asked_at_ && now - *asked_at_ < kCompareEvery)) return std::nullopt;
  asked_at_ = now;
  // A member whose table is equal would not answer, so the sum of this member's own part is made to differ.
  gossip::Sums sums{.parts = {table.sums().begin(), table.sums().end()}};
  ++sums.parts[gossip::Table::part_of(self_)];
  return gossip::Packet{.from = self_, .address = std::exchange(partner_, {}), .message = std::move(sums)};
}

bool Joining::done(Instant now) const {
  if (caught_up_) return true;
  const auto is_over = [now](const std::optional<Instant>& until) { return !until || now >= *until; };
  return !meets_ && !std::ranges::contains(leads_to_others_, true) && is_over(former_members_until_) &&
         is_over(contact_until_);
}

}  // namespace conclave::registry
