// Messages between replicas as frames: the version of the channel's messages (`u8`), the type (`u8`, which tells the
// channel too), the body. The transport (env/peers.h) carries and checks the bytes. Pure.
// docs/internals/formats/peer_messages.md gives every byte.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

#include "base/bytes.h"
#include "base/codec/codec.h"
#include "base/ids.h"
#include "base/result.h"
#include "consensus/api/ballot.h"
#include "env/channel.h"

namespace conclave::wire::peer {

// The longest frame that every replica accepts, including former releases. Messages, and entries of the log that have
// to fit into one, must be shorter: a longer frame would be dropped each time it is sent.
constexpr size_t kFrameBytesMax = size_t{64} << 20;

// A decoder whose Blobs share one copy of the frame, made when the first of them is read.
class FrameDecoder final : public Decoder {
 public:
  explicit FrameDecoder(BytesView frame) : Decoder(frame), frame_(frame) {}

  Blob blob() {
    const BytesView part = bytes();
    if (part.empty()) return {};
    if (copy_ == nullptr) copy_ = std::make_shared<const Bytes>(frame_);
    return {copy_, BytesView(*copy_).substr(static_cast<size_t>(part.data() - frame_.data()), part.size())};
  }

 private:
  BytesView frame_;
  std::shared_ptr<const Bytes> copy_;
};

void put_ballot(Encoder& out, const consensus::Ballot& ballot);
consensus::Ballot get_ballot(Decoder& in);

// The type of the frame that `in` begins. Errors: unsupported (another version than `version`), corrupt.
Result<uint8_t> read_head(Decoder& in, BytesView frame, uint8_t version);

// The messages of a channel. Each has its number as kType, and functions put(Encoder&, const Message&) and
// get(FrameDecoder&, Message&).
template <env::Channel channel, uint8_t version, class... Messages>
struct Vocabulary {
  static_assert(((env::channel_of(Messages::kType) == channel) && ...));
  using Message = std::variant<Messages...>;

  // `size`: about what it takes.
  template <class M>
  static Bytes encode(const M& message, size_t size = 0) {
    Bytes frame;
    frame.reserve(size);
    Encoder out(&frame);
    out.u8(version);
    out.u8(M::kType);
    put(out, message);
    return frame;
  }

  // Errors: unsupported (version), corrupt (anything else that is not a whole message of the channel).
  static Result<Message> decode(BytesView frame) {
    FrameDecoder in(frame);
    const Result<uint8_t> type = read_head(in, frame, version);
    if (!type) return std::unexpected(type.error());
    Result<Message> message(std::in_place);
    const auto decode_as = [&]<class M>(std::type_identity<M>) {
      if (M::kType != *type) return false;
      get(in, message->template emplace<M>());
      return true;
    };
    if (!(decode_as(std::type_identity<Messages>{}) || ...)) {
      return fail(ErrorKind::corrupt, "peer message of unknown type " + std::to_string(*type));
    }
    if (!in.done()) return fail(ErrorKind::corrupt, "malformed peer message of type " + std::to_string(*type));
    return message;
  }
};

}  // namespace conclave::wire::peer
