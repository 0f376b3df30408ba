// Decides when an agent that has just started knows the registry well enough to say that a service does not exist.
// That is the case once its table has caught up with another member's, or if it has no reason to expect other members.
// It uses only the messages of anti-entropy, so agents of every release answer it. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "gossip/message.h"
#include "gossip/table.h"

namespace conclave::registry {

class Joining {
 public:
  static constexpr Duration kCompareEvery = Duration::millis(100);
  // Addresses from an earlier run or from a cell may belong to machines that no longer exist.
  static constexpr Duration kFormerMembersTimeout = Duration::seconds(300);
  static constexpr Duration kContactTimeout = Duration::seconds(5);
  // In a busy group two tables may never be equal. Knowing all members in this many comparisons is then enough.
  static constexpr int kComparisonsMax = 10;

  // `join_addresses`: how many the operator has configured. `meets`: a cell has yet to name more, see met().
  Joining(gossip::MemberId self, size_t join_addresses, bool meets)
      : self_(self), leads_to_others_(join_addresses, true), meets_(meets) {}

  // The configured address at this position leads only to this agent.
  void is_own_address(size_t position) { leads_to_others_[position] = false; }
  void met() { meets_ = false; }
  void expect_former_members(Instant now);
  // The table has been emptied.
  void restart();

  // REQUIRES: the packet is from another member, and the table has taken it.
  void heard(const gossip::Packet& packet, const gossip::Table& table, Instant now);
  // Returns the next request for a comparison, if one is due.
  std::optional<gossip::Packet> question(const gossip::Table& table, Instant now);

  bool done(Instant now) const;

 private:
  const gossip::MemberId self_;
  std::vector<bool> leads_to_others_;
  bool meets_;
  std::optional<Instant> former_members_until_;
  std::optional<Instant> contact_until_;  // from the first packet on
  bool caught_up_ = false;
  int comparisons_ = 0;  // in a row in which no member was unknown
  std::string partner_;  // the address that was heard last; empty once it has been asked
  std::optional<Instant> asked_at_;
};

}  // namespace conclave::registry
