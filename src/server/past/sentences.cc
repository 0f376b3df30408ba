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
  std::string out =
      fmt::format("Replica {} became the master, under ballot {}. {}", name_of(change.to), change.ballot, change.why);
  if (change.silent >= Duration{0}) out += fmt::format(" For {} nothing could be written.", time_text(change.silent));
  return out;
}

std::string sentence(const SessionEnding& ending) {
  if (!ending.expired) return "Its client closed it.";
  const std::string timeout = time_text(Duration::millis(ending.was.timeout_ms));
  if (ending.was.owner == ReplicaId()) {
    return fmt::format(
        "It expired after its timeout of {}, or the master changed while its client was closing it. It had so many "
        "nodes or locks that it ended in several transactions.",
        timeout);
  }
  return fmt::format(
      "It expired: for {}, its time-out, the master heard of no sign of life of its client, which was connected to "
      "replica {} last.",
      timeout, name_of(ending.was.owner));
}

std::string sentence(const ConnectionEnding& ending, ReplicaId replica) {
  if (ending.why.empty()) {
    return fmt::format(
        "The connection of its client, {}, to replica {} was still open: the client stood still, or the network lost "
        "what it sent.",
        ending.client, name_of(replica));
  }
  return fmt::format("The connection of its client, {}, to replica {} was lost: {}.", ending.client, name_of(replica),
                     ending.why);
}

std::string sentence(const LockChange& change) {
  const std::string holder = name_of(change.holder);
  switch (change.what) {
    case LockChange::What::acquired:
      return fmt::format("Session {} acquired it.", holder);
    case LockChange::What::released:
      if (change.session_ended) return fmt::format("It was free: session {}, which held it, ended.", holder);
      return fmt::format("Session {} released it.", holder);
    case LockChange::What::lost:
      return fmt::format(
          "Session {} lost it, because the session expired. Nobody could acquire it for the lock-delay, {}.", holder,
          time_text(Duration::millis(change.delay_ms)));
    case LockChange::What::free_again:
      return "The lock-delay was over: others could acquire it.";
    case LockChange::What::removed:
      if (change.session_ended) {
        return fmt::format("Session {} ended, and the node went with it, since it was ephemeral.", holder);
      }
      return fmt::format("Session {} lost it, because {} deleted the node.", holder,
                         change.by == SessionId() ? "the cell" : "session " + name_of(change.by));
  }
  return {};
}

}  // namespace conclave::server
