#include "server/memory/refusals.h"

#include "base/log.h"

namespace conclave::server {

void WriteRefusals::note(std::string_view tenant) {
  constexpr Duration kLogEvery = Duration::seconds(10);
  Count& count = counts_[std::string(tenant)];
  ++count.refused;
  const Instant now = clock_.now();
  if (tenant.empty()) full_at_ = now;
  if (count.logged && now - *count.logged < kLogEvery) return;
  count.logged = now;
  if (tenant.empty()) {
    log::error(
        "memory", "refused a write: the tree has reached its memory limit",
        {{"refused", count.refused},
         {"help", "run conclave doctor: it says whether to delete data, compact the etcd history or add memory"}});
  } else {
    log::warning("tenants", "refused a write: the tenant has reached its storage limit (bytes)",
                 {{"tenant", tenant}, {"refused", count.refused}});
  }
}

uint64_t WriteRefusals::count(std::string_view tenant) const {
  const auto found = counts_.find(tenant);
  return found == counts_.end() ? 0 : found->second.refused;
}

}  // namespace conclave::server
