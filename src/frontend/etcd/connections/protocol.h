// What is spoken on a connection, once its first bytes have told. Loop thread only.
#pragma once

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
  // References outlive it. `address`: of the client.
  Protocol(Calls& calls, env::Stream& stream, std::string address)
      : calls_(calls), stream_(stream), address_(std::move(address)) {}

  virtual void on_data(BytesView bytes) = 0;
  // As env::StreamHandler has it.
  virtual bool on_data_end() { return false; }
  // Ends the calls that have waited for too long, or all of them. False: the connection is to be dropped.
  virtual bool on_tick(Instant now) = 0;
  virtual void end_calls(const api::Status& status) = 0;
  // Of requests that have not arrived whole.
  virtual size_t held_bytes() const = 0;
  // The size that the request in progress will have, as far as that is announced. Nothing: it comes from a relay,
  // which has all of it and sends it at once.
  virtual std::optional<size_t> expected_bytes() const = 0;
  // Of answers that are not in the stream yet.
  virtual size_t queued_bytes() const { return deferred_bytes; }
  size_t message_bytes_max() const override { return api::kMessageBytesMax; }
  // It grows whenever the client reads.
  int64_t bytes_taken() const { return static_cast<int64_t>(written_ - stream_.unsent_bytes()); }

  // The stream is read while there is no reason for a pause.
  enum Pause : unsigned { kPipelined = 1, kShortOfMemory = 2 };
  bool is_paused(Pause reason) const { return (pauses_ & reason) != 0; }
  void set_paused(Pause reason, bool paused) {
    const bool was_paused = std::exchange(pauses_, paused ? pauses_ | reason : pauses_ & ~reason) != 0;
    if (was_paused != (pauses_ != 0)) was_paused ? stream_.resume_reading() : stream_.pause_reading();
  }

 protected:
  void write(Bytes&& bytes) {
    written_ += bytes.size();
    stream_.write(std::move(bytes));
  }
  const Settings& settings() const { return calls_.cell().settings(); }
  bool is_congested() const { return stream_.unsent_bytes() > settings().limits.congested_bytes; }
  // A client that keeps up gets short messages however many others do not.
  bool lacks_memory_for(size_t bytes) const {
    constexpr size_t kShortBytes = 4 << 10;
    return (bytes > kShortBytes || stream_.unsent_bytes() > kShortBytes) && calls_.cell().is_flooded();
  }
  void end_if_late(Call& call, Instant now) const {
    if (!is_stream(call.method()) && !call.has_outcome && now - call.start().began > settings().request_timeout) {
      call.finish(api::Trouble::timed_out);
    }
  }
  // From inside Carrier::finish.
  void release(CallPtr call) {
    if (call->method() != api::Method::watch) return;
    calls_.cell().context().executor.post(
        calls_.alive().guard([&calls = calls_, call = std::move(call)] { calls.on_ended(*call); }));
  }
  void abandon(Call& call) {
    call.abandon();
    calls_.on_ended(call);
  }

  Calls& calls_;
  env::Stream& stream_;
  const std::string address_;

 private:
  uint64_t written_ = 0;
  unsigned pauses_ = 0;
};

}  // namespace conclave::frontend::etcd
