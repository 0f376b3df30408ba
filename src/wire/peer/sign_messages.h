// Signs of life of clients on their way to the master.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"

namespace conclave::wire::peer {

// Sessions whose clients gave a sign of life at the sender since the last report that was acknowledged.
struct Touches {
  static constexpr uint8_t kType = 3;
  uint64_t number = 0;  // of the report, increasing
  std::vector<SessionId> sessions;
};

// The master's acknowledgement of report `number`.
struct TouchesHeard {
  static constexpr uint8_t kType = 7;
  uint64_t number = 0;
};

// The following messages go only to peers with env::kRenewsUrgently.

// It acknowledges report `number`, except for the sessions that have ended or belong to another replica.
struct TouchesPartlyHeard {
  static constexpr uint8_t kType = 80;
  uint64_t number = 0;
  std::vector<SessionId> ignored;
};

// Asks the master to renew these etcd leases, ahead of the requests that are waiting.
struct Renewals {
  static constexpr uint8_t kType = 81;
  uint64_t number = 0;
  std::vector<int64_t> leases;
};

// It has the TTL of each lease of the Renewals with that number, or 0 for a lease that was not renewed.
struct Renewed {
  static constexpr uint8_t kType = 82;
  uint64_t number = 0;
  std::vector<int64_t> ttl_seconds;
};

using SignMessage = std::variant<Touches, TouchesHeard, TouchesPartlyHeard, Renewals, Renewed>;

Bytes encode(const SignMessage& message);
// Errors: unsupported (version), corrupt (anything else that is not a whole message of the channel).
Result<SignMessage> decode_sign_message(BytesView frame);

}  // namespace conclave::wire::peer
