// One connection between two replicas, from its first byte: the handshake, then frames. Its owner decides which
// replicas may connect. Loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "env/link/peer_lanes.h"
#include "env/network.h"
#include "os/clock.h"
#include "os/loop.h"
#include "os/peers/peer_wire.h"

namespace conclave::os {

class PeerLink;

class PeerLinkOwner {
 public:
  virtual ~PeerLinkOwner() = default;
  virtual void on_hello(PeerLink& link, const Hello& hello) = 0;
  // The other side has asked for kMemberReportPath instead of sending a hello.
  virtual void on_report_request(PeerLink& link) = 0;
  virtual void on_frame(PeerLink& link, BytesView frame) = 0;
  virtual void on_activity(PeerLink& link, env::LinkActivity activity) = 0;
  // The last call: the connection broke, sent nonsense, or its handshake took too long.
  virtual void on_link_closed(PeerLink& link, const Error& reason) = 0;
};

class PeerLink final : public env::StreamHandler, private env::PeerLanes::Connection {
 public:
  PeerLink(Loop& loop, PeerLinkOwner& owner, std::unique_ptr<env::Stream> stream, size_t frame_bytes_max,
           Duration handshake_timeout, ReplicaId expected);
  ~PeerLink() override;

  void send_hello(const Hello& hello) { stream_->write(encode(hello)); }
  void send_raw(Bytes bytes) { stream_->write(std::move(bytes)); }
  // The handshake is over; frames may flow. `has_lanes`: both sides have env::kSplitsFrames.
  void open(ReplicaId peer, bool has_lanes);
  void send_frame(Bytes frame, env::PeerLane lane);
  size_t unsent_bytes() const { return (stream_ ? stream_->unsent_bytes() : 0) + lanes_.queued_bytes(); }
  // They stay empty if the connection has none.
  const env::PeerLanes& lanes() const { return lanes_; }
  // Sends what is queued, then closes; the owner hears no more.
  void close_after_writes();
  // Closes at once; the owner hears no more. The link may be destroyed by a posted task only: it may be running.
  void close();

  // The replica at the other end: known from the start if this side connected, otherwise from its hello.
  ReplicaId peer() const { return peer_; }
  bool dialled() const { return dialled_; }
  std::string remote() const { return to_string(remote_); }

 private:
  void on_data(BytesView bytes) override;
  void on_closed(const Error& reason) override;
  void fail_with(const Error& reason);
  // env::PeerLanes::Connection
  void write(Bytes frame) override;
  void deliver(BytesView frame) override { owner_->on_frame(*this, frame); }
  void on_activity(env::LinkActivity activity) override { owner_->on_activity(*this, activity); }

  Loop& loop_;
  PeerLinkOwner* owner_;  // null once closed
  std::unique_ptr<env::Stream> stream_;
  env::Address remote_;
  bool dialled_;
  ReplicaId peer_;
  bool open_ = false;
  bool hello_seen_ = false;
  Bytes hello_bytes_;
  PeerFrameReader reader_;
  Clock clock_;
  bool has_lanes_ = false;
  env::PeerLanes lanes_;
  uint32_t sent_frames_ = 0;
  env::TimerId handshake_timer_ = 0;
};

}  // namespace conclave::os
