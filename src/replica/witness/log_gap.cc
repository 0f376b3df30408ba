#include "replica/witness/log_gap.h"

#include <fmt/format.h>

#include "base/log.h"
#include "base/server_number.h"

namespace conclave::replica {
namespace {

constexpr Duration kGapValid = Duration::seconds(5);
constexpr Duration kGapLoggedEvery = Duration::seconds(20);

}  // namespace

void LogGap::noticed(ReplicaId replica, ReplicaId witness, Index upto, Instant now) {
  if (text_.empty()) logged_at_.reset();
  text_ = fmt::format(
      "replica {} lacks committed entries up to index {}, which witness {} no longer has: start a full replica that "
      "has these entries; if the disks of all such replicas are lost, see conclave recover",
      name_of(replica), upto.value, name_of(witness));
  noticed_at_ = now;
  if (logged_at_ && now - *logged_at_ < kGapLoggedEvery) return;
  logged_at_ = now;
  log::warning("replica", text_);
}

std::string LogGap::text(Instant now) const {
  return now - noticed_at_ <= kGapValid ? text_ : std::string();
}

}  // namespace conclave::replica
