#include "env/link/peer_lanes.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"

namespace conclave::env {
namespace {

// The frames of the link itself begin with this byte, where messages have their version, and then with their Kind.
constexpr char kLinkFrame = 0;
enum class Kind : uint8_t { mark, receipt, still_reading, piece };
constexpr size_t kPieceHeaderBytes = 4;  // These two, the lane, and whether the piece is the last one.

constexpr size_t kShortFrameBytes = 4 << 10;
constexpr uint64_t kPieceBytesMin = 2 << 10;

Bytes link_frame(Kind kind) {
  return {kLinkFrame, static_cast<char>(kind)};
}

bool is_message(BytesView frame) {
  return !frame.empty() && frame[0] != kLinkFrame;
}

}  // namespace

void PeerLanes::send(Bytes frame, PeerLane lane) {
  if (lane == PeerLane::urgent && CONCLAVE_PLANT(heartbeats_wait_behind_entries)) lane = PeerLane::ordered;
  if (lane == PeerLane::urgent && frame.size() <= kShortFrameBytes && is_message(frame)) {
    return connection_.write(std::move(frame));
  }
  Lane& queue = lanes_[static_cast<size_t>(lane)];
  queue.bytes += frame.size();
  queue.frames.push_back(std::move(frame));
  pump();
}

void PeerLanes::pump() {
  const Instant now = clock_.now();
  window_.advance(now);
  for (Lane& lane : lanes_) {
    while (!lane.frames.empty()) {
      const uint64_t piece = std::max(kPieceBytesMin, window_.bytes() / 8);
      const size_t rest = lane.frames.front().size() - lane.front_written;
      // On a link with room, a frame is neither copied nor answered with a receipt of its own.
      const bool is_casual = !saturated_since_ && rest == lane.bytes && rest <= window_.bytes() / 2;
      const size_t bytes = is_casual ? rest : std::min<uint64_t>(rest, piece);
      if (!admits(bytes, now)) return;
      write_from(lane, bytes);
      if (window_.unmarked() >= (is_casual ? window_.bytes() / 3 : piece)) write_mark(now);
    }
  }
  saturated_since_.reset();
}

bool PeerLanes::admits(size_t bytes, Instant now) {
  if (window_.admits(bytes, now)) {
    if (window_.wants_probe()) write_mark(now);
    return true;
  }
  if (window_.unmarked() > 0) write_mark(now);
  if (!saturated_since_) {
    saturated_since_ = now;
    delivered_before_ = window_.delivered();
  }
  return false;
}

void PeerLanes::write_from(Lane& lane, size_t bytes) {
  Bytes& frame = lane.frames.front();
  const bool is_last = lane.front_written + bytes == frame.size();
  Bytes written;
  if (bytes == frame.size() && is_message(frame)) {
    written = std::move(frame);
  } else {
    written = link_frame(Kind::piece);
    written.reserve(kPieceHeaderBytes + bytes);
    written += static_cast<char>(&lane - lanes_.data());
    written += static_cast<char>(is_last);
    written.append(frame, lane.front_written, bytes);
  }
  lane.bytes -= bytes;
  lane.front_written = is_last ? 0 : lane.front_written + bytes;
  if (is_last) lane.frames.pop_front();
  window_.on_sent(bytes);
  connection_.write(std::move(written));
}

void PeerLanes::write_mark(Instant now) {
  window_.on_mark(now);
  connection_.write(link_frame(Kind::mark));
}

Result<> PeerLanes::receive(BytesView frame) {
  if (is_message(frame)) {
    connection_.deliver(frame);
    return {};
  }
  if (frame.size() < 2) return fail(ErrorKind::corrupt, "the peer sent a link frame without a type");
  switch (static_cast<Kind>(frame[1])) {
    case Kind::mark:
      answered_at_ = clock_.now();
      connection_.write(link_frame(Kind::receipt));
      return {};
    case Kind::receipt:
      if (!window_.on_receipt(clock_.now())) return fail(ErrorKind::corrupt, "the peer sent a receipt without a mark");
      pump();
      [[fallthrough]];
    case Kind::still_reading:
      connection_.on_activity(LinkActivity::delivering);
      return {};
    case Kind::piece:
      return take_piece(frame);
  }
  return fail(ErrorKind::corrupt, "the peer sent a link frame of an unknown type");
}

Result<> PeerLanes::take_piece(BytesView frame) {
  if (frame.size() < kPieceHeaderBytes || static_cast<uint8_t>(frame[2]) >= kPeerLanes) {
    return fail(ErrorKind::corrupt, "the peer sent a malformed piece of a frame");
  }
  const auto lane = static_cast<PeerLane>(frame[2]);
  const bool is_last = frame[3] != 0;
  frame.remove_prefix(kPieceHeaderBytes);
  Bytes& arriving = lanes_[static_cast<size_t>(lane)].arriving;
  if (arriving.size() + frame.size() > frame_bytes_max_) {
    return fail(ErrorKind::limit, "the pieces of a frame exceed the limit of " + std::to_string(frame_bytes_max_));
  }
  arriving += frame;
  if (is_last) {
    Bytes whole;
    whole.swap(arriving);
    connection_.deliver(whole);
  } else {
    connection_.on_activity(lane == PeerLane::ordered ? LinkActivity::receiving_ordered : LinkActivity::receiving);
  }
  return {};
}

void PeerLanes::on_partial_frame() {
  const Instant now = clock_.now();
  if (now - answered_at_ < SendWindow::kQueueTime) return;
  answered_at_ = now;
  connection_.write(link_frame(Kind::still_reading));
}

size_t PeerLanes::queued_bytes() const {
  size_t bytes = 0;
  for (const Lane& lane : lanes_) bytes += lane.bytes;
  return bytes;
}

std::optional<uint64_t> PeerLanes::saturated_bytes_per_second() const {
  const Duration saturated = saturated_since_ ? clock_.now() - *saturated_since_ : Duration{0};
  if (saturated < Duration::seconds(2)) return std::nullopt;
  return (window_.delivered() - delivered_before_) * 1000 / static_cast<uint64_t>(saturated.ms());
}

}  // namespace conclave::env
