// The messages of Zab and the codec of their headers; entries travel beside the header in Message::entries.
// docs/internals/protocols/zab.md has the table, and the names that the paper and ZooKeeper have for them. Pure.
//
// A Ballot is an epoch and the leader that it has, or would have: so the ballot of an entry is unique to its epoch
// (with the index it is the zxid), and that of a message says who speaks. decode() checks form and meaning, so that
// handlers may trust what they get.
#pragma once

#include <variant>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "consensus/api/message.h"
#include "consensus/parts/stamp.h"

namespace conclave::zab {

using consensus::Ballot;
using consensus::Entry;
using consensus::Message;
using consensus::Stamp;

inline constexpr uint8_t kVersion = 1;

// How new a history is: the last epoch with whose leader it was in step, then its last entry.
struct Age {
  uint64_t current = 0;
  Index last_index;
  Ballot last_ballot;
  friend bool operator==(const Age&, const Age&) = default;
};

// --- election: changes nothing

// "I look for a leader, and vote for myself with this history."
struct Notification {
  Ballot ballot;  // the sender, in the epoch that it would begin
  Age history;
  Instant asked{INT64_MIN / 2};  // on the sender's clock
};
// "So do I", by one who looks for a leader too or would have this one; or why not.
struct Vote {
  Ballot ballot;  // that was asked for
  bool granted = false;
  uint64_t accepted = 0;         // the voter's epoch
  Duration retry_after{};        // refused: how long the voter is bound to a leader that lives
  Instant asked{INT64_MIN / 2};  // of the notification
};

// --- discovery

// "Accept this epoch, and nothing of an earlier one any more."
struct NewEpoch {
  Ballot ballot;
  Age history;   // of the leader to be: who has a newer one refuses
  Ballot proof;  // transfer of the lead: the leader that gave its lease up for this; zero otherwise
};
struct EpochAccepted {
  Ballot ballot;  // that was asked for
  bool granted = false;
  uint64_t accepted = 0;  // the sender's epoch
};

// --- synchronisation and broadcast

// What follows the entry at prev_index. Without entries it is the heartbeat.
struct Proposals {
  Ballot ballot;
  Index prev_index;
  Ballot prev_ballot;
  Index history;  // the last entry of the history with which this epoch began: who has all up to there is in step
  Index committed;
  Index last;  // of the leader's log when this was sent
  Stamp stamp;
  std::vector<Entry> entries;
};
// "My log is yours up to `received`, and on my disk up to `durable`."
struct Ack {
  Ballot ballot;
  Index received;
  Index durable;
  bool in_step = false;  // it is on my disk that I have the history of this epoch
  Stamp stamp;
  bool abstains = false;  // it may be sent entries and counts for nothing (Memberships::abstains)
};
// "I do not have your entry at prev_index." The hint is the follower's last entry at or below it whose epoch is not
// above that of prev_ballot: no later one of the follower's can be in the leader's log below prev_index.
struct Mismatch {
  Ballot ballot;
  Index prev_index;
  Index hint_index;
  uint64_t hint_epoch = 0;
  Stamp stamp;
  bool abstains = false;
};
// Everything up to `committed` is, of what the follower has as the leader does. No answer is wanted.
struct Commit {
  Ballot ballot;
  Index committed;
};

// "Your epoch is over": to whoever speaks for an older one.
struct HigherEpoch {
  uint64_t accepted = 0;
};
// "Begin an epoch now": the leader takes no proposals and has given its lease up.
struct LeadNow {
  Ballot ballot;
};

using Body =
    std::variant<Notification, Vote, NewEpoch, EpochAccepted, Proposals, Ack, Mismatch, Commit, HigherEpoch, LeadNow>;

// Message::type is the place of the alternative in Body plus 1: never reorder, only append.
Message encode(Body body);
// Error: invalid_argument, with the type and what was wrong.
Result<Body> decode(Message message);

}  // namespace conclave::zab
