// Checks users and passwords. That takes a slow hash (login/accounts.h), so it is done on another thread, one at a
// time. Loop thread only.
//
// The cost of wrong passwords is limited: a subscriber has a limited number of guesses a minute, the queue is limited,
// and after a wrong password the worker pauses for as long as the hash took. An accepted password is remembered, so it
// needs no further hash while this process runs and the user keeps it.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/alive.h"
#include "base/bytes.h"
#include "env/clock.h"
#include "env/entropy.h"
#include "env/executor.h"
#include "login/accounts.h"

namespace conclave::login {

// Which users there are, as of now; null: none, since no file names them.
using AccountsNow = std::function<std::shared_ptr<const Accounts>()>;

class PasswordChecks {
 public:
  static constexpr size_t kGuessesMax = 10;  // of one subscriber (env/subscriber.h), in ...
  static constexpr Duration kGuessesWithin = Duration::seconds(60);
  static constexpr size_t kWaitingMax = 100;
  static constexpr size_t kAddressesMax = 10'000;  // that are remembered for their guesses

  enum class Verdict {
    good,
    wrong,  // there is no such user, or the password is another one
    later,  // not looked at: too many came before
  };
  using Done = std::move_only_function<void(Verdict)>;
  struct Claim {
    std::string user;
    Bytes password;
    std::string address;  // whence it comes
  };

  // `worker` may be null while `accounts` gives none.
  PasswordChecks(const env::Clock& clock, env::Executor& executor, env::Entropy& entropy, env::Worker* worker);
  ~PasswordChecks();

  // `done` is called once, maybe from inside, but not if the asker was forgotten before its turn came.
  void check(uint64_t asker, Claim claim, std::shared_ptr<const Accounts> accounts, Done done);
  void forget(uint64_t asker);

 private:
  struct Waiting {
    uint64_t asker = 0;
    Claim claim;
    std::shared_ptr<const Accounts> accounts;
    Done done;
  };
  struct Guesses {
    size_t count = 0;  // that were wrong, or are not decided yet
    Instant since{0};
  };

  void start();
  void decided(Waiting one, bool good, Duration took);
  // What is kept of a good password. It changes with the user's hash.
  Bytes trace_of(const Claim& claim, const Accounts& accounts);
  bool is_known(const Claim& claim, const Accounts& accounts);
  bool may_guess(const std::string& address);
  void take_back_guess(const std::string& address);

  const env::Clock& clock_;
  env::Executor& executor_;
  env::Entropy& entropy_;
  env::Worker* const worker_;
  std::deque<Waiting> waiting_;
  bool working_ = false;                                 // or resting
  std::map<std::string, Guesses, std::less<>> guesses_;  // by subscriber
  std::map<std::string, Bytes, std::less<>> known_;      // by user
  Bytes key_;                                            // empty: not needed yet
  env::TimerId rest_ = 0;
  Alive alive_;
};

}  // namespace conclave::login
