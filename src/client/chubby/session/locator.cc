#include "client/chubby/session/locator.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"

namespace conclave::chubby {
namespace {

constexpr int64_t kPauseFirstMs = 50;
constexpr int64_t kPauseMaxMs = 1'000;
constexpr size_t kConfiguredOnlyRounds = 5;  // Their pauses last about a second, which outlasts an election.
constexpr size_t kBalancerAttempts = 4;      // A balancer that has timed out may choose another replica next time.

bool lists(const std::vector<env::Address>& addresses, const env::Address& address) {
  return std::ranges::find(addresses, address) != addresses.end();
}

}  // namespace

Locator::Locator(std::vector<env::Address> replicas, uint64_t seed, std::shared_ptr<KnownMembers> members)
    : configured_(std::move(replicas)),
      members_(members != nullptr ? std::move(members) : std::make_shared<KnownMembers>()),
      order_(configured_),
      random_(seed) {
  CONCLAVE_ASSERT(!order_.empty());
  for (size_t i = order_.size() - 1; i > 0; --i) {
    std::swap(order_[i], order_[static_cast<size_t>(random_.below(i + 1))]);
  }
  update_order(/*may_bypass_proxy=*/false);
  if (std::erase(order_, members_->silent) > 0) order_.push_back(members_->silent);
}

bool Locator::is_configured(const env::Address& address) const {
  return lists(configured_, address);
}

bool Locator::may_be_behind_balancer() const {
  const auto is_other = [this](const env::Address& address) { return !is_configured(address); };
  return !reaches_members_ && !members_->relayed && std::ranges::any_of(members_->addresses, is_other);
}

env::Address Locator::next(bool may_bypass_proxy) {
  if (last_.port != 0 && !is_configured(last_)) has_tried_direct_ = true;
  if (!std::exchange(is_answered_, false) && !lists(unreached_, last_) && unreached_.size() < kLearnedMax)
    unreached_.push_back(last_);
  asks_again_ = std::exchange(will_ask_again_, false);
  if (hint_) {
    last_ = *std::exchange(hint_, std::nullopt);
    return last_;
  }
  update_order(may_bypass_proxy);
  hops_ = 0;
  ++attempts_;
  if (position_ >= order_.size()) position_ = 0;
  if (configured_only_ > 0 && (unanswered_ % kBalancerAttempts != kBalancerAttempts - 1 || !is_configured(last_))) {
    --configured_only_;
    while (!is_configured(order_[position_])) position_ = (position_ + 1) % order_.size();
  }
  ++unanswered_;
  last_ = order_[position_++];
  is_vouched_for_ = is_configured(last_);
  return last_;
}

void Locator::update_order(bool may_bypass_proxy) {
  const bool uses_members = (may_bypass_proxy || !members_->relayed) && !CONCLAVE_PLANT(members_not_learned);
  std::erase_if(order_, [&](const env::Address& address) {
    return !is_configured(address) && !(uses_members && lists(members_->addresses, address));
  });
  if (!uses_members) return;
  for (const env::Address& address : members_->addresses) {
    if (!lists(order_, address)) order_.push_back(address);
  }
}

Duration Locator::pause() {
  if (hint_ || attempts_ == 0 || attempts_ % order_.size() != 0) return Duration{};
  const size_t rounds = std::min<size_t>(attempts_ / order_.size(), 6);
  const int64_t most_ms = std::min(kPauseFirstMs << (rounds - 1), kPauseMaxMs);
  return Duration::millis(
      static_cast<int64_t>(random_.between(static_cast<uint64_t>(most_ms / 2), static_cast<uint64_t>(most_ms))));
}

void Locator::named(env::Address master) {
  if (hops_ >= order_.size()) return;
  ++hops_;
  hint_ = std::move(master);
}

void Locator::succeeded() {
  if (!asks_again_) unreached_.clear();
  has_tried_direct_ = true;
  attempts_ = 0;
  hops_ = 0;
  note_answer();
  prefer_configured();
  if (configured_only_ > 0) configured_only_ = kConfiguredOnlyRounds * order_.size();
}

void Locator::note_answer() {
  unanswered_ = 0;
  is_answered_ = true;
  std::erase(unreached_, last_);
  if (members_->silent == last_) members_->silent = {};
  if (is_configured(last_)) return;
  reaches_members_ = true;
  configured_only_ = 0;
}

void Locator::prefer_configured() {
  if (position_ >= order_.size() || !is_configured(order_[position_])) position_ = 0;
}

void Locator::timed_out() {
  if (!members_->relayed) update_order(/*may_bypass_proxy=*/false);
  if (is_configured(last_)) {
    members_->silent = last_;
  } else if (!reaches_members_ && members_->cell_uid != 0) {
    configured_only_ = kConfiguredOnlyRounds * order_.size();
  }
  if (hops_ > 0) return;  // The rotation continues, because the replica that named this one may be out of date.
  if (std::erase(order_, last_) > 0) order_.push_back(last_);
  if (!is_configured(last_)) {
    std::ranges::stable_partition(order_, [this](const env::Address& address) { return is_configured(address); });
  }
  position_ = 0;
}

// Earlier releases report no identity.
bool Locator::is_of_cell(uint64_t cell_uid) const {
  return cell_uid == 0 || members_->cell_uid == 0 ? is_vouched_for_ : cell_uid == members_->cell_uid;
}

void Locator::redirected(const wire::Elsewhere& message) {
  const uint64_t cell_uid = message.members().cell_uid();
  if (is_of_cell(cell_uid)) {
    is_vouched_for_ = true;
    note_answer();
    add_members(message.members());  // This replica may be behind, so its list removes nobody.
  } else if (cell_uid != 0) {
    if (!is_configured(last_) || unanswered_ <= 2 * order_.size()) return;
    *members_ = {};
    return again();
  }
  if (message.master_host().empty() || message.master_port() > UINT16_MAX) return;
  env::Address master{.host = message.master_host(), .port = static_cast<uint16_t>(message.master_port())};
  const bool can_forward = is_answered_ && !message.members().relayed() && !wants_forwarding();
  if (can_forward && lists(unreached_, master)) {
    will_ask_again_ = true;
    hint_ = last_;
  } else if (configured_only_ == 0 || is_configured(master)) {
    named(std::move(master));
  }
}

void Locator::learn(const wire::Members& members) {
  if (members.cell_uid() == 0) return;
  *members_ = {.silent = members_->silent};
  add_members(members);
}

void Locator::add_members(const wire::Members& members) {
  if (members.cell_uid() == 0) return;
  if (std::exchange(members_->cell_uid, members.cell_uid()) == 0) members_->relayed = members.relayed();
  std::vector<env::Address>& known = members_->addresses;
  for (const wire::Members::Address& member : members.addresses()) {
    env::Address address{.host = member.host(), .port = static_cast<uint16_t>(member.port())};
    if (member.host().empty() || member.port() > UINT16_MAX || lists(known, address)) continue;
    if (known.size() == kLearnedMax) known.erase(known.begin());
    known.push_back(std::move(address));
  }
}

}  // namespace conclave::chubby
