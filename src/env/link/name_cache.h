// Keeps a slow or failing resolver from blocking connections. The real network and the simulator run the same code.
// Loop thread only.
//
//   1  Each request looks the name up again, but shares a look-up that is already running.
//   2  A result is remembered even if every caller has timed out meanwhile, so that their next attempt succeeds.
//   3  If a name has remembered addresses, they are used when the look-up takes longer than kWait, or fails.
//   4  The answer that a name does not exist ends that, except for callers who verify whom they reach.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "base/alive.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/executor.h"

namespace conclave::env {

class NameCache {
 public:
  using Hosts = std::vector<std::string>;  // literal addresses, in the order in which to try them
  using Done = std::move_only_function<void(Result<Hosts>)>;
  // It calls `done` once, in a later task. The error not_found means that the name does not exist.
  using LookUp = std::function<void(const std::string& name, Done done)>;
  enum class IfUnknown : uint8_t { fail, use_remembered };

  static constexpr Duration kWait = Duration::millis(100);
  static constexpr size_t kNamesMax = 1024;

  NameCache(const Clock& clock, Executor& executor, LookUp look_up)
      : clock_(clock), executor_(executor), look_up_(std::move(look_up)) {}

  // Calls `done` once, in a later task. There is no timeout other than the resolver's.
  void resolve(const std::string& name, IfUnknown if_unknown, Done done);
  // Describes the last look-up if it failed or took more than a second. Otherwise it returns an empty string.
  std::string trouble_with(const std::string& name) const;

 private:
  struct Waiter {
    IfUnknown if_unknown;
    Done done;
  };
  struct Name {
    Hosts hosts;  // of the last look-up that succeeded
    bool is_unknown = false;
    bool is_running = false;
    Instant began;
    std::string trouble;
    std::vector<Waiter> waiters;

    bool can_answer(const Waiter& waiter) const {
      return !hosts.empty() && (!is_unknown || waiter.if_unknown == IfUnknown::use_remembered);
    }
  };

  void answer_from_memory(const std::string& name);
  void on_result(const std::string& name, const Result<Hosts>& result);

  const Clock& clock_;
  Executor& executor_;
  const LookUp look_up_;
  std::map<std::string, Name> names_;
  Alive alive_;
};

}  // namespace conclave::env
