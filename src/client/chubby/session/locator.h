// Where the master may be (CH-14, CH-15): which replica to ask next, and how long to wait before. Pure; seeded, so that
// many clients spread over the cell.
//
// Invariants:
//   M1  Configured addresses are never dropped. Learned ones may be unreachable behind NAT or a load balancer, so when
//       one of them times out, a configured address is next. If no learned one has ever answered, the client then stays
//       with the configured ones for some rounds, unless they time out repeatedly, and asks them to forward it.
//   M2  A learned address never leads to another cell. A configured one does only if no member of the known cell has
//       answered for two rounds, as after a restore.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "base/random.h"
#include "base/time.h"
#include "client/chubby/options.h"
#include "client/chubby/session/convert.h"
#include "env/network.h"

namespace conclave::chubby {

class Locator {
 public:
  static constexpr size_t kLearnedMax = 64;

  // REQUIRES: replicas is not empty. `members` is as in Options.
  Locator(std::vector<env::Address> replicas, uint64_t seed, std::shared_ptr<KnownMembers> members = nullptr);

  // The replica to ask next: the one that was named last, otherwise all in turn. Members that were learned through a
  // proxy are used only with `may_bypass_proxy`.
  env::Address next(bool may_bypass_proxy = false);
  // Before next(): none on the way to one that was named and within a round of all replicas, then a growing, random
  // pause.
  Duration pause();

  // The replica asked last named another one. Chains longer than the cell is large lead nowhere: the rotation goes on.
  void named(env::Address master);
  // The master asked last should be asked again: it is one still, in another epoch.
  void again() { named(last_); }
  void succeeded();
  // The replica asked last did not answer in time. The others are asked first from now on.
  void timed_out();
  // The replica asked last sent the client elsewhere.
  void redirected(const wire::Elsewhere& message);
  // Replaces the learned members with the master's list.
  void learn(const wire::Members& members);

  // Returns whether the replica asked last belongs to the known cell, given the identity that it has reported.
  bool is_of_cell(uint64_t cell_uid) const;
  uint64_t cell_uid() const { return members_->cell_uid; }
  const env::Address& last() const { return last_; }
  bool is_configured(const env::Address& address) const;
  // The members have other addresses than the configured ones, and none of those has ever answered.
  bool may_be_behind_balancer() const;
  // Whether the replica asked last should forward the client, which first tries the master's own address.
  bool wants_forwarding() const {
    return asks_again_ || (may_be_behind_balancer() && is_configured(last_) && has_tried_direct_);
  }

 private:
  void update_order(bool may_bypass_proxy);
  void prefer_configured();
  void note_answer();
  void add_members(const wire::Members& members);

  const std::vector<env::Address> configured_;
  const std::shared_ptr<KnownMembers> members_;
  std::vector<env::Address> order_;  // of configured and learned addresses
  Random random_;
  env::Address last_;
  std::optional<env::Address> hint_;
  std::vector<env::Address> unreached_;               // Their last attempts got no answer.
  bool is_answered_ = true;                           // the last attempt
  bool will_ask_again_ = false, asks_again_ = false;  // for forwarding, at a replica that has named an unreached master
  bool is_vouched_for_ = false;                       // last_ is configured, or a member of the cell has named it
  bool reaches_members_ = false;                      // an address that is not configured has answered
  bool has_tried_direct_ = false;                     // or has had a lease, which leaves no time for that
  size_t configured_only_ = 0;  // attempts that are left until the other addresses are tried again
  size_t position_ = 0;
  size_t attempts_ = 0;    // of the rotation, since the last success
  size_t hops_ = 0;        // named ones, since the last attempt of the rotation
  size_t unanswered_ = 0;  // attempts of the rotation since a member of the cell last answered
};

}  // namespace conclave::chubby
