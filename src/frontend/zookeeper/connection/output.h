// What one connection sends: replies and watch events on their way to the stream. Loop thread only.
//
//   C2  Bytes that are appended during one turn of the loop leave in one write.
//   C5  An answer is sent completely, however long it is. A long one is made while the client reads it, and later
//       replies and events wait behind it. While the client has much left to read, the output is congested, and the
//       connection takes no more requests.
//
//   open -> draining -> closed        open -> closed
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>

#include "env/clients/client_stream.h"
#include "frontend/zookeeper/answers/send_queue.h"
#include "frontend/zookeeper/connection/frame_ends.h"
#include "frontend/zookeeper/hub.h"
#include "frontend/zookeeper/requests/pipeline.h"

namespace conclave::frontend::zookeeper {

class Output {
 public:
  Output(Hub& hub, env::ClientStream& stream, const Client& client) : hub_(hub), stream_(stream), client_(client) {}

  // Replies are appended to this.
  Bytes* buffer() {
    if (buffer_.empty()) buffer_.reserve(usual_bytes_);
    return &buffer_;
  }
  BytesView buffered() const { return buffer_; }
  void add_event(BytesView frame) {
    events_unread_ += frame.size();
    buffer_.append(frame);
  }
  // The buffer ends with the head of an answer, and this is the rest.
  void add_long_answer(std::unique_ptr<LongAnswer> rest);
  bool has_long_answer() const { return long_ != nullptr; }

  // Lowers the limit of unsent bytes while the server is short of memory.
  void check_memory();
  bool lacks_memory() const { return lacks_memory_; }
  // How many more bytes the buffer should take.
  size_t room() const { return long_ != nullptr ? 0 : unsent_max_ - std::min(unsent_max_, buffer_.size()); }
  bool is_full() const { return long_ != nullptr || buffer_.size() > unsent_max_; }
  bool is_congested() const { return long_ != nullptr || buffer_.size() + stream_.unsent_bytes() > unsent_max_; }
  // Returns true if the events that the client has not read exceed clients.unsent_bytes_max.
  bool check_overrun();

  // Writes the buffer to the stream if `may_send`, which it must not be behind a long answer. REQUIRES: it is open.
  void flush(bool may_send);
  // Returns true if the client has read more since the last call, or has read everything.
  bool note_reading(Budget& budget);
  // The time since that was last so.
  Duration stalled_for(Instant now) const { return now - read_at_; }

  // REQUIRES of these three: has_long_answer().
  bool is_stream_full() const { return stream_.unsent_bytes() >= unsent_max_; }
  void recount(Budget& budget);
  // After the last piece of a draining output, this closes the stream.
  LongAnswer::Left send_piece(Budget& budget);

  // Closes the stream once the long answers have left, and what is buffered behind them. REQUIRES: it is open.
  void close_after_writes();
  // Sends nothing more.
  void discard();

  size_t queued_bytes() const { return buffer_.size() + (long_ ? long_->bytes() : 0); }
  size_t unsent_bytes() const { return queued_bytes() + stream_.unsent_bytes(); }

  // A client should get no more than this at once while memory is short.
  static constexpr size_t kShortBytes = 4 << 10;

 private:
  enum class State : uint8_t { open, draining, closed };

  void give(Bytes bytes);

  Hub& hub_;
  env::ClientStream& stream_;
  const Client& client_;
  Bytes buffer_;
  std::unique_ptr<SendQueue> long_;  // It is sent before the buffer.
  size_t usual_bytes_ = 0;           // The responses of one turn tend to be as long as those of the last.
  size_t unsent_max_ = 0;
  size_t events_unread_ = 0;  // Bytes of watch events since the client last had little to read.
  uint64_t given_bytes_ = 0;  // All bytes that were given to the stream.
  uint64_t left_bytes_ = 0;   // Those of them that had left at the last note_reading().
  Instant read_at_;
  FrameEnds frame_ends_;
  State state_ = State::open;
  bool lacks_memory_ = false;
};

}  // namespace conclave::frontend::zookeeper
