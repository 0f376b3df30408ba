// The part of a connection that sends: answers and events on their way to the stream.
#include <algorithm>
#include <utility>

#include "frontend/zookeeper/connection.h"
#include "tenants/tenancy.h"

namespace conclave::frontend::zookeeper {
namespace {

// An answer is long from here on, and if the client has not read much of what was before it, from there on.
constexpr size_t kLongAnswerBytes = 1 << 20;
constexpr size_t kLongAnswerBehindBytes = 64 << 10;

}  // namespace

void Connection::progressed() {
  if (in_on_data_) return;  // its end does all this
  resume_frames();
  if (is_closed()) return;
  settle_reading();
  if (held_bytes() == 0 || flush_asked_) return;
  flush_asked_ = true;
  host_->needs_flush(this);
}

void Connection::send_event(BytesView frame) {
  events_unread_ += frame.size();
  output_.append(frame);
  if (flush_asked_) return;
  flush_asked_ = true;
  host_->needs_flush(this);
}

LongAnswers::Answer Connection::answered(size_t start) {
  const size_t bytes = output_.size() - start;
  const size_t bytes_before = unsent_bytes() - bytes;
  const Limits& limits = hub_->settings.limits;
  const bool is_behind = bytes_before > limits.unsent_bytes_pause;
  if (bytes <= (is_behind ? kLongAnswerBehindBytes : kLongAnswerBytes)) return nullptr;
  // The header is that of this client's request; the rest may be the same for many.
  const size_t rest = start + kFrameLengthBytes + wire::wire_size_min<wire::ReplyHeader>();
  LongAnswers::Answer answer = hub_->long_answers.keep(BytesView(output_).substr(rest));
  output_ = Bytes(output_, 0, rest);
  answered_by(answer);
  return answer;
}

void Connection::answered_by(LongAnswers::Answer rest) {
  if (long_ == nullptr) {
    long_ = std::make_unique<SendQueue>();
    read_at_ = hub_->clock.now();
  }
  long_->add(std::exchange(output_, {}));
  long_->add(std::move(rest));
  const bool too_many = hub_->long_answers.bytes() > hub_->settings.limits.long_answers_bytes_max;
  if (too_many) host_->long_answers_pile_up();
}

void Connection::flush() {
  flush_asked_ = false;
  if (state_ == State::gone || held_bytes() == 0) return;
  const Limits& limits = hub_->settings.limits;
  const size_t unsent = unsent_bytes();
  if (unsent <= limits.unsent_bytes_pause) events_unread_ = 0;
  if (std::min(events_unread_, unsent) > limits.unsent_bytes_max) {
    return close_now("the client does not read: more events wait for it than clients.unsent_bytes_max",
                     log::Level::info);
  }
  if (long_ == nullptr) {
    give(std::exchange(output_, {}));
  } else {
    long_->add(std::exchange(output_, {}));
    send_on(limits.unsent_bytes_pause);
  }
  if (state_ == State::established) settle_reading();
}

void Connection::give(Bytes bytes) {
  hub_->statistics.sent_bytes += bytes.size();
  given_bytes_ += bytes.size();
  if (client_.tenancy != nullptr) client_.tenancy->sent(bytes.size(), hub_->clock.now());
  if (!stream_->encrypted()) return stream_->write(std::move(bytes));
  // Within TLS each frame is written by itself, as ZooKeeper does. Clients in C and Python read one when their socket
  // has something, and do not ask whether more came with it: that would wait for the next ping.
  for (BytesView rest = bytes; !rest.empty();) {
    const size_t size = frame_ends_.next(rest);
    stream_->write(Bytes(rest.substr(0, size)));
    rest.remove_prefix(size);
  }
}

void Connection::send_on(size_t unsent_bytes_max) {
  while (long_ != nullptr && stream_->unsent_bytes() < unsent_bytes_max) {
    give(long_->take(hub_->settings.limits.unsent_bytes_pause));
    if (long_->empty()) long_.reset();
  }
}

// While much waits for the client we do not read what it sends: that it reads is a sign of life.
void Connection::note_reading() {
  const uint64_t left = given_bytes_ - stream_->unsent_bytes();
  if (left == left_bytes_) return;
  left_bytes_ = left;
  read_at_ = hub_->clock.now();
  if (state_ == State::established) touch_session(read_at_);
}

void Connection::check_unsent() {
  unsent_check_asked_ = false;
  if (is_closed()) return;
  note_reading();
  send_on(hub_->settings.limits.unsent_bytes_pause);
  if (unsent_bytes() <= hub_->settings.limits.unsent_bytes_pause && pipeline_ != nullptr && !pipeline_->full() &&
      !pipeline_->closing()) {
    resume_frames();
    if (is_closed()) return;
    flush();
  }
  if (!is_closed()) settle_reading();
}

}  // namespace conclave::frontend::zookeeper
