// The calls of an HTTP/2 connection, many at a time, as the frames of wire/etcd/relay.h. They come from this server's
// own HTTP/2 layer, or from `conclave etcd grpc`. Loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "base/codec/frame.h"
#include "env/memory.h"
#include "frontend/etcd/connections/protocol.h"
#include "wire/etcd/relay.h"

namespace conclave::frontend::etcd {

class Relayed final : public Protocol {
 public:
  // On one connection.
  static constexpr size_t kCallsMax = 20'000;
  static constexpr size_t kPartialBytesMax = 64 << 20;

  using Protocol::Protocol;
  ~Relayed() override;

  void on_data(BytesView bytes) override;
  bool on_tick(Instant now) override;
  void visit_calls(const std::function<void(Call&)>& visit) override;
  size_t held_bytes() const override { return frames_.pending_bytes() + partial_bytes_ + early_.size(); }
  std::optional<size_t> expected_bytes() const override { return std::nullopt; }
  size_t queued_bytes() const override { return deferred_bytes + (assembly_ ? assembly_->size : 0); }

  void send(uint64_t call, Part part) override;
  void finish(uint64_t call, const api::Status& status) override;
  void reply(uint64_t call, Bytes message) override;
  bool congested(uint64_t call, size_t bytes) const override;
  size_t message_bytes_max() const override {
    return accepts_parts_ ? api::kMessageBytesMax : settings().limits.answer_bytes_max;
  }

 private:
  static constexpr size_t kCallBytes = 768;  // with the state of a watch stream
  // The state of this server's HTTP/2 layer, for a connection and for each call.
  static constexpr size_t kHttp2Bytes = 32 << 10, kHttp2CallBytes = 768;

  struct Open {
    CallPtr call;
    bool came_whole = false;
    bool paused = false;
  };
  // A relay of release 0.1.0 needs each message in one frame. One message at a time is collected for it.
  struct Assembly {
    uint64_t call = 0;
    size_t size = 0;
    std::vector<Bytes> parts;
  };

  // Keeps the frame in early_ if it has to wait until the replica is ready.
  bool hold_back(const api::RelayFrame& frame);
  void take_early_frames();
  // False: it breaks the protocol.
  bool take(const api::RelayFrame& frame);
  void begin(const api::RelayFrame& frame);
  // Returns the method of a JSON call. Any other HTTP request is answered here.
  std::optional<api::Method> route_http(const api::RelayFrame& frame);
  bool has_room_for_stream() const;
  void account_calls();
  void close(uint64_t call);
  void assemble(uint64_t call, Part part);
  void write_frame(const api::RelayFrame& frame, size_t omitted = 0);

  FrameReader frames_{api::frame_bytes_max(settings().limits.request_sizes)};
  std::map<uint64_t, Open> open_;
  env::Reservation memory_{calls_.cell().context().executor.memory(), env::Use::connections};  // of the open calls
  uint64_t next_to_time_out_ = 0;  // open calls with lower numbers have no timeout
  std::optional<Assembly> assembly_;
  Bytes early_;
  Instant early_since_{0};
  // As the HTTP/2 layer has reported them.
  size_t stalled_bytes_ = 0;
  size_t partial_bytes_ = 0;
  bool has_http2_layer_ = false;
  bool accepts_parts_ = false;
  bool broken_ = false;
};

}  // namespace conclave::frontend::etcd
