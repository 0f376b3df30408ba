#include "state/service/evaluate/growth.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"

namespace conclave::state {
namespace {

bool passes(int64_t bytes, uint64_t max) {
  return bytes > 0 && static_cast<uint64_t>(bytes) > max;
}

}  // namespace

void Growth::add(const Acl& acl) {
  if (!state_.acls.has(acl)) making_.bytes += static_cast<int64_t>(AclTable::memory_bytes_of(acl));
}

void Growth::add_to(const std::string& name, int64_t bytes) {
  auto share = std::ranges::find(making_.shares, name, &Share::name);
  if (share == making_.shares.end()) share = making_.shares.insert(share, {.name = name});
  share->bytes += bytes;
}

std::optional<std::string> Growth::limit_passed(uint64_t state_bytes_max) const {
  for (const Share& share : making_.shares) {
    const SubtreeMeter::Account* const account = state_.meter.find(share.name);
    if (share.bytes <= 0 || account == nullptr || account->limit.bytes_max == 0) continue;
    const auto proposed = proposed_shares_.find(share.name);
    const int64_t before =
        account->bytes_at(state_.last_zxid) + (proposed == proposed_shares_.end() ? 0 : proposed->second);
    if (passes(before + share.bytes, account->limit.bytes_max)) return share.name;
  }
  if (making_.bytes <= 0) return std::nullopt;
  const int64_t before = static_cast<int64_t>(state_.counted_bytes()) + proposed_bytes_;
  return passes(before + making_.bytes, state_bytes_max) ? std::optional(std::string()) : std::nullopt;
}

void Growth::commit(Zxid zxid) {
  if (making_.bytes == 0 && making_.shares.empty()) return;
  if (CONCLAVE_PLANT(proposed_growth_not_counted)) return rollback();
  proposed_bytes_ += making_.bytes;
  for (const Share& share : making_.shares) proposed_shares_[share.name] += share.bytes;
  making_.zxid = zxid;
  proposed_.push_back(std::exchange(making_, {}));
}

void Growth::drop_through(Zxid zxid) {
  for (; !proposed_.empty() && proposed_.front().zxid <= zxid; proposed_.pop_front()) {
    proposed_bytes_ -= proposed_.front().bytes;
    for (const Share& share : proposed_.front().shares) proposed_shares_[share.name] -= share.bytes;
  }
}

bool writes_data(const Transaction& txn) {
  return std::ranges::any_of(txn.facts, [](const FactBody& fact) {
    return std::holds_alternative<SetDataTxn>(fact) || std::holds_alternative<CreateTxn>(fact);
  });
}

}  // namespace conclave::state
