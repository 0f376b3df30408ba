#include "wire/group/datagram.h"

#include <fmt/format.h>
#include <memory>
#include <utility>

#include "base/codec/codec.h"
#include "wire/group/message.h"

namespace conclave::wire::group {
namespace {

constexpr uint8_t kDatagramVersion = 1;
constexpr size_t kDatagramHeadBytes = 1 + sizeof(uint64_t);

std::unexpected<Error> no_key(uint64_t view) {
  return fail(ErrorKind::not_found,
              fmt::format("this process does not have the encryption key for the group's membership view {}", view));
}

}  // namespace

// The version and the view are sealed as well, so no frame of a stream passes for a datagram, nor the reverse.
Result<Bytes> seal_datagram(MemberId from, const conclave::group::Message& message, uint64_t view, Keys& keys) {
  seal::Cipher* const cipher = keys.find(view);
  if (cipher == nullptr) return no_key(view);
  Bytes out;
  Encoder encoder(&out);
  encoder.u8(kDatagramVersion);
  encoder.fixed(view);
  const Bytes head = out;
  out.append(seal::kNonceBytes, '\0');
  encoder.fixed(from.value);
  Written written;
  put(encoder, message, &written);
  cipher->close(keys.next_nonce(), head, &out, head.size());
  return out;
}

Result<Received> open_datagram(BytesView datagram, Keys& keys) {
  Decoder in(datagram);
  const uint8_t version = in.u8();
  const auto view = in.fixed<uint64_t>();
  if (!in.ok() || version != kDatagramVersion)
    return fail(ErrorKind::corrupt, "the datagram is not a process group message");
  seal::Cipher* const cipher = keys.find(view);
  if (cipher == nullptr) return no_key(view);
  auto opened = cipher->open(in.rest(), datagram.substr(0, kDatagramHeadBytes));
  if (!opened || opened->size() < sizeof(uint64_t)) {
    return fail(ErrorKind::corrupt,
                fmt::format("the datagram failed authentication with the key of the group's membership view {}", view));
  }
  const auto text = std::make_shared<const Bytes>(*std::move(opened));
  const auto from = Decoder(*text).fixed<uint64_t>();
  auto message = get(text, sizeof from);
  if (!message) return std::unexpected(message.error());
  return Received{.from = MemberId(from), .message = *std::move(message)};
}

}  // namespace conclave::wire::group
