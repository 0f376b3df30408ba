#include "consensus/raft/messages.h"

#include <array>
#include <utility>

#include "consensus/parts/log/positions.h"
#include "consensus/parts/message_codec.h"
#include "consensus/raft/engine.h"

namespace conclave::raft {
namespace {

using consensus::each;

struct Protocol {
  using Body = raft::Body;
  static constexpr uint8_t kVersion = raft::kVersion;
  static constexpr std::array<std::string_view, std::variant_size_v<Body>> kNames = {
      "RequestVote", "Vote", "Append", "Appended", "Conflict", "HigherTerm", "Committed", "TimeoutNow"};

  template <class F, class M>
  static void fields(F& f, M& m) {
    using T = std::remove_const_t<M>;
    if constexpr (std::is_same_v<T, RequestVote>)
      each(f, "ballot pre last_index last_ballot proof asked", m.ballot, m.pre, m.last_index, m.last_ballot, m.proof,
           m.asked);
    if constexpr (std::is_same_v<T, Vote>)
      each(f, "ballot pre granted term retry_after asked", m.ballot, m.pre, m.granted, m.term, m.retry_after, m.asked);
    if constexpr (std::is_same_v<T, Append>)
      each(f, "ballot prev_index prev_ballot committed last stamp", m.ballot, m.prev_index, m.prev_ballot, m.committed,
           m.last, m.stamp);
    if constexpr (std::is_same_v<T, Appended>)
      each(f, "ballot received durable stamp abstains", m.ballot, m.received, m.durable, m.stamp, m.abstains);
    if constexpr (std::is_same_v<T, Conflict>)
      each(f, "ballot prev_index hint_index hint_term stamp abstains", m.ballot, m.prev_index, m.hint_index,
           m.hint_term, m.stamp, m.abstains);
    if constexpr (std::is_same_v<T, HigherTerm>) each(f, "term", m.term);
    if constexpr (std::is_same_v<T, Committed>) each(f, "ballot committed", m.ballot, m.committed);
    if constexpr (std::is_same_v<T, TimeoutNow>) each(f, "ballot", m.ballot);
  }

  static bool can_exist(const Ballot& ballot) { return consensus::is_ballot(ballot); }

  static const char* fault(const RequestVote& m) {
    if (!consensus::is_position(m.last_index, m.last_ballot))
      return "the candidate's last log entry has an invalid index or term";
    return !m.proof || can_exist(m.proof) ? "" : "invalid proof ballot";
  }
  static const char* fault(const Vote& m) {
    return consensus::is_round(m.term) ? "" : "the term number in the message is out of range";
  }
  static const char* fault(const Append& m) {
    if (!consensus::is_position(m.prev_index, m.prev_ballot))
      return "the replication message gives an invalid index or term for the preceding log entry";
    const auto not_later = [&](Index, const Ballot& ballot) { return ballot.round <= m.ballot.round; };
    const char* const what = consensus::fault_of(m.entries, m.prev_index, m.prev_ballot, not_later);
    return *what || m.last >= m.prev_index + m.entries.size()
               ? what
               : "the message has log entries beyond the end of the leader's log";
  }
  static const char* fault(const Appended& m) {
    return m.durable > m.received ? "the follower claims to have synced more log entries to disk than it has received"
                                  : "";
  }
  static const char* fault(const Conflict& m) {
    return consensus::fault_of_hint(m.prev_index, m.hint_index, m.hint_term);
  }
  static const char* fault(const HigherTerm& m) {
    return consensus::is_round(m.term) ? "" : "the term number in the message is out of range";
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

}  // namespace conclave::raft
