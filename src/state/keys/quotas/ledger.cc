#include "state/keys/quotas/ledger.h"

namespace conclave::keys {

std::string_view QuotaLedger::charge(const Quotas& quotas, const Growth& growth, uint64_t stamp, Budget& budget) {
  for (const auto& [account, bytes] : growth) {
    Balance& balance = balances_[account->name];
    if (bytes <= 0 || (balance.version == quotas.version() && bytes <= balance.room)) continue;
    size_t looked_at = 0;
    const auto stored = static_cast<int64_t>(Quotas::bytes_of(*account, keyspace_, &looked_at));
    budget.spend(looked_at * cost::kStep);
    balance.version = quotas.version();
    balance.room = static_cast<int64_t>(account->bytes_max) - stored - balance.proposed;
    if (bytes > balance.room) return account->name;
  }
  for (const auto& [account, bytes] : growth) {
    if (bytes <= 0) continue;
    Balance& balance = balances_[account->name];
    balance.room -= bytes;
    balance.proposed += bytes;
    charges_.push_back({stamp, &balance, bytes});
  }
  return {};
}

void QuotaLedger::drop_through(uint64_t stamp) {
  for (; !charges_.empty() && charges_.front().stamp <= stamp; charges_.pop_front()) {
    charges_.front().balance->proposed -= charges_.front().bytes;
  }
}

}  // namespace conclave::keys
