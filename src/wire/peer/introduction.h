// Introduces a replica to others whose membership does not list it, tells the master its rank, and shows
// peers which cell its data belongs to.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "base/bytes.h"
#include "base/codec/front_ends.h"
#include "base/crypto/cell_uid.h"
#include "base/ids.h"
#include "base/result.h"
#include "consensus/api/membership.h"

namespace conclave::wire::peer {

// The identity of the sender's disk, and what it knows of the founding of the cell (ADR 16).
struct Introduction {
  static constexpr uint8_t kType = 8;
  uint64_t call = 0;   // drawn by the sender for this connection
  uint64_t heard = 0;  // the receiver's call, as the sender heard it; 0: it has not
  consensus::DiskId disk;
  bool founded = false;  // the sender knows the cell. Otherwise it is to be answered
  // Sorted by id. The founders of the cell, if the sender knows them; otherwise the replicas with which it would found
  // one, as far as it has heard of them (disk 0: it has not).
  std::vector<consensus::Member> founders;
  // Of the sender. Others than the lock service's are for replicas with env::kKnowsFrontEnds alone.
  FrontEnds front_ends;
  bool witness = false;  // the sender is one
};

// The sender is fit to lead, and has this rank. Repeated as long as that holds, to a master with env::kHearsRanks.
struct Rank {
  static constexpr uint8_t kType = 16;
  uint32_t rank = 0;
};

// Which cell the sender's data belongs to, and how far the logs of both replicas have reached (ADR 26). It is part of
// the handshake, and is repeated as a frame to peers whose handshake had one.
struct Credentials {
  static constexpr uint8_t kType = 17;
  CellUid cell;
  uint64_t founders = 0;  // a hash of the founders' disks; 0: the sender does not know them
  consensus::DiskId disk;
  Index holds;                      // the sender's disk has the committed log up to here
  consensus::DiskId receiver_disk;  // the receiver's disk, as the sender last knew it
  Index receiver_held;              // that disk has had the committed log up to here
  uint64_t address = 0;             // a hash of the sender's configured peer address; 0: it has none, or a wildcard
  friend bool operator==(const Credentials&, const Credentials&) = default;
};

// The sender is fit to vote. Full replicas repeat it to the master while automatic repair is enabled.
struct Healthy {
  static constexpr uint8_t kType = 18;
  static constexpr size_t kZoneBytesMax = 63;
  std::string zone;
};

// The sender, a master, would replace this member, although other replicas hear it. It hands over instead, and the next
// master decides. It goes only to peers with env::kHearsSuspicions.
struct Suspicion {
  static constexpr uint8_t kType = 19;
  ReplicaId member;
};

using MemberMessage = std::variant<Introduction, Rank, Credentials, Healthy, Suspicion>;

Bytes encode(const Introduction& message);
Bytes encode(const Rank& message);
Bytes encode(const Credentials& message);
Bytes encode(const Healthy& message);
Bytes encode(const Suspicion& message);
// Errors: unsupported (version), corrupt (anything else that is not a whole message of the channel).
Result<MemberMessage> decode_member_message(BytesView frame);

}  // namespace conclave::wire::peer
