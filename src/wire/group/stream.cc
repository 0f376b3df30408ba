#include "wire/group/stream.h"

#include <array>
#include <fmt/format.h>
#include <memory>
#include <utility>

#include "base/codec/codec.h"
#include "base/codec/frame.h"
#include "base/overloaded.h"
#include "wire/group/message.h"

namespace conclave::wire::group {
namespace {

using namespace conclave::group;

constexpr uint8_t kVersion = 1;
constexpr size_t kHeadBytes = 1 + sizeof(uint64_t);
constexpr size_t kFrameBytesMin = kHeadBytes + seal::kAddedBytes + sizeof(uint64_t) + 1;

// What is sealed beside the message: a frame cannot be given to another member, nor in another order.
class Context {
 public:
  Context(uint64_t view, MemberId to, uint64_t frame) {
    char* at = put_fixed(bytes_.data(), kVersion);
    at = put_fixed(at, view);
    at = put_fixed(at, to.value);
    put_fixed(at, frame);
  }
  operator BytesView() const { return {bytes_.data(), bytes_.size()}; }

 private:
  std::array<char, 1 + 3 * sizeof(uint64_t)> bytes_{};
};

// `last`: that of the frame before.
uint64_t view_that_seals(const Message& message, uint64_t last) {
  return std::visit(Overloaded{
                        [](const Batch& batch) { return batch.view; },
                        [](const Holds& holds) { return holds.view; },
                        [](const Begins& begins) { return begins.view.number; },
                        [](const Began& began) { return began.view.number; },
                        [&](const auto& /*names none*/) { return last; },
                    },
                    message);
}

}  // namespace

void Keys::add(const View& view) {
  if (view.key.empty() || ciphers_.contains(view.number)) return;
  ciphers_.emplace(view.number, view.key);
  if (ciphers_.size() > kViewsMax) ciphers_.erase(ciphers_.begin());
}

seal::Cipher* Keys::find(uint64_t view) {
  const auto it = ciphers_.find(view);
  return it == ciphers_.end() ? nullptr : &it->second;
}

Result<Bytes> Writer::write(const Message& message, Keys& keys) {
  view_ = view_that_seals(message, view_);
  seal::Cipher* const cipher = keys.find(view_);
  if (cipher == nullptr)
    return fail(ErrorKind::not_found,
                fmt::format("this process does not have the encryption key for the group's membership view {}", view_));
  Bytes out;
  for (Written written; !written.all;) {
    FrameWriter frame(&out);
    Encoder encoder(&out);
    encoder.u8(kVersion);
    encoder.fixed(view_);
    const size_t sealed = out.size();
    out.append(seal::kNonceBytes, '\0');
    encoder.fixed(self_.value);
    put(encoder, message, &written);
    cipher->close(keys.next_nonce(), Context(view_, to_, frames_++), &out, sealed);
    frame.finish();
  }
  return out;
}

Result<std::optional<Received>> Reader::next(Keys& keys) {
  wanted_.reset();
  const BytesView pending = BytesView(pending_).substr(read_);
  if (pending.size() < kFrameLengthBytes) return std::nullopt;
  int32_t announced = 0;
  std::memcpy(&announced, pending.data(), kFrameLengthBytes);
  const auto length = static_cast<uint32_t>(big_endian(announced));
  if (length < kFrameBytesMin || length > kFrameBytesMax) {
    return fail(ErrorKind::corrupt, fmt::format("a group message frame has an invalid length of {} bytes", length));
  }
  if (pending.size() < kFrameLengthBytes + length) return std::nullopt;

  Decoder in(pending.substr(kFrameLengthBytes, length));
  if (const uint8_t version = in.u8(); version != kVersion) {
    return fail(ErrorKind::unsupported,
                fmt::format("the peer uses frame version {} of the group protocol, but this process uses version {}",
                            version, kVersion));
  }
  const auto view = in.fixed<uint64_t>();
  seal::Cipher* const cipher = keys.find(view);
  if (cipher == nullptr) {
    wanted_ = view;
    return std::nullopt;
  }
  auto opened = cipher->open(in.rest(), Context(view, self_, frames_));
  if (!opened) {
    return fail(
        ErrorKind::corrupt,
        fmt::format("a group message is out of sequence or failed authentication with the key of membership view {}",
                    view));
  }
  ++frames_;
  read_ += kFrameLengthBytes + length;

  const auto text = std::make_shared<const Bytes>(*std::move(opened));
  const auto from = Decoder(*text).fixed<uint64_t>();
  auto message = get(text, sizeof from);
  if (!message) return std::unexpected(message.error());
  return Received{.from = MemberId(from), .message = *std::move(message)};
}

}  // namespace conclave::wire::group
