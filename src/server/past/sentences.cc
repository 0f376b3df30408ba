#include "server/past/sentences.h"

#include <fmt/format.h>

#include "base/server_number.h"

namespace conclave::server {

std::string name_of(SessionId session) {
  return fmt::format("0x{:x}", static_cast<uint64_t>(session.value));
}

std::string time_text(Duration time) {
  if (time < Duration::seconds(1)) return fmt::format("{} ms", time.ms());
  const int64_t tenths = (time.ms() + 50) / 100;
  return tenths % 10 == 0 ? fmt::format("{} s", tenths / 10) : fmt::format("{}.{} s", tenths / 10, tenths % 10);
}

std::string sentence(const MasterChange& change) {
  const std::string out = fmt::format("Replica {} became the master, with ballot (election term) {}. {}",
                                      name_of(change.to), change.ballot, change.why);
  return out + outage_text(change);
}

std::string outage_text(const MasterChange& change) {
  return change.silent < Duration{0} ? "" : fmt::format(" Writes were unavailable for {}.", time_text(change.silent));
}

std::string sentence(const LeaseExpiry& expiry) {
  return fmt::format("The etcd lease expired, because no client renewed it within its TTL. {}",
                     expiry.keys == 0   ? "It had no keys."
                     : expiry.keys == 1 ? "Its key was deleted."
                                        : fmt::format("Its {} keys were deleted.", expiry.keys));
}

std::string sentence(const SessionEnding& ending) {
  if (!ending.expired) return "The client closed the session.";
  const std::string timeout = time_text(Duration::millis(ending.was.timeout_ms));
  if (ending.was.owner == ReplicaId()) {
    return fmt::format(
        "The session either expired (timeout {}) or was being closed by its client during a master failover. The "
        "session had so many ephemeral nodes or locks that releasing them took several transactions.",
        timeout);
  }
  return fmt::format(
      "The session expired: no heartbeat for {}, its timeout. The client was last connected to replica {}.", timeout,
      name_of(ending.was.owner));
}

std::string sentence(const ConnectionEnding& ending, ReplicaId replica) {
  if (ending.why.empty()) {
    return fmt::format(
        "The connection from client {} to replica {} was still open: the client was paused or hung, or the network "
        "dropped its packets.",
        ending.client, name_of(replica));
  }
  return fmt::format("The connection from client {} to replica {} was lost: {}.", ending.client, name_of(replica),
                     ending.why);
}

std::string sentence(const LockChange& change) {
  const std::string holder = name_of(change.holder);
  switch (change.what) {
    case LockChange::What::acquired:
      return fmt::format("Session {} acquired the lock.", holder);
    case LockChange::What::released:
      if (change.session_ended)
        return fmt::format("The lock was released because its holder, session {}, ended.", holder);
      return fmt::format("Session {} released the lock.", holder);
    case LockChange::What::lost:
      return fmt::format(
          "Session {} lost the lock because the session expired. No client could acquire the lock during the "
          "lock-delay of {}.",
          holder, time_text(Duration::millis(change.delay_ms)));
    case LockChange::What::free_again:
      return "The lock-delay ended, and the lock became available.";
    case LockChange::What::removed:
      if (change.session_ended) {
        return fmt::format("Session {} ended, and the lock's ephemeral node was deleted.", holder);
      }
      return fmt::format("Session {} lost the lock because {} deleted the lock's node.", holder,
                         change.by == SessionId() ? "the cell" : "session " + name_of(change.by));
  }
  return {};
}

}  // namespace conclave::server
