#include "security/login/guess_limit.h"

#include <algorithm>

#include "base/checksum.h"

namespace conclave::login {

GuessLimit::Attempt GuessLimit::attempt_after(const std::vector<Attempt>& earlier, std::string_view user,
                                              uint32_t fingerprint) {
  const uint64_t user_hash = xxh3_64(user);
  const auto is_same = [&](const Attempt& one) { return one.user_hash == user_hash && one.fingerprint == fingerprint; };
  return {.user_hash = user_hash, .fingerprint = fingerprint, .is_repeat = std::ranges::any_of(earlier, is_same)};
}

bool GuessLimit::allows(std::string_view subscriber, std::string_view user, uint32_t fingerprint, Instant now) const {
  if (is_over(now)) return true;
  const auto found = wrong_.find(subscriber);
  if (found == wrong_.end()) return wrong_.size() < kSubscribersMax;
  const Attempt attempt = attempt_after(found->second, user, fingerprint);
  size_t in_all = 0, for_user = 0;
  for (const Attempt& earlier : found->second) {
    if (earlier.is_repeat && !attempt.is_repeat) continue;
    ++in_all;
    if (earlier.user_hash == attempt.user_hash) ++for_user;
  }
  return in_all < kPerSubscriberMax && for_user < kPerUserMax;
}

void GuessLimit::note_wrong(std::string_view subscriber, std::string_view user, uint32_t fingerprint, Instant now) {
  if (is_over(now)) {
    wrong_.clear();
    since_ = now;
  }
  if (!allows(subscriber, user, fingerprint, now)) return;
  std::vector<Attempt>& attempts = wrong_[std::string(subscriber)];
  attempts.push_back(attempt_after(attempts, user, fingerprint));
}

}  // namespace conclave::login
