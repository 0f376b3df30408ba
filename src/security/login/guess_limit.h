// Limits wrong passwords, for every front end that checks passwords. Pure.
//
// The limit applies to one user at one subscriber (env/subscriber.h), so that a misconfigured client does not lock out
// other users of its machine. A higher limit applies to all users of a subscriber together. Both start again each
// minute.
//
// A repeated password is one guess, so a client that retries an old password does not lock out those with the new one.
// Repeats still cost a hash, so they are refused once all attempts together have reached a limit.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/time.h"

namespace conclave::login {

class GuessLimit {
 public:
  static constexpr size_t kPerUserMax = 10;
  static constexpr size_t kPerSubscriberMax = 50;
  static constexpr Duration kWithin = Duration::seconds(60);
  // Once this many subscribers have sent wrong passwords, all others count as having reached the limit.
  static constexpr size_t kSubscribersMax = 10'000;

  // `fingerprint` identifies the password (PasswordChecks::fingerprint_of).
  bool allows(std::string_view subscriber, std::string_view user, uint32_t fingerprint, Instant now) const;
  void note_wrong(std::string_view subscriber, std::string_view user, uint32_t fingerprint, Instant now);

 private:
  struct Attempt {
    uint64_t user_hash;
    uint32_t fingerprint;
    bool is_repeat;
  };

  static Attempt attempt_after(const std::vector<Attempt>& earlier, std::string_view user, uint32_t fingerprint);
  bool is_over(Instant now) const { return wrong_.empty() || now - since_ >= kWithin; }

  // Each subscriber has fewer than twice kPerSubscriberMax failed attempts.
  std::map<std::string, std::vector<Attempt>, std::less<>> wrong_;
  Instant since_{0};
};

}  // namespace conclave::login
