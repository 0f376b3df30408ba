// A connection as a sequence of messages, to a client or to the master. Loop thread only.
//
// It must not be destroyed from inside a call of its user: a stream is calling it then.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "base/codec/frame.h"
#include "env/network.h"

namespace conclave::proxy {

class FramedStream : private env::StreamHandler {
 public:
  FramedStream(std::unique_ptr<env::Stream> stream, size_t frame_bytes_max)
      : stream_(std::move(stream)), frames_(frame_bytes_max) {}

  void start() { stream_->set_handler(this); }
  env::Stream& stream() { return *stream_; }
  size_t pending_bytes() const { return frames_.pending_bytes(); }
  bool is_open() const { return state_ == State::open; }
  // A whole frame.
  void write(Bytes frame) {
    if (is_open()) stream_->write(std::move(frame));
  }
  // Reads no more, and ends when everything is sent.
  void finish() {
    if (!is_open()) return;
    state_ = State::finishing;
    stream_->close_after_writes();
  }
  // Ends now. The connection is closed when *this is destroyed.
  void fail(const std::string& reason) {
    if (std::exchange(state_, State::ended) != State::ended) on_end(reason);
  }

 private:
  enum class State : uint8_t { open, finishing, ended };

  // Without its length.
  virtual void on_message(BytesView message) = 0;
  // The last call.
  virtual void on_end(const std::string& reason) = 0;

  void on_data(BytesView bytes) override {
    if (!is_open()) return;
    const auto read = frames_.feed(bytes, [this](BytesView message) {
      on_message(message);
      return is_open();
    });
    if (!read) fail(read.error().message() + ": the peer may use another protocol, or TLS is enabled on one side only");
  }
  void on_closed(const Error& reason) override { fail(reason.message); }

  std::unique_ptr<env::Stream> stream_;
  FrameReader frames_;
  State state_ = State::open;
};

}  // namespace conclave::proxy
