// The part of a connection that sends: answers and events on their way to the stream.
#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "base/work/prefetch.h"
#include "frontend/zookeeper/connection.h"
#include "frontend/zookeeper/requests/throttle.h"
#include "security/tenants/tenancy.h"

namespace conclave::frontend::zookeeper {
namespace {

constexpr size_t kPieceBytes = 64 << 10;  // of a long answer; then other connections have their turn
constexpr size_t kShortBytes = 4 << 10;   // what may wait for a client while memory is short
// For a client that does not read the long answer with which its connection ends.
constexpr Duration kLinger = Duration::seconds(10);

}  // namespace

void Connection::progressed() {
  if (in_on_data_) return;  // its end does all this
  resume_frames();
  if (is_closed()) return;
  settle_reading();
  if (!output_.empty()) ask_for_flush();
}

void Connection::send_event(BytesView frame) {
  events_unread_ += frame.size();
  output_.append(frame);
  ask_for_flush();
}

bool Connection::gather_event(BytesView frame) {
  if (output_.size() + frame.size() > kShortBytes) return send_event(frame), false;
  events_unread_ += frame.size();
  return output_.append(frame).size() == frame.size();
}

void Connection::ask_for_flush() {
  if (!std::exchange(flush_asked_, true)) host_->needs_flush(this);
}

size_t Connection::flush_as_asked() {
  flush_asked_ = false;
  const size_t bytes = long_ == nullptr ? output_.size() : 0;
  flush();
  return bytes;
}

// Each step follows pointers that the step before has loaded.
void Connection::prefetch_for_flush(const Connection& next, const Connection& soon, const Connection& later) {
  prefetch(memory_of(later));
  prefetch(memory_of(*soon.stream_));
  prefetch(soon.output_);
  if (soon.pipeline_ != nullptr) prefetch(memory_of(*soon.pipeline_));
  next.stream_->prefetch_for_write();
}

size_t Connection::queued_bytes() const {
  return output_.size() + (long_ ? long_->bytes() : 0) + (throttle_ ? throttle_->waiting_bytes() : 0);
}

void Connection::check_memory() {
  unsent_max_ = hub_->settings.limits.unsent_bytes_pause;
  lacks_memory_ = hub_->buffers.is_flooded();
  if (lacks_memory_) unsent_max_ = std::min(unsent_max_, kShortBytes);
}

size_t Connection::room(bool recheck) {
  if (recheck) check_memory();
  return long_ != nullptr ? 0 : unsent_max_ - std::min(unsent_max_, output_.size());
}

void Connection::answered_by(std::unique_ptr<LongAnswer> rest) {
  if (long_ == nullptr) {
    const size_t size = unsent_max_ - std::min(unsent_max_, stream_->unsent_bytes());
    const auto left = hub_->jobs.within_turn([&](Budget& budget) { return rest->write(size, budget, &output_); });
    if (left == LongAnswer::Left::nothing) return;
    CONCLAVE_PROBE("zookeeper.answer-in-pieces");
    long_ = std::make_unique<SendQueue>();
    read_at_ = hub_->clock.now();
  }
  long_->add(std::exchange(output_, {}), std::move(rest));
  stream_->recount();
}

void Connection::flush(bool is_last) {
  if (is_closed() || output_.empty()) return;
  const Limits& limits = hub_->settings.limits;
  const size_t unsent = unsent_bytes();
  if (unsent <= limits.unsent_bytes_pause) events_unread_ = 0;
  if (std::min(events_unread_, unsent) > limits.unsent_bytes_max) {
    return close_now("the client is not reading: its pending events exceed clients.unsent_bytes_max", log::Level::info);
  }
  const bool sends = long_ == nullptr && (is_last || !withholds_output(hub_->clock.now()));
  constexpr size_t kReservedBytesMax = 32 << 10;
  usual_output_ = std::min(output_.size(), kReservedBytesMax);
  sends ? give(std::exchange(output_, {})) : stream_->recount();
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

// While much waits for the client we do not read what it sends, so its reading counts as a heartbeat.
void Connection::note_reading(Budget& budget) {
  const uint64_t left = given_bytes_ - stream_->unsent_bytes();
  if (left == left_bytes_ && left != given_bytes_) return;
  if (std::exchange(left_bytes_, left) != left) budget.spend(cost::kStep);  // so the next poll comes soon
  read_at_ = hub_->clock.now();
  if (state_ == State::established) touch_session(read_at_);
}

void Connection::start_work() {
  if (std::exchange(is_working_, true)) return;
  if (!job_)
    job_.emplace(hub_->executor, "answering a ZooKeeper client", [this](Budget& budget) { return work(budget); });
  job_->wake();
}

env::Progress Connection::work(Budget& budget) {
  if (state_ > State::closing) return env::Progress::done;
  note_reading(budget);
  check_memory();
  env::Progress progress = env::Progress::blocked;
  if (long_ != nullptr) {
    progress = send_long_answers(budget);
  } else if (is_established() && pipeline_->is_reading() && !is_congested()) {
    progress = pipeline_->continue_read(budget);
  }
  if (is_closed()) return state_ == State::closing && long_ != nullptr ? progress : env::Progress::done;
  resume_frames();
  flush();
  if (is_closed()) return env::done_if(long_ == nullptr);
  settle_reading();
  const bool waits_for_room = frames_held_ && !pipeline_->full() && !pipeline_->closing();
  is_working_ = is_congested() || waits_for_room || pipeline_->is_reading();
  if (!is_working_) return env::Progress::done;
  return progress == env::Progress::done ? env::Progress::more : progress;
}

env::Progress Connection::send_long_answers(Budget& budget) {
  const Instant now = hub_->clock.now();
  const size_t unsent = stream_->unsent_bytes();
  if (unsent >= unsent_max_) {
    long_->recount(now, budget);
    stream_->recount();
    if (state_ == State::closing && now - read_at_ > kLinger) {
      close_now("the client did not read the server's last response");
    } else if (now < hub_->long_reads.wanted_until && now - read_at_ > env::ClientLimits().stall_timeout) {
      close_now("the client has stopped reading, and the server needs the memory that the unsent responses occupy",
                log::Level::info);
    }
    return env::Progress::blocked;
  }
  if (withholds_output(now)) return env::Progress::blocked;
  Bytes piece;
  const auto left = long_->write(std::min(unsent_max_ - unsent, kPieceBytes), budget, &piece);
  if (left == LongAnswer::Left::lost) {
    close_now("the replica loaded a snapshot while this response was being sent");
    return env::Progress::done;
  }
  left == LongAnswer::Left::nothing ? long_.reset() : long_->recount(now, budget);
  if (!piece.empty()) give(std::move(piece));
  if (long_ != nullptr) return env::Progress::more;
  if (state_ == State::closing) {
    give(std::exchange(output_, {}));
    stream_->close_after_writes();
  }
  return env::Progress::done;
}

}  // namespace conclave::frontend::zookeeper
