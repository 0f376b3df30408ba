// The sessions of all clients of an ensemble, at its leader: the server that each client is connected to, and when the
// session expires. Pure.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/time.h"
#include "services/ensemble/core/quorum/leader.h"

namespace conclave::ensemble {

class Sessions {
 public:
  // `more`: patience beyond the time-out of each session.
  explicit Sessions(Duration more) : more_(more) {}

  // `owner`: nothing, for one of an earlier leader: whoever is first to ask for it.
  void open(SessionId id, std::optional<LinkId> owner, int64_t timeout_ms, Instant now) {
    sessions_[id] = {.expires = expiry(timeout_ms, now), .owner = owner};
  }
  void close(SessionId id) { sessions_.erase(id); }

  // May requests of this session come from there? Whoever is first keeps it until it moves, also if that connection is
  // gone: its clients ask to move, and what others still send for them is older.
  bool owns(LinkId link, SessionId id) {
    const auto found = sessions_.find(id);
    if (found == sessions_.end()) return true;  // the leader's own requests, a new session, or one that is over
    if (!found->second.owner) found->second.owner = link;
    return found->second.owner == link;
  }
  // Its client is connected there now. False: there is no such session.
  bool move(SessionId id, LinkId link, int64_t timeout_ms, Instant now) {
    const auto found = sessions_.find(id);
    if (found == sessions_.end()) return false;
    found->second = {.expires = expiry(timeout_ms, now), .owner = link};
    return true;
  }
  std::optional<LinkId> owner(SessionId id) const {
    const auto found = sessions_.find(id);
    return found == sessions_.end() ? std::nullopt : found->second.owner;
  }
  void touch(SessionId id, int64_t timeout_ms, Instant now) {
    if (const auto found = sessions_.find(id); found != sessions_.end()) {
      found->second.expires = expiry(timeout_ms, now);
    }
  }
  std::vector<SessionId> expired(Instant now) const {
    std::vector<SessionId> ids;
    for (const auto& [id, session] : sessions_) {
      if (now > session.expires) ids.push_back(id);
    }
    return ids;
  }

 private:
  struct Session {
    Instant expires;
    std::optional<LinkId> owner;
  };
  Instant expiry(int64_t timeout_ms, Instant now) const { return now + Duration::millis(timeout_ms) + more_; }

  Duration more_;
  std::map<SessionId, Session> sessions_;
};

}  // namespace conclave::ensemble
