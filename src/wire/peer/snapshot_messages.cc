#include "wire/peer/snapshot_messages.h"

#include "wire/peer/frame.h"

namespace conclave::wire::peer {

using SnapshotMessages =
    Vocabulary<env::Channel::snapshots, 2, SnapshotOffer, SnapshotPull, SnapshotChunk, SnapshotRange, SnapshotBusy>;

static void put(Encoder& out, const SnapshotOffer& offer) {
  out.fixed(offer.cell.value);
  out.varint(offer.index.value);
  put_ballot(out, offer.ballot);
  out.varint(offer.zxid.value);
  out.zigzag(offer.taken_ms);
  out.varint(offer.size);
}
static void get(Decoder& in, SnapshotOffer& offer) {
  offer.cell = CellId(in.fixed<uint64_t>());
  offer.index = Index(in.varint());
  offer.ballot = get_ballot(in);
  offer.zxid = Zxid(in.varint());
  offer.taken_ms = in.zigzag();
  offer.size = in.varint();
}

static void put(Encoder& out, const SnapshotPull& pull) {
  out.varint(pull.index.value);
  out.varint(pull.offset);
}
static void get(Decoder& in, SnapshotPull& pull) {
  pull.index = Index(in.varint());
  pull.offset = in.varint();
}

static void put(Encoder& out, const SnapshotChunk& chunk) {
  out.varint(chunk.index.value);
  out.varint(chunk.offset);
  out.bytes(chunk.bytes);
}
static void get(Decoder& in, SnapshotChunk& chunk) {
  chunk.index = Index(in.varint());
  chunk.offset = in.varint();
  chunk.bytes = in.string();
}

static void put(Encoder& out, const SnapshotRange& range) {
  out.varint(range.index.value);
  out.varint(range.offset);
  out.varint(range.size);
}
static void get(Decoder& in, SnapshotRange& range) {
  range.index = Index(in.varint());
  range.offset = in.varint();
  range.size = in.varint();
  if (range.size == 0 || range.size > kSnapshotChunkBytesMax) in.fault();
}

static void put(Encoder& out, const SnapshotBusy& busy) {
  out.varint(busy.index.value);
}
static void get(Decoder& in, SnapshotBusy& busy) {
  busy.index = Index(in.varint());
}

Bytes encode(const SnapshotRange& message) {
  return SnapshotMessages::encode(message);
}
Bytes encode(const SnapshotBusy& message) {
  return SnapshotMessages::encode(message);
}
Bytes encode(const SnapshotOffer& message) {
  return SnapshotMessages::encode(message);
}
Bytes encode(const SnapshotPull& message) {
  return SnapshotMessages::encode(message);
}
Bytes encode(const SnapshotChunk& message) {
  return SnapshotMessages::encode(message);
}
Result<SnapshotMessage> decode_snapshot_message(BytesView frame) {
  return SnapshotMessages::decode(frame);
}

}  // namespace conclave::wire::peer
