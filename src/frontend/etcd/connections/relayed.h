// Calls of gRPC as `conclave etcd grpc` relays them (wire/etcd/relay.h): many at a time, as protobuf. Loop thread only.
#pragma once

#include <cstdint>
#include <map>

#include "base/codec/frame.h"
#include "frontend/etcd/connections/protocol.h"
#include "wire/etcd/relay.h"

namespace conclave::frontend::etcd {

class Relayed final : public Protocol {
 public:
  // On one connection. An idle stream takes nothing of the replica, so no other limit counts it.
  static constexpr size_t kCallsMax = 20'000;

  using Protocol::Protocol;
  ~Relayed() override;

  void on_data(BytesView bytes) override;
  bool on_tick(Instant now) override;
  void end_calls(const api::Status& status) override;
  size_t held_bytes() const override { return frames_.pending_bytes(); }

  void send(uint64_t call, Bytes message) override {
    calls_.cell().note_sent(message.size());
    write({.call = call, .bytes = message});
  }
  void finish(uint64_t call, const api::Status& status) override;
  bool congested(uint64_t call) const override {
    return is_congested() || open_.at(call).paused || calls_.cell().is_flooded();
  }

 private:
  struct Open {
    CallPtr call;
    bool paused = false;
  };

  // False: it breaks the protocol.
  bool take(const api::RelayFrame& frame);
  void begin(const api::RelayFrame& frame);
  void write(const api::RelayFrame& frame);

  FrameReader frames_{api::kRelayFrameBytesMax};
  std::map<uint64_t, Open> open_;
  bool broken_ = false;
};

}  // namespace conclave::frontend::etcd
