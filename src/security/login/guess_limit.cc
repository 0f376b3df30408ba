#include "security/login/guess_limit.h"

#include <algorithm>
#include <utility>

#include "base/checksum.h"

namespace conclave::login {

bool GuessLimit::allows(std::string_view subscriber, std::string_view user, Instant now) const {
  if (is_over(now)) return true;
  const auto found = wrong_.find(subscriber);
  if (found == wrong_.end()) return wrong_.size() < kSubscribersMax;
  const std::vector<uint64_t>& users = found->second;
  return users.size() < kPerSubscriberMax && std::cmp_less(std::ranges::count(users, xxh3_64(user)), kPerUserMax);
}

void GuessLimit::note_wrong(std::string_view subscriber, std::string_view user, Instant now) {
  if (is_over(now)) {
    wrong_.clear();
    since_ = now;
  }
  if (allows(subscriber, user, now)) wrong_[std::string(subscriber)].push_back(xxh3_64(user));
}

}  // namespace conclave::login
