// Orders the frames on one connection between two replicas that both have kSplitsFrames. The real transport and the
// simulator run the same code. docs/internals/formats/peer_connection.md describes the bytes. Loop thread only.
//
//   1  A short urgent frame is written at once, so only what SendWindow has admitted can be ahead of it.
//   2  Every other frame waits in its lane. The first lane with a frame goes first, and a long frame goes in pieces.
//   3  The frames of the lanes `ordered` and `background` are each delivered in the order in which they were sent.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <optional>

#include "base/bytes.h"
#include "base/result.h"
#include "env/clock.h"
#include "env/link/send_window.h"
#include "env/peers.h"

namespace conclave::env {

class PeerLanes {
 public:
  // None of these calls may destroy the PeerLanes. `deliver` and `on_activity` may send.
  class Connection {
   public:
    virtual void write(Bytes frame) = 0;
    virtual void deliver(BytesView frame) = 0;
    virtual void on_activity(LinkActivity activity) = 0;

   protected:
    ~Connection() = default;
  };

  PeerLanes(const Clock& clock, Connection& connection, size_t frame_bytes_max)
      : clock_(clock), connection_(connection), frame_bytes_max_(frame_bytes_max) {}

  void send(Bytes frame, PeerLane lane);
  // Takes each frame that the other side has written. Errors: corrupt, limit. The connection must then be closed.
  Result<> receive(BytesView frame);
  // A part of a frame has arrived. The sender may be waiting for a receipt that is far behind it.
  void on_partial_frame();

  // These count the bytes that have not been written yet.
  size_t queued_bytes(PeerLane lane) const { return lanes_[static_cast<size_t>(lane)].bytes; }
  size_t queued_bytes() const;
  uint64_t unconfirmed_bytes() const { return window_.in_flight(); }
  uint64_t confirmed_bytes() const { return window_.delivered(); }
  // Returns the rate of the link if frames have been waiting for it for seconds, without a break.
  std::optional<uint64_t> saturated_bytes_per_second() const;

 private:
  struct Lane {
    std::deque<Bytes> frames;
    size_t front_written = 0;
    size_t bytes = 0;
    Bytes arriving;  // the pieces of the other side's current frame
  };

  void pump();
  bool admits(size_t bytes, Instant now);
  void write_from(Lane& lane, size_t bytes);
  void write_mark(Instant now);
  Result<> take_piece(BytesView frame);

  const Clock& clock_;
  Connection& connection_;
  const size_t frame_bytes_max_;
  std::array<Lane, kPeerLanes> lanes_;
  SendWindow window_;
  std::optional<Instant> saturated_since_;
  uint64_t delivered_before_ = 0;  // at that time
  Instant answered_at_{INT64_MIN / 2};
};

}  // namespace conclave::env
