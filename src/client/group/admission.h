// A member accepts a newcomer only after it has connected to the newcomer's address. A process that the members cannot
// reach would otherwise get the state, be admitted, be expelled at once, and start again. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <utility>

#include "base/alive.h"
#include "env/network.h"
#include "group/identity.h"

namespace conclave::group {

class Admission {
 public:
  using Checked = std::function<void(const Identity& newcomer, bool reachable)>;

  // The network outlives *this.
  Admission(env::Network& network, Duration timeout, Checked checked)
      : network_(network), timeout_(timeout), checked_(std::move(checked)) {}

  // Takes the place of an earlier check of the same newcomer.
  void check(const Identity& newcomer);
  void cancel(MemberId newcomer) { checks_.erase(newcomer); }

 private:
  env::Network& network_;
  const Duration timeout_;
  const Checked checked_;
  std::map<MemberId, Alive> checks_;
};

}  // namespace conclave::group
