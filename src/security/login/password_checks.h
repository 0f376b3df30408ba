// Checks users and passwords. That takes a slow hash (security/login/accounts.h), so it is done on another thread, one
// at a time. Loop thread only.
//
// Logins wait in one queue for each subscriber (env/subscriber.h), and the queues take turns. Only wrong passwords
// count against the limit of security/login/guess_limit.h, and after each the worker pauses for as long as the hash
// took. An accepted password is remembered, so it needs no further hash while this process runs and the user keeps it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/alive.h"
#include "base/bytes.h"
#include "env/clock.h"
#include "env/entropy.h"
#include "env/executor.h"
#include "security/login/accounts.h"
#include "security/login/guess_limit.h"

namespace conclave::login {

// Which users there are, as of now; null: none, since no file names them.
using AccountsNow = std::function<std::shared_ptr<const Accounts>()>;

class PasswordChecks {
 public:
  static constexpr size_t kGuessesMax = GuessLimit::kPerUserMax;
  static constexpr Duration kGuessesWithin = GuessLimit::kWithin;
  // A waiting login counts as its user and password, and kLoginBytes. The second half of the room is reserved for
  // subscribers whose queue stays within kShortQueueBytes.
  static constexpr size_t kLoginBytes = 512;
  static constexpr size_t kWaitingBytesMax = 16 << 20;
  static constexpr size_t kShortQueueBytes = 8 << 10;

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

  // `done` is called once, maybe from inside, but not if the asker was forgotten before its turn came. Askers are
  // numbered in the order in which they arrive.
  void check(uint64_t asker, Claim claim, std::shared_ptr<const Accounts> accounts, Done done);
  void forget(uint64_t asker);

  // For a caller that also checks passwords of another kind, so that all count against one limit.
  GuessLimit& guesses() { return guesses_; }
  // Returns a keyed hash of an attempted password. `mark` changes with the user's real password, so that an attempt
  // that was wrong before the change is not a repeat after it.
  uint32_t fingerprint_of(BytesView password, BytesView mark);

 private:
  static constexpr size_t kRegularsMax = 100'000;
  static constexpr uint32_t kRefusalsOfRegularMax = 100;

  struct Waiting {
    Claim claim;
    std::shared_ptr<const Accounts> accounts;
    Done done;
    uint32_t fingerprint = 0;
    bool counted = false;  // it is known to be wrong, and waits only so that every refusal takes as long

    size_t bytes() const { return kLoginBytes + claim.user.size() + claim.password.size(); }
  };
  struct Queue {
    std::map<uint64_t, Waiting> logins;  // by asker
    size_t bytes = 0;
  };
  struct Known {
    std::string mark;  // Accounts::mark_of when the password was accepted
    Bytes trace;
  };

  // Decides what needs no hash; nothing: it has to be hashed. Counts a password that differs from the known one.
  std::optional<Verdict> screen(Waiting* one);
  bool has_room(const Waiting& one) const;
  Waiting take(uint64_t asker);
  uint64_t next_asker();
  void move_ahead(const Claim& verified);
  void start();
  void decided(Waiting one, Verdict verdict, Duration took);
  void note_good(const Waiting& one);
  // What is kept of a good password.
  Bytes trace_of(BytesView password);

  const env::Clock& clock_;
  env::Executor& executor_;
  env::Entropy& entropy_;
  env::Worker* const worker_;
  std::map<std::string, Queue> queues_;         // by subscriber; none is empty
  std::map<uint64_t, std::string> waiting_at_;  // the subscriber of each waiting asker
  std::set<uint64_t> verified_;                 // waiting askers who need no hash any more, and go first
  size_t waiting_bytes_ = 0;
  std::string last_served_;  // subscriber
  bool working_ = false;     // or resting
  GuessLimit guesses_;
  std::map<std::string, Known, std::less<>> known_;  // by user
  // Hashes of the pairs of user and subscriber that have logged in. Only these may use a known password while the limit
  // is reached: for anybody else that would be a way to guess without a limit. Each refused attempt tells that its
  // password was wrong, so a pair has only so many left until it logs in below the limit again.
  std::map<uint64_t, uint32_t> regulars_;
  Bytes key_;  // empty: not needed yet
  env::TimerId rest_ = 0;
  Alive alive_;
};

}  // namespace conclave::login
