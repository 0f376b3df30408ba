// What is spoken on a connection, once its first bytes have told. Loop thread only.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/alive.h"
#include "env/network.h"
#include "frontend/etcd/calls/calls.h"
#include "wire/etcd/relay.h"

namespace conclave::frontend::etcd {

class Protocol : public Carrier {
 public:
  // References outlive it.
  Protocol(Calls& calls, env::ClientStream& stream, Origin origin)
      : calls_(calls), stream_(stream), origin_(std::move(origin)) {}

  virtual void on_data(BytesView bytes) = 0;
  // As env::StreamHandler has it.
  virtual bool on_data_end() { return false; }
  // Ends the calls that have waited for too long. False: the connection is to be dropped.
  virtual bool on_tick(Instant now) = 0;
  // `visit` may end the call.
  virtual void visit_calls(const std::function<void(Call&)>& visit) = 0;
  // As in env::ClientHoldings.
  virtual size_t held_bytes() const = 0;
  virtual std::optional<size_t> expected_bytes() const = 0;
  virtual size_t queued_bytes() const { return deferred_bytes; }
  size_t message_bytes_max() const override { return api::kMessageBytesMax; }

 protected:
  void write(Bytes&& bytes) { stream_.write(std::move(bytes)); }
  const Settings& settings() const { return calls_.cell().settings(); }
  void end_if_late(Call& call, Instant now) const {
    if (!is_stream(call.method()) && !call.has_outcome && now - call.start().began > settings().request_timeout) {
      call.finish(api::Trouble::timed_out);
    }
  }
  // From inside Carrier::finish.
  void release(CallPtr call) {
    if (!waits_for_others(call->method())) return;
    calls_.cell().context().executor.post(
        calls_.alive().guard([&calls = calls_, call = std::move(call)] { calls.on_ended(*call); }));
  }
  void abandon(Call& call, api::StatusCode code = kCanceled) {
    call.abandon(code);
    calls_.on_ended(call);
  }

  Calls& calls_;
  env::ClientStream& stream_;
  const Origin origin_;
};

}  // namespace conclave::frontend::etcd
