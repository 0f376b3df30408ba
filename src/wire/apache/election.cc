#include "wire/apache/election.h"

#include <fmt/format.h>

#include "base/codec/frame.h"

namespace conclave::wire::apache {
namespace {

constexpr int64_t kOneAddress = -65536;
constexpr int64_t kSeveralAddresses = -65535;
constexpr size_t kHelloHeadBytes = 20;  // protocol, server, length

constexpr size_t kOldestNotificationBytes = 28;  // ends after the round
constexpr size_t kOldNotificationBytes = 40;     // of 3.4

}  // namespace

void encode(const Hello& hello, Bytes* out) {
  Writer writer(out);
  if (hello.addresses.empty()) return writer.put(hello.server);
  std::string text;
  for (const auto& address : hello.addresses) {
    if (!text.empty()) text += '|';
    text += format_host_port(address);
  }
  writer.put(hello.multi_address ? kSeveralAddresses : kOneAddress);
  writer.put(hello.server);
  writer.put(BytesView(text));
}

Result<size_t> hello_size(BytesView in) {
  if (in.size() < sizeof(int64_t)) return 0;
  Reader reader(in);
  const auto protocol = reader.get<int64_t>();
  if (protocol >= 0) return sizeof(int64_t);
  if (protocol != kOneAddress && protocol != kSeveralAddresses) {
    return fail(ErrorKind::corrupt,
                fmt::format("a ZooKeeper leader election handshake uses unknown protocol {}", protocol));
  }
  if (in.size() < kHelloHeadBytes) return 0;
  reader.get<int64_t>();
  const auto length = reader.get<int32_t>();
  if (length < 1 || static_cast<size_t>(length) > kHelloAddressBytesMax) {
    return fail(
        ErrorKind::corrupt,
        fmt::format("a ZooKeeper leader election handshake has a server address of {} bytes: 1 to {} are allowed",
                    length, kHelloAddressBytesMax));
  }
  const size_t size = kHelloHeadBytes + static_cast<size_t>(length);
  return in.size() < size ? 0 : size;
}

Result<Hello> decode_hello(BytesView message) {
  const auto size = hello_size(message);
  if (!size) return std::unexpected(size.error());
  if (*size == 0 || *size != message.size()) {
    return fail(ErrorKind::corrupt, "a ZooKeeper leader election handshake has the wrong length");
  }
  Reader in(message);
  const auto protocol = in.get<int64_t>();
  if (protocol >= 0) return Hello{.server = protocol, .addresses = {}};
  Hello hello{.server = in.get<int64_t>(), .addresses = {}, .multi_address = protocol == kSeveralAddresses};
  auto text = in.get<BytesView>();
  for (;;) {
    const size_t bar = text.find('|');
    auto address = zookeeper::parse_host_port(text.substr(0, bar));
    if (!address) {
      return fail(ErrorKind::corrupt,
                  fmt::format("server {} sent an invalid election address: {}", hello.server, address.error().message));
    }
    hello.addresses.push_back(*std::move(address));
    if (bar == BytesView::npos) return hello;
    text.remove_prefix(bar + 1);
  }
}

void encode(const Notification& notification, Bytes* out) {
  FrameWriter frame(out);
  Writer writer(out);
  writer.put(notification.state);
  writer.put(notification.leader);
  writer.put(notification.zxid);
  writer.put(notification.round);
  writer.put(notification.peer_epoch);
  writer.put(notification.format == 0 ? 1 : notification.format);  // 3.4 writes 1 and reads nothing
  if (notification.format != 0) writer.put(notification.config);
  frame.finish();
}

Result<Notification> decode_notification(BytesView frame) {
  Reader in(frame);
  Notification out{.state = in.get<ServerState>(),
                   .leader = in.get<int64_t>(),
                   .zxid = in.get<int64_t>(),
                   .round = in.get<int64_t>(),
                   .format = 0,
                   .config = {}};
  if (frame.size() == kOldestNotificationBytes) {
    out.peer_epoch = out.zxid >> 32;
  } else {
    in.get(&out.peer_epoch);
    if (frame.size() != kOldNotificationBytes) in.get(&out.format);
  }
  if (out.format > 1) {
    in.get(&out.config);
  } else {
    out.format = 0;
  }
  if (!in.ok())
    return fail(ErrorKind::corrupt, fmt::format("an election notification of {} bytes is malformed", frame.size()));
  if (out.state < ServerState::looking || out.state > ServerState::observing) {
    return fail(ErrorKind::corrupt,
                fmt::format("an election notification has the unknown state {}", static_cast<int32_t>(out.state)));
  }
  return out;
}

}  // namespace conclave::wire::apache
