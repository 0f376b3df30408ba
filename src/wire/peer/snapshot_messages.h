// Snapshot transfer: the sender offers, the receiver pulls by offset and can so resume anywhere.
#pragma once

#include <cstdint>
#include <variant>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "consensus/api/ballot.h"

namespace conclave::wire::peer {

struct SnapshotOffer {
  static constexpr uint8_t kType = 4;
  CellId cell;
  Index index;
  consensus::Ballot ballot;
  Zxid zxid;
  int64_t taken_ms = 0;
  uint64_t size = 0;
};

constexpr uint64_t kSnapshotChunkBytesMax = 1 << 20;

// Asks for a chunk of the maximum size.
struct SnapshotPull {
  static constexpr uint8_t kType = 5;
  Index index;
  uint64_t offset = 0;
};

struct SnapshotChunk {
  static constexpr uint8_t kType = 6;
  Index index;
  uint64_t offset = 0;
  Bytes bytes;
};

// Asks for a chunk of this size. It and the next message go only to a peer with env::kPullsRanges.
struct SnapshotRange {
  static constexpr uint8_t kType = 48;
  Index index;
  uint64_t offset = 0;
  uint64_t size = 0;
};

// Answers an offer: the sender is making progress with downloading, verifying or loading this snapshot.
struct SnapshotBusy {
  static constexpr uint8_t kType = 49;
  Index index;
};

using SnapshotMessage = std::variant<SnapshotOffer, SnapshotPull, SnapshotChunk, SnapshotRange, SnapshotBusy>;

Bytes encode(const SnapshotOffer& message);
Bytes encode(const SnapshotPull& message);
Bytes encode(const SnapshotChunk& message);
Bytes encode(const SnapshotRange& message);
Bytes encode(const SnapshotBusy& message);
// Errors: unsupported (version), corrupt (anything else that is not a whole message of the channel).
Result<SnapshotMessage> decode_snapshot_message(BytesView frame);

}  // namespace conclave::wire::peer
