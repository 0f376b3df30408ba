// Local sessions: known to one replica only, never in the log (ZooKeeper's localSessionsEnabled, and every session made
// in read-only mode). They own no ephemeral nodes and die with the process. Loop thread only; no clock.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/time.h"
#include "base/work/budget.h"
#include "env/memory.h"

namespace conclave::frontend::zookeeper {

class LocalSessions {
 public:
  struct Session {
    Bytes password;  // 16 bytes
    int64_t timeout_ms = 0;
    Instant heard;
  };

  explicit LocalSessions(env::Memory& memory) : memory_(memory, env::Use::connections) {}

  void add(SessionId id, Bytes password, int64_t timeout_ms, Instant now) {
    sessions_[id] = Session{.password = std::move(password), .timeout_ms = timeout_ms, .heard = now};
    none_before_ = std::min(none_before_, now + Duration::millis(timeout_ms));
    account();
  }
  void touch(SessionId id, Instant now) {
    if (const auto found = sessions_.find(id); found != sessions_.end()) found->second.heard = now;
  }
  const Session* find(SessionId id) const {
    const auto found = sessions_.find(id);
    return found == sessions_.end() ? nullptr : &found->second;
  }
  void remove(SessionId id) {
    sessions_.erase(id);
    account();
  }
  // Removes the sessions not heard of for their timeout, and calls `expired(SessionId)` for each. Returns false if the
  // budget was not enough; the next call continues there.
  template <class Expired>
  bool expire(Instant now, Budget& budget, Expired expired) {
    if (!next_) {
      if (now <= none_before_) return true;
      none_before_ = Instant{INT64_MAX};
    }
    for (auto it = next_ ? sessions_.lower_bound(*next_) : sessions_.begin(); it != sessions_.end();) {
      const SessionId id = it->first;
      if (budget.is_spent()) return next_ = id, false;
      budget.spend(cost::kItem);
      const Instant deadline = it->second.heard + Duration::millis(it->second.timeout_ms);
      ++it;
      if (now > deadline) {
        budget.spend(cost::kUpdate);
        remove(id);
        expired(id);
      } else {
        none_before_ = std::min(none_before_, deadline);
      }
    }
    next_.reset();
    return true;
  }
  size_t size() const { return sessions_.size(); }

 private:
  void account() { memory_.set(sessions_.size() * 128); }

  env::Reservation memory_;
  std::optional<SessionId> next_;          // where expire() continues
  std::map<SessionId, Session> sessions_;  // ordered: expiry must not depend on hashing
  Instant none_before_{INT64_MAX};         // no session expires before; touching only moves deadlines away
};

}  // namespace conclave::frontend::zookeeper
