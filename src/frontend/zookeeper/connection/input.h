// What one connection receives: splits the stream into frames, and holds them back while the connection cannot take
// more. Loop thread only.
//
//   C8  Every frame is handled once and in order, also if it was held back. No frame is handled inside another one.
//   C9  A frame that has begun has a deadline, but only while the server reads the stream.
#pragma once

#include <algorithm>
#include <cstdint>
#include <expected>
#include <optional>
#include <utility>

#include "base/assert.h"
#include "base/codec/frame.h"
#include "base/time.h"
#include "env/network.h"

namespace conclave::frontend::zookeeper {

class Input {
 public:
  // What the handler has done with a frame.
  enum class Taken : uint8_t {
    wants_more,
    wants_no_more,  // It has handled this frame, and the later ones wait for resume().
    not_yet,        // This frame waits as well.
  };
  using Fed = std::expected<void, FrameFault>;

  Input(env::Stream& stream, size_t frame_bytes_max) : stream_(stream), frames_(frame_bytes_max) {}

  void set_frame_bytes_max(size_t bytes) { frames_.set_frame_bytes_max(bytes); }

  // Runs `work`, which passes requests on. is_handling() holds meanwhile, so that their results cause no more input.
  template <class Work>
  void handle(Instant now, const Work& work) {
    now_ = now;
    const bool was_handling = std::exchange(is_handling_, true);
    work();
    is_handling_ = was_handling;
  }
  bool is_handling() const { return is_handling_; }

  // Calls `Taken take(BytesView frame)` for the frames that `bytes` completes. REQUIRES: is_handling().
  template <class Take>
  Fed feed(BytesView bytes, const Take& take) {
    CONCLAVE_ASSERT(is_handling_);
    const std::optional<Instant> began = partial_since_;
    Fed fed = frames_.feed(bytes, [&](BytesView frame) { return offer(frame, take); });
    if (began && partial_since_ == began) {  // A long frame on a slow link gets more time.
      partial_since_ = std::min(now_, *began + kTimePerByte * static_cast<int64_t>(bytes.size()));
    }
    return fed;
  }

  // Does the same for the frames that were held back. REQUIRES: is_handling() and is_held().
  template <class TakeFirst, class Take>
  Fed resume(const TakeFirst& take_first, const Take& take) {
    CONCLAVE_ASSERT(is_handling_ && is_held());
    state_ = State::flowing;
    if (delayed_ && !offer(*std::exchange(delayed_, std::nullopt), take_first)) return {};
    return frames_.resume([&](BytesView frame) { return offer(frame, take); });
  }

  // Holds the input back although the handler has not asked for it.
  void hold() { state_ = State::held; }
  bool is_held() const { return state_ == State::held; }

  // Pauses or resumes the stream. Returns true if that starts the deadline of a frame.
  bool set_paused(bool is_paused) {
    CONCLAVE_ASSERT(is_paused || !is_held());
    if (std::exchange(is_paused_, is_paused) != is_paused) {
      is_paused ? stream_.pause_reading() : stream_.resume_reading();
    }
    if (is_paused || !frames_.partial()) {
      partial_since_.reset();
      return false;
    }
    if (partial_since_) return false;
    partial_since_ = now_;
    return true;
  }

  bool has_deadline() const { return partial_since_.has_value(); }
  bool has_timed_out(Instant now, Duration timeout) const { return partial_since_ && now - *partial_since_ >= timeout; }
  void restart_deadline(Instant now) {
    if (partial_since_) partial_since_ = now;
  }
  void cancel_deadline() { partial_since_.reset(); }

  size_t bytes() const { return frames_.pending_bytes() + (delayed_ ? delayed_->size() : 0); }
  // The size of the frame that is arriving, as far as it is known.
  size_t expected_bytes() const { return frames_.wanted(); }

 private:
  enum class State : uint8_t { flowing, held };

  static constexpr Duration kTimePerByte{100};  // 10 kB/s are enough.

  template <class Take>
  bool offer(BytesView frame, const Take& take) {
    const Taken taken = take(frame);
    if (taken == Taken::not_yet) [[unlikely]] {
      CONCLAVE_ASSERT(!delayed_);
      delayed_.emplace(frame);
    } else {
      partial_since_.reset();
    }
    state_ = taken == Taken::wants_more ? State::flowing : State::held;
    return state_ == State::flowing;
  }

  env::Stream& stream_;
  FrameReader frames_;
  std::optional<Bytes> delayed_;  // It comes before the frames in frames_.
  std::optional<Instant> partial_since_;
  Instant now_;  // The time of the last handle().
  State state_ = State::flowing;
  bool is_paused_ = false;
  bool is_handling_ = false;
};

}  // namespace conclave::frontend::zookeeper
