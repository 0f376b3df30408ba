// Between full replicas and witnesses: what a witness may forget, where its log goes on if it is far behind, and which
// replica it cannot bring up to date.
#pragma once

#include <cstdint>
#include <variant>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "consensus/api/ballot.h"

namespace conclave::wire::peer {

// To a witness: after a restart the sender would know that the log is committed up to `index`.
struct CommittedOnDisk {
  static constexpr uint8_t kType = 128;
  Index index;
};

// To a witness, in place of a snapshot: its log is to begin behind this committed entry.
struct LogStart {
  static constexpr uint8_t kType = 129;
  Index index;
  consensus::Ballot ballot;  // of that entry
  Bytes membership;          // the payload of the one in force there; empty: the founding one
};

// From a witness: the receiver lacks committed entries up to `index`, which the witness does not have any more.
struct LogTooShort {
  static constexpr uint8_t kType = 130;
  Index index;
};

using WitnessMessage = std::variant<CommittedOnDisk, LogStart, LogTooShort>;

Bytes encode(const CommittedOnDisk& message);
Bytes encode(const LogStart& message);
Bytes encode(const LogTooShort& message);
// Errors: unsupported (version), corrupt (anything else that is not a whole message of the channel).
Result<WitnessMessage> decode_witness_message(BytesView frame);

}  // namespace conclave::wire::peer
