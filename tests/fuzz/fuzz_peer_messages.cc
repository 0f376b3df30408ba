// Frames between replicas and the engine messages in them. What decodes must encode to a frame that decodes to the
// same; whatever else arrives must be refused in words; a frame that misses its last byte, or has one too many, is
// never taken for a whole one.
#include "consensus/paxos/parts/messages.h"
#include "env/channel.h"
#include "input.h"
#include "wire/peer/digest_messages.h"
#include "wire/peer/engine_message.h"
#include "wire/peer/figure_messages.h"
#include "wire/peer/introduction.h"
#include "wire/peer/request_messages.h"
#include "wire/peer/sign_messages.h"
#include "wire/peer/snapshot_messages.h"
#include "wire/peer/tunnel_messages.h"
#include "wire/peer/vitals.h"
#include "wire/peer/witness_messages.h"

namespace conclave::fuzz {
namespace {

using namespace wire::peer;

consensus::Ballot ballot(Input& in) {
  const ReplicaId owner(static_cast<uint8_t>(in.number()));
  // Half of them as their owner could have made them.
  return {.round = in.flag() ? in.number() : in.number() * 256 + owner.value, .replica = owner};
}

std::vector<consensus::Entry> entries(Input& in) {
  std::vector<consensus::Entry> out(in.below(4));
  for (auto& entry : out) {
    entry = {.index = Index(in.number()), .ballot = ballot(in)};
    entry.kind = static_cast<consensus::EntryKind>(in.below(3));
    if (in.flag()) entry.payload = Blob(Bytes(in.bytes()));
  }
  return out;
}

// A message of any kind, as a frame.
Bytes frame(Input& in) {
  switch (in.below(11)) {
    case 0:
      return encode_engine_message({.type = in.byte(), .header = Bytes(in.bytes()), .entries = entries(in)});
    case 1: {
      Forward out{.epoch = Epoch(static_cast<uint32_t>(in.number())),
                  .incarnation = in.number(),
                  .first_sequence = in.number(),
                  .answered_below = in.number(),
                  .items = std::vector<Forward::Item>(in.below(4))};
      for (auto& item : out.items) {
        item = {.kind = static_cast<ForwardKind>(in.below(2)), .number = in.number(), .body = in.bytes()};
      }
      return encode(out);
    }
    case 2: {
      Answers out{.epoch = Epoch(static_cast<uint32_t>(in.number())),
                  .incarnation = in.number(),
                  .items = std::vector<Answers::Item>(in.below(4))};
      for (auto& item : out.items) {
        item = {.number = in.number(),
                .outcome = Bytes(in.bytes()),
                .after_zxid = Zxid(in.number()),
                .after_index = Index(in.number())};
      }
      return encode(out);
    }
    case 3: {
      Touches out{.number = in.number(), .sessions = {}};
      for (size_t n = in.below(6); n > 0; --n) out.sessions.emplace_back(static_cast<int64_t>(in.number()));
      return encode(out);
    }
    case 4:
      return encode(SnapshotOffer{.cell = CellId(in.number()),
                                  .index = Index(in.number()),
                                  .ballot = ballot(in),
                                  .zxid = Zxid(in.number()),
                                  .taken_ms = static_cast<int64_t>(in.number()),
                                  .size = in.number()});
    case 5:
      return encode(TouchesHeard{.number = in.number()});
    case 6:
      return encode(SnapshotPull{.index = Index(in.number()), .offset = in.number()});
    case 7: {
      Introduction out{.call = in.number(), .heard = in.number(), .disk = consensus::DiskId(in.number())};
      out.founded = in.flag();
      for (size_t n = in.below(4); n > 0; --n) out.founders.push_back({.id = ReplicaId(in.byte()), .voter = in.flag()});
      for (size_t n = in.below(3); n > 0; --n) {
        out.front_ends[in.flag() ? kLockService : Bytes(in.bytes())] = {.host = Bytes(in.bytes()), .port = 1};
      }
      return encode(out);
    }
    case 9: {
      DigestReport out;
      Index index(in.number() / 2);
      for (size_t n = in.below(6); n > 0; --n) {
        index = index + (1 + uint64_t{in.byte()});
        out.marks.push_back({.index = index, .digest = in.number()});
      }
      return encode(out);
    }
    case 10:
      return encode(StateWanted{.at_least = Index(in.number())});
    default:
      return encode(SnapshotChunk{.index = Index(in.number()), .offset = in.number(), .bytes = Bytes(in.bytes())});
  }
}

// The same for the header that an engine put into its message.
void check_engine_message(const consensus::Message& message) {
  auto body = paxos::decode(message);
  if (!body) {
    require(body.error().kind == ErrorKind::invalid_argument, "a refused engine message is an invalid argument");
    require(!body.error().message.empty(), "a refusal says why");
    return;
  }
  const consensus::Message again = paxos::encode(std::move(*body));
  require(again.type == message.type, "the type of an engine message survives");
  require(again.entries == message.entries, "the entries of an engine message survive");
  auto second = paxos::decode(again);
  require(second.has_value(), "an encoded engine message decodes");
  require(paxos::encode(std::move(*second)).header == again.header, "the header of an engine message survives");
}

#ifdef CONCLAVE_FUZZ_CANARY
// A bug planted behind the decoder: four bytes at the start of a chunk of a snapshot. canary.dict knows the word, as a
// dictionary knows the words of a real format; where it must stand nobody tells.
void canary(const SnapshotMessage& decoded) {
  const auto* chunk = std::get_if<SnapshotChunk>(&decoded);
  if (chunk != nullptr && chunk->bytes.starts_with("tock")) __builtin_trap();
}
#endif
template <class Message>
void canary(const Message&) {}

// Reads a frame and writes it anew; an error, if it is refused.
template <class Message>
Result<Bytes> reread(Result<Message> (*decode)(BytesView), BytesView frame) {
  const auto decoded = decode(frame);
  if (!decoded) return std::unexpected(decoded.error());
  canary(*decoded);
  return std::visit([](const auto& message) { return encode(message); }, *decoded);
}

Result<Bytes> reread(BytesView frame) {
  const auto channel = env::channel_of(frame);
  if (!channel) return fail(ErrorKind::corrupt, "of no channel");
  switch (*channel) {
    case env::Channel::members:
      return reread(decode_member_message, frame);
    case env::Channel::snapshots:
      return reread(decode_snapshot_message, frame);
    case env::Channel::requests:
      return reread(decode_request_message, frame);
    case env::Channel::signs:
      return reread(decode_sign_message, frame);
    case env::Channel::figures:
      return reread(decode_figure_message, frame);
    case env::Channel::digests:
      return reread(decode_digest_message, frame);
    case env::Channel::witnesses:
      return reread(decode_witness_message, frame);
    case env::Channel::locks:
      return reread(decode_tunnel_message, frame);
    case env::Channel::health: {
      const auto decoded = decode_vitals(frame);
      if (!decoded) return std::unexpected(decoded.error());
      return encode(*decoded);
    }
    case env::Channel::engine: {
      const auto decoded = decode_engine_message(frame);
      if (!decoded) return std::unexpected(decoded.error());
      check_engine_message(*decoded);
      return encode_engine_message(*decoded);
    }
  }
  return fail(ErrorKind::corrupt, "of no channel");
}

void check_frame(const Bytes& frame) {
  const auto again = reread(frame);
  require(again.has_value(), "an encoded frame decodes");
  require(*again == frame, "a frame survives decoding");
  require(!reread(BytesView(frame).substr(0, frame.size() - 1)), "a frame cut short is refused");
  require(!reread(frame + '\0'), "a frame with a byte too many is refused");
}

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace conclave;
  fuzz::Input in(data, size);
  if (in.flag()) {
    fuzz::check_frame(fuzz::frame(in));
    return 0;
  }
  const auto decoded = fuzz::reread(in.take_rest());
  if (decoded) {
    fuzz::check_frame(*decoded);
  } else {
    const ErrorKind kind = decoded.error().kind;
    fuzz::require(kind == ErrorKind::corrupt || kind == ErrorKind::unsupported, "a refused frame is told as corrupt");
  }
  return 0;
}
