// What replicas tell each other to compare their states, and to replace one that is wrong. Only for peers with
// env::kComparesDigests.
#pragma once

#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"

namespace conclave::wire::peer {

// The digest of a replica's state after the entry at `index`.
struct DigestMark {
  Index index;
  uint64_t digest = 0;
  friend bool operator==(const DigestMark&, const DigestMark&) = default;
};

// Sent to all peers at an interval. Without marks: the sender does not vouch for its state.
struct DigestReport {
  static constexpr uint8_t kType = 112;
  static constexpr size_t kMarksMax = 128;
  std::vector<DigestMark> marks;  // by ascending index
};

// The sender's state is wrong: it asks for the offer of a snapshot that reaches at least this far.
struct StateWanted {
  static constexpr uint8_t kType = 113;
  Index at_least;
};

using DigestMessage = std::variant<DigestReport, StateWanted>;

Bytes encode(const DigestReport& message);
Bytes encode(const StateWanted& message);
// Errors: unsupported (version), corrupt (anything else that is not a whole message of the channel).
Result<DigestMessage> decode_digest_message(BytesView frame);

}  // namespace conclave::wire::peer
