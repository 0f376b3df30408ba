#include "consensus/zab/messages.h"

#include <array>
#include <utility>

#include "consensus/parts/log/positions.h"
#include "consensus/parts/message_codec.h"
#include "consensus/zab/engine.h"

namespace conclave::zab {
namespace {

using consensus::each;

struct Protocol {
  using Body = zab::Body;
  static constexpr uint8_t kVersion = zab::kVersion;
  static constexpr std::array<std::string_view, std::variant_size_v<Body>> kNames = {
      "Notification", "Vote",     "NewEpoch", "EpochAccepted", "Proposals",
      "Ack",          "Mismatch", "Commit",   "HigherEpoch",   "LeadNow"};

  template <class F, class M>
  static void fields(F& f, M& m) {
    using T = std::remove_const_t<M>;
    if constexpr (std::is_same_v<T, Notification>)
      each(f, "ballot current last_index last_ballot asked", m.ballot, m.history.current, m.history.last_index,
           m.history.last_ballot, m.asked);
    if constexpr (std::is_same_v<T, Vote>)
      each(f, "ballot granted accepted retry_after asked", m.ballot, m.granted, m.accepted, m.retry_after, m.asked);
    if constexpr (std::is_same_v<T, NewEpoch>)
      each(f, "ballot current last_index last_ballot proof", m.ballot, m.history.current, m.history.last_index,
           m.history.last_ballot, m.proof);
    if constexpr (std::is_same_v<T, EpochAccepted>) each(f, "ballot granted accepted", m.ballot, m.granted, m.accepted);
    if constexpr (std::is_same_v<T, Proposals>)
      each(f, "ballot prev_index prev_ballot history committed last stamp", m.ballot, m.prev_index, m.prev_ballot,
           m.history, m.committed, m.last, m.stamp);
    if constexpr (std::is_same_v<T, Ack>)
      each(f, "ballot received durable in_step stamp abstains", m.ballot, m.received, m.durable, m.in_step, m.stamp,
           m.abstains);
    if constexpr (std::is_same_v<T, Mismatch>)
      each(f, "ballot prev_index hint_index hint_epoch stamp abstains", m.ballot, m.prev_index, m.hint_index,
           m.hint_epoch, m.stamp, m.abstains);
    if constexpr (std::is_same_v<T, Commit>) each(f, "ballot committed", m.ballot, m.committed);
    if constexpr (std::is_same_v<T, HigherEpoch>) each(f, "accepted", m.accepted);
    if constexpr (std::is_same_v<T, LeadNow>) each(f, "ballot", m.ballot);
  }

  static bool can_exist(const Ballot& ballot) { return consensus::is_ballot(ballot); }

  static const char* fault(const Age& history, const Ballot& ballot) {
    if (!consensus::is_position(history.last_index, history.last_ballot))
      return "the candidate's last log entry has an invalid index or term";
    if (history.current < history.last_ballot.round || history.current >= ballot.round) {
      return "the candidate reported an invalid current epoch for its log";
    }
    return "";
  }
  static const char* fault(const Notification& m) { return fault(m.history, m.ballot); }
  static const char* fault(const Vote& m) {
    return consensus::is_round(m.accepted) ? "" : "the epoch number in the message is out of range";
  }
  static const char* fault(const NewEpoch& m) {
    return !m.proof || can_exist(m.proof) ? fault(m.history, m.ballot) : "invalid proof ballot";
  }
  static const char* fault(const EpochAccepted& m) {
    return consensus::is_round(m.accepted) ? "" : "the epoch number in the message is out of range";
  }
  static const char* fault(const Proposals& m) {
    // What the leader began with is of earlier epochs, all behind it its own.
    const auto of_its_epoch = [&](Index index, const Ballot& ballot) {
      return index > m.history ? ballot == m.ballot : ballot.round < m.ballot.round;
    };
    if (!consensus::is_position(m.prev_index, m.prev_ballot) || !of_its_epoch(m.prev_index, m.prev_ballot)) {
      return "the replication message gives an invalid index or term for the preceding log entry";
    }
    const char* const what = consensus::fault_of(m.entries, m.prev_index, m.prev_ballot, of_its_epoch);
    const Index upto = std::max(m.prev_index + m.entries.size(), m.history);
    return *what || m.last >= upto ? what : "the message has log entries beyond the end of the leader's log";
  }
  static const char* fault(const Ack& m) {
    return m.durable > m.received ? "the follower claims to have synced more log entries to disk than it has received"
                                  : "";
  }
  static const char* fault(const Mismatch& m) {
    return consensus::fault_of_hint(m.prev_index, m.hint_index, m.hint_epoch);
  }
  static const char* fault(const HigherEpoch& m) {
    return consensus::is_round(m.accepted) ? "" : "the epoch number in the message is out of range";
  }
  static const char* fault(const auto&) { return ""; }
};
using Codec = consensus::MessageCodec<Protocol>;

}  // namespace

std::string_view type_name(uint8_t type) {
  return Codec::name(type);
}

std::string describe(const Message& message) {
  return Codec::describe(message);
}

Message encode(Body body) {
  return Codec::encode(std::move(body));
}

Result<Body> decode(Message message) {
  return Codec::decode(std::move(message));
}

}  // namespace conclave::zab
